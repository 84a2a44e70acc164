/** Checks from this pod whether the local Tessera's peers are reachable. */
import { X509Certificate } from 'node:crypto';
import type { NamedPeer, PeerStatus } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { Logger } from 'pino';
import { Repeater } from '../../base/repeater.ts';
import type { TlsFiles } from '../../base/tls-files.ts';
import { peerTessera } from './http-client.ts';
import type { MetricLabels } from './metrics.ts';
import { labelText } from './metrics.ts';

/** Maximum number of peers to poll, which also bounds the metric series. */
const MAX_PEERS = 100;
const FAILURES_UNTIL_DOWN = 2;

export interface TesseraPeersParts {
  /** Returns the configured peers, or else the URLs that the local Tessera knows; undefined if it does not respond. */
  known(): Promise<readonly (NamedPeer | string)[] | undefined>;
  tls(): Pick<TlsFiles, 'cert' | 'key'>;
  /** Returns the CAs of the peers, as PEM. If undefined, peer certificates are not verified. */
  trustedCas?(): readonly string[] | undefined;
  log: Logger;
}

interface Peer {
  name: string;
  up: boolean | undefined;
  failures: number;
  error?: string;
  expiresAt?: string;
}

export class TesseraPeers {
  readonly #parts: TesseraPeersParts;
  readonly #peers = new Map<string, Peer>();
  readonly #repeater = new Repeater();

  constructor(parts: TesseraPeersParts) {
    this.#parts = parts;
  }

  start(everyMs = 10_000): void {
    const failed = (err: unknown): void => this.#parts.log.debug({ err }, "cannot check Tessera's peers");
    this.#repeater.start(() => this.poll().catch(failed), everyMs);
  }

  stop(): void {
    void this.#repeater.stop();
  }

  async poll(): Promise<void> {
    const found = await this.#parts.known();
    if (found === undefined) return;
    const namesByUrl = new Map<string, string>();
    for (const each of found) {
      const url = typeof each === 'string' ? each : each.url;
      const host = hostOf(url);
      if (host === undefined || namesByUrl.size >= MAX_PEERS) continue;
      namesByUrl.set(url, typeof each === 'string' ? host : each.name);
    }
    for (const url of this.#peers.keys()) if (!namesByUrl.has(url)) this.#peers.delete(url);
    await Promise.all([...namesByUrl].map(([url, name]) => this.#pollPeer(url, name)));
  }

  async #pollPeer(url: string, name: string): Promise<void> {
    const peer: Peer = this.#peers.get(url) ?? { name, up: undefined, failures: 0 };
    peer.name = name;
    this.#peers.set(url, peer);
    const error = await this.#upcheck(url, peer).then(
      () => undefined,
      (reason: Error) => reason.message,
    );
    peer.failures = error === undefined ? 0 : peer.failures + 1;
    if (error === undefined) delete peer.error;
    else peer.error = error.slice(0, 200);
    const up = error === undefined ? true : peer.failures >= FAILURES_UNTIL_DOWN ? false : peer.up;
    if (up === undefined || up === peer.up) return;
    peer.up = up;
    const event = up ? 'tessera_up' : 'tessera_down';
    this.#parts.log.info(
      { event, subject: url, member: name, ...(up ? {} : { error }) },
      'Tessera peer reachability changed',
    );
  }

  /** Sends `/upcheck` over mutual TLS. A response proves that each side accepts the other's certificate. */
  async #upcheck(url: string, peer: Peer): Promise<void> {
    const send = peerTessera(
      url,
      () => this.#parts.tls(),
      () => this.#parts.trustedCas?.(),
    );
    const { status } = await send('/upcheck', {
      onCertificate: (certificate) => {
        peer.expiresAt = new Date(new X509Certificate(certificate).validTo).toISOString();
      },
    });
    if (status !== 200) throw new Error(`the peer returned HTTP ${status}`);
  }

  status(): PeerStatus[] {
    return [...this.#peers].flatMap(([url, { name, up, error, expiresAt }]) =>
      up === undefined
        ? []
        : [
            {
              name,
              url,
              reachable: up,
              ...(up || error === undefined ? {} : { error }),
              ...(expiresAt === undefined ? {} : { certificateExpiresAt: expiresAt }),
            },
          ],
    );
  }

  metrics(labels: MetricLabels): string {
    const lines = [...this.#peers.values()].flatMap(({ name, up }) => {
      if (up === undefined) return [];
      return [`quorum_tessera_peer_up${labelText({ ...labels, peer: name })} ${up ? 1 : 0}`];
    });
    if (lines.length === 0) return '';
    const head = [
      '# HELP quorum_tessera_peer_up Whether a Tessera peer is reachable.',
      '# TYPE quorum_tessera_peer_up gauge',
    ];
    return `${[...head, ...lines].join('\n')}\n`;
  }
}

function hostOf(url: string): string | undefined {
  try {
    const { protocol, hostname } = new URL(url);
    return protocol === 'https:' ? hostname : undefined;
  } catch {
    return undefined;
  }
}
