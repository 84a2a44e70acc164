import type {
  BurstEvidence,
  DatabaseEvidence,
  Evidence,
  ProcessSelector,
  SelfTests,
  UnixSocketEvidence,
} from '@quorum-operator/common/contracts/evidence.ts';
import { BackgroundProbe } from './background-probe.ts';
import { type DatabaseTarget, probeDatabase } from './database.ts';
import { type GatewayTarget, probeBurst, probeGateway } from './gateway.ts';
import { type ListenerTarget, type OwnTls, probeListener, probeUnixSocket } from './handshake.ts';
import { readEvidence } from './read.ts';
import { SelfTestRuns } from './self-test-runs.ts';
import { listeningSockets } from './sockets.ts';

export interface CollectorParts {
  readonly processes: readonly ProcessSelector[];
  readonly tls: () => OwnTls;
  /** Returns the pod's TLS ports. A function, because the ports are known only after listening. */
  readonly listeners: () => readonly ListenerTarget[];
  readonly unixSockets?: readonly Omit<UnixSocketEvidence, 'answers'>[];
  readonly gateway?: GatewayTarget | undefined;
  /** The Postgres server that the pod's program uses. */
  readonly database?: DatabaseTarget | undefined;
  readonly selfTests?: ((all: boolean) => Promise<SelfTests>) | undefined;
}

const FRESH_MS = 8_000;

/** Collects this pod's evidence for the security checklist. Concurrent callers share one collection. */
export class EvidenceCollector {
  readonly #parts: CollectorParts;
  #last: { at: number; evidence: Promise<Evidence> } | undefined;
  readonly #burst: BackgroundProbe<BurstEvidence> | undefined;
  readonly #database: BackgroundProbe<DatabaseEvidence> | undefined;
  readonly #selfTests: SelfTestRuns | undefined;

  constructor(parts: CollectorParts) {
    this.#parts = parts;
    const { gateway, database } = parts;
    this.#burst =
      gateway &&
      new BackgroundProbe(
        () => probeBurst(gateway),
        ({ refused, othersServed }) => refused > 0 && othersServed,
      );
    const isClosed = ({ plaintext, withoutCertificate }: DatabaseEvidence) =>
      plaintext.outcome === 'refused' && withoutCertificate.outcome === 'refused';
    this.#database = database && new BackgroundProbe(() => probeDatabase(database), isClosed);
    this.#selfTests = parts.selfTests && new SelfTestRuns(parts.selfTests);
  }

  collect(): Promise<Evidence> {
    const now = performance.now();
    if (this.#last === undefined || now - this.#last.at > FRESH_MS) this.#last = { at: now, evidence: this.#collect() };
    return this.#last.evidence;
  }

  async #collect(): Promise<Evidence> {
    const { processes, tls, listeners, unixSockets, gateway } = this.#parts;
    const evidence = readEvidence(processes);
    const listening = listeningSockets();
    const [listenerEvidence, socketEvidence, gatewayEvidence] = await Promise.all([
      Promise.all(listeners().map((listener) => probeListener(listener, tls()))),
      unixSockets && Promise.all(unixSockets.map(probeUnixSocket)),
      gateway === undefined ? undefined : probeGateway(gateway),
    ]);
    const burst = this.#burst?.latest();
    const database = this.#database?.latest();
    const selfTests = this.#selfTests?.latest();
    return {
      ...evidence,
      ...(listening === undefined ? {} : { listening }),
      listeners: listenerEvidence,
      ...(socketEvidence === undefined ? {} : { unixSockets: socketEvidence }),
      ...(gatewayEvidence === undefined
        ? {}
        : { door: { ...gatewayEvidence, ...(selfTests === undefined ? {} : { selfTests }) } }),
      ...(burst === undefined ? {} : { burst }),
      ...(database === undefined ? {} : { database }),
    };
  }
}
