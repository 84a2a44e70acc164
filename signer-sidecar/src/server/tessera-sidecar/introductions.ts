/**
 * Registers the peers with the local Tessera.
 *
 * Tessera learns a peer's keys only when that peer pushes them, every ten seconds and through the Service. That reaches
 * one pod at a time and never a pod that is not ready, which would then report recipients as unknown. So each pod's
 * sidecar fetches the peers' party info and posts it to its own Tessera.
 */

import type { NamedPeer } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { Logger } from 'pino';
import type { SendRequest } from './http-client.ts';
import type { P2p } from './p2p.ts';
import { readPartyInfo } from './party-info.ts';

/**
 * Less than the period of the readiness probe, so that each probe starts a round. Tessera forgets a peer after one
 * failed announcement, and refuses to send to it until it is registered again.
 */
const EVERY_MS = 4_000;

export interface IntroductionsParts {
  readonly peers: readonly NamedPeer[];
  readonly p2p: Pick<P2p, 'partyInfo' | 'introduce'>;
  readonly clientFor: (url: string) => SendRequest;
  readonly log: Logger;
}

export class Introductions {
  readonly #parts: IntroductionsParts;
  /** Last registration error by peer name. */
  readonly #refusals = new Map<string, string>();
  #dueAt = 0;
  #complete = false;

  constructor(parts: IntroductionsParts) {
    this.#parts = parts;
  }

  /**
   * Starts a registration round if one is due.
   * @param up whether the local Tessera responds; after an outage it has forgotten all peers
   * @returns whether all peers were tried since Tessera came up. An unreachable or rejected peer counts as tried.
   */
  ensure(up: boolean): boolean {
    if (this.#parts.peers.length === 0) return true;
    if (!up) {
      this.#complete = false;
      this.#dueAt = 0;
    } else if (performance.now() >= this.#dueAt) {
      this.#dueAt = Number.POSITIVE_INFINITY;
      void this.#round().then((done) => {
        this.#complete ||= done;
        this.#dueAt = done ? performance.now() + EVERY_MS : 0;
      });
    }
    return this.#complete;
  }

  /** @returns false if the local Tessera did not respond */
  async #round(): Promise<boolean> {
    const { peers, p2p, log } = this.#parts;
    const known = await p2p.partyInfo();
    if (known === undefined) return false;
    const keys = new Set(known.keys.map(({ key, url }) => `${key} ${normalizeUrl(url)}`));
    await Promise.all(
      peers.map(async (peer) => {
        const refusal = await this.#introduce(peer, keys).catch((error: Error) => error.message);
        if (refusal === this.#refusals.get(peer.name)) return;
        if (refusal === undefined) this.#refusals.delete(peer.name);
        else this.#refusals.set(peer.name, refusal);
        const event = refusal === undefined ? 'tessera_known' : 'tessera_unknown';
        log.info(
          { event, member: peer.name, ...(refusal ? { error: refusal } : {}) },
          'registration with a Tessera peer changed',
        );
      }),
    );
    return true;
  }

  async #introduce({ url }: NamedPeer, known: ReadonlySet<string>): Promise<undefined> {
    const send = this.#parts.clientFor(url);
    const peerInfo = await readPartyInfo(send);
    const own = peerInfo.keys.filter((each) => normalizeUrl(each.url) === normalizeUrl(peerInfo.url));
    if (own.every((each) => known.has(`${each.key} ${normalizeUrl(each.url)}`))) return;
    const versions = JSON.parse((await send('/version/api')).text) as string[];
    await this.#parts.p2p.introduce({ url: peerInfo.url, peers: [], keys: own }, versions);
  }
}

/** Tessera treats a URL with and without a trailing slash as the same. */
function normalizeUrl(url: string): string {
  return URL.canParse(url) ? new URL(url).href : url;
}
