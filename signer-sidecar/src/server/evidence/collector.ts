import type {
  BurstEvidence,
  DatabaseEvidence,
  Evidence,
  ProcessToProve,
  SelfTests,
  UnixSocketEvidence,
} from '@quorum-operator/common/contracts/evidence.ts';
import { type DatabaseToTry, tryDatabase } from './database.ts';
import { type DoorToTry, tryBurst, tryDoor } from './door.ts';
import { type ListenerToTry, type OwnTls, tryListener, tryUnixSocket } from './handshake.ts';
import { NowAndThen } from './now-and-then.ts';
import { readEvidence } from './read.ts';
import { SelfTestRuns } from './self-test-runs.ts';
import { listeningSockets } from './sockets.ts';

export interface CollectorParts {
  readonly processes: readonly ProcessToProve[];
  readonly tls: () => OwnTls;
  /** Returns the pod's TLS ports. A function, because the ports are known only after listening. */
  readonly listeners: () => readonly ListenerToTry[];
  readonly unixSockets?: readonly Omit<UnixSocketEvidence, 'answers'>[];
  readonly door?: DoorToTry | undefined;
  /** The Postgres server that the pod's program uses. */
  readonly database?: DatabaseToTry | undefined;
  readonly selfTests?: ((all: boolean) => Promise<SelfTests>) | undefined;
}

/** Time for which collected evidence is reused. */
const FRESH_MS = 8_000;

/** Collects this pod's evidence for the security checklist. Concurrent callers share one collection. */
export class EvidenceCollector {
  readonly #parts: CollectorParts;
  #last: { at: number; evidence: Promise<Evidence> } | undefined;
  readonly #burst: NowAndThen<BurstEvidence> | undefined;
  readonly #database: NowAndThen<DatabaseEvidence> | undefined;
  readonly #selfTests: SelfTestRuns | undefined;

  constructor(parts: CollectorParts) {
    this.#parts = parts;
    const { door, database } = parts;
    this.#burst =
      door &&
      new NowAndThen(
        () => tryBurst(door),
        ({ refused, othersServed }) => refused > 0 && othersServed,
      );
    const isClosed = ({ plaintext, withoutCertificate }: DatabaseEvidence) =>
      plaintext.outcome === 'refused' && withoutCertificate.outcome === 'refused';
    this.#database = database && new NowAndThen(() => tryDatabase(database), isClosed);
    this.#selfTests = parts.selfTests && new SelfTestRuns(parts.selfTests);
  }

  collect(): Promise<Evidence> {
    const now = performance.now();
    if (this.#last === undefined || now - this.#last.at > FRESH_MS) this.#last = { at: now, evidence: this.#collect() };
    return this.#last.evidence;
  }

  async #collect(): Promise<Evidence> {
    const { processes, tls, listeners, unixSockets, door } = this.#parts;
    const evidence = readEvidence(processes);
    const listening = listeningSockets();
    const [tried, asked, doorEvidence] = await Promise.all([
      Promise.all(listeners().map((listener) => tryListener(listener, tls()))),
      unixSockets && Promise.all(unixSockets.map(tryUnixSocket)),
      door === undefined ? undefined : tryDoor(door),
    ]);
    const burst = this.#burst?.latest();
    const database = this.#database?.latest();
    const selfTests = this.#selfTests?.latest();
    return {
      ...evidence,
      ...(listening === undefined ? {} : { listening }),
      listeners: tried,
      ...(asked === undefined ? {} : { unixSockets: asked }),
      ...(doorEvidence === undefined
        ? {}
        : { door: { ...doorEvidence, ...(selfTests === undefined ? {} : { selfTests }) } }),
      ...(burst === undefined ? {} : { burst }),
      ...(database === undefined ? {} : { database }),
    };
  }
}
