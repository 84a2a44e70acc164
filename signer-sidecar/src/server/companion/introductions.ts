/**
 * Makes our transaction manager know the others. A manager learns of another one's keys only when that one tells it, every few seconds and by the
 * Service: so of several pods one at a time is told, and one that is not ready yet never. It would answer that a recipient is unknown. So each
 * pod's companion asks the others what they say of themselves, and tells its own manager.
 */

import type { NamedPeer } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { Logger } from 'pino';
import type { Ask } from './ask.ts';
import type { P2p } from './p2p.ts';
import { readPartyInfo } from './party-info.ts';

const EVERY_MS = 10_000;

export interface IntroductionsParts {
  readonly peers: readonly NamedPeer[];
  readonly p2p: Pick<P2p, 'partyInfo' | 'introduce'>;
  readonly ask: (url: string) => Ask;
  readonly log: Logger;
}

export class Introductions {
  readonly #parts: IntroductionsParts;
  /** By name, what was said last against an introduction. */
  readonly #refusals = new Map<string, string>();
  #dueAt = 0;
  #made = false;

  constructor(parts: IntroductionsParts) {
    this.#parts = parts;
  }

  /**
   * Begins a round where one is due.
   * @param up whether our manager answers: one that was away has forgotten everybody
   * @returns whether all others were tried since it came up. Who does not answer, or is refused, holds nobody back.
   */
  made(up: boolean): boolean {
    if (this.#parts.peers.length === 0) return true;
    if (!up) {
      this.#made = false;
      this.#dueAt = 0;
    } else if (performance.now() >= this.#dueAt) {
      this.#dueAt = Number.POSITIVE_INFINITY;
      void this.#round().then((done) => {
        this.#made ||= done;
        this.#dueAt = done ? performance.now() + EVERY_MS : 0;
      });
    }
    return this.#made;
  }

  /** @returns false when our manager did not answer */
  async #round(): Promise<boolean> {
    const { peers, p2p, log } = this.#parts;
    const known = await p2p.partyInfo();
    if (known === undefined) return false;
    const keys = new Set(known.keys.map(({ key, url }) => `${key} ${normal(url)}`));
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
    const ask = this.#parts.ask(url);
    const said = await readPartyInfo(ask);
    const own = said.keys.filter((each) => normal(each.url) === normal(said.url));
    if (own.every((each) => known.has(`${each.key} ${normal(each.url)}`))) return;
    const versions = JSON.parse((await ask('/version/api')).text) as string[];
    await this.#parts.p2p.introduce({ url: said.url, peers: [], keys: own }, versions);
  }
}

/** Tessera takes a URL with and without the slash at its end for the same. */
function normal(url: string): string {
  return URL.canParse(url) ? new URL(url).href : url;
}
