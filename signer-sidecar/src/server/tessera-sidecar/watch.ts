/** Caches Tessera's health for the probes, status and metrics. */

import { waitAtMost } from '@quorum-operator/common/base/timeout.ts';
import type { DatabaseIdentity } from '@quorum-operator/common/contracts/signer-database.ts';
import type { CertificateFacts, DatabaseState } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { Logger } from 'pino';
import { DatabaseProbe } from './database.ts';
import type { IdentityCheck } from './identity.ts';
import type { Introductions } from './introductions.ts';
import type { P2p } from './p2p.ts';
import type { Tessera } from './tessera.ts';
import { WriteProbe } from './write-probe.ts';

const FAILURES_UNTIL_DOWN = 2;
/** The kubelet allows three seconds for the whole check. A slower lookup counts at the next one. */
const IDENTITY_WAIT_MS = 500;

export interface TesseraObservation {
  readonly up: boolean;
  readonly version?: string;
  readonly publicKeys?: readonly string[];
  /** Configured public keys that Tessera does not list. */
  readonly missingKeys: readonly string[];
  readonly database: DatabaseState;
  readonly identity?: DatabaseIdentity | undefined;
  /** Whether the Q2T relay admits requests. */
  readonly mayServe: boolean;
  /** Whether the peers have been registered with Tessera. */
  readonly introduced: boolean;
  readonly served?: CertificateFacts;
}

export interface TesseraWatchParts {
  readonly tessera: Pick<Tessera, 'up' | 'facts' | 'testWrite'>;
  readonly p2p: Pick<P2p, 'database' | 'servedCertificate'>;
  readonly introductions: Pick<Introductions, 'ensure'>;
  /** Absent without the Q2T relay. */
  readonly identityCheck?: Pick<IdentityCheck, 'poll' | 'identity' | 'mayServe'> | undefined;
  /** Public keys that Tessera must have, in base64. */
  readonly publicKeys: readonly string[];
  /** Free space on the volume of an embedded database. */
  readonly freeBytes?: (() => Promise<number | undefined>) | undefined;
  readonly log: Logger;
}

export class TesseraWatch {
  readonly #parts: TesseraWatchParts;
  readonly #database: DatabaseProbe;
  readonly #writes: WriteProbe;
  #last: { at: number; observation: Promise<TesseraObservation> } | undefined;
  #failures = 0;
  #logged: string | undefined;

  constructor(parts: TesseraWatchParts) {
    this.#parts = parts;
    this.#database = new DatabaseProbe((publicKey) => parts.p2p.database(publicKey));
    this.#writes = new WriteProbe(() => parts.tessera.testWrite(), parts.freeBytes);
  }

  /** Returns an observation at most two seconds old. Concurrent callers share one. */
  get(): Promise<TesseraObservation> {
    const now = performance.now();
    if (this.#last === undefined || now - this.#last.at > 2_000) this.#last = { at: now, observation: this.#observe() };
    return this.#last.observation;
  }

  async ready(): Promise<boolean> {
    const { up, missingKeys, database, introduced, mayServe } = await this.get();
    return up && missingKeys.length === 0 && introduced && mayServe && database.state !== 'unreachable';
  }

  async #observe(): Promise<TesseraObservation> {
    const { tessera, p2p, publicKeys, introductions, identityCheck } = this.#parts;
    const [up, facts] = await Promise.all([tessera.up(), tessera.facts()]);
    const missingKeys = publicKeys.filter((key) => !facts.publicKeys?.includes(key));
    const own = facts.publicKeys?.[0];
    const [found, served] = await Promise.all([
      up && own !== undefined
        ? this.#database.state(own)
        : ({ state: 'unknown', message: 'Tessera is not responding' } as const),
      p2p.servedCertificate(),
    ]);
    const settled = this.#settled(found);
    if (identityCheck && found.state === 'reachable') await waitAtMost(identityCheck.poll(), IDENTITY_WAIT_MS);
    const { identity, mayServe = true } = identityCheck ?? {};
    if (!up || found.state === 'unreachable' || !mayServe) this.#writes.expire();
    const refusal = settled.state === 'reachable' && mayServe ? await this.#writes.refusal() : undefined;
    const database: DatabaseState = refusal === undefined ? settled : { state: 'readOnly', message: refusal };
    const introduced = introductions.ensure(up);
    const observation = {
      up,
      ...facts,
      missingKeys,
      database,
      identity,
      mayServe,
      introduced,
      ...(served === undefined ? {} : { served }),
    };
    this.#logChange(observation);
    return observation;
  }

  #settled(found: DatabaseState): DatabaseState {
    this.#failures = found.state === 'unreachable' ? this.#failures + 1 : 0;
    if (found.state !== 'unreachable' || this.#failures >= FAILURES_UNTIL_DOWN) return found;
    return { state: 'unknown', message: found.message };
  }

  #logChange({ up, missingKeys, database, identity }: TesseraObservation): void {
    const state = `${up} ${missingKeys.join()} ${database.state} ${identity?.state}`;
    if (state === this.#logged) return;
    this.#logged = state;
    this.#parts.log.info({ event: 'tessera_state', up, missingKeys, database, identity }, 'Tessera state changed');
  }
}
