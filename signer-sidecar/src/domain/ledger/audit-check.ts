/**
 * Verifies the organization's audit log, so that a broken chain raises an alarm: as it grows, from the last checkpoint that was found good, and beside
 * that all that lies before it, again and again.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { SignedCheckpoint } from '@quorum-operator/common/formats/audit/chain.ts';
import { AuditVerifier, type Fault, isSignedCheckpoint } from '@quorum-operator/common/formats/audit/verify.ts';
import type { Logger } from 'pino';
import { Gauge, type Registry } from 'prom-client';
import type { Queries, Store } from '../../adapters/store/store.ts';
import { exportAudit } from '../audit/export.ts';
import { touched, verifySignatures, verifyStored } from '../audit/verify-stored.ts';

/** Checkpoints of a look, after which it is known up to where the log is good. */
const CHECKPOINTS = 5;
/** After a look that could not be made. */
const AGAIN_MS = 5_000;
/** What was found good counts so long, milliseconds: after that nobody has verified the log. */
const GOOD_MS = 300_000;
/** So far back the first look begins. */
const BASELINE = 500;

/**
 * It runs where signatures are asked for: so many lines take less than a millisecond, and after them it rests. That is about a thousand lines a
 * second, and two hundred while this thread has much else to do; what a busy hour leaves is looked at after it.
 */
const LINES_AT_ONCE = 5;
const REST_MS = 4;
const BUSY_TIMES = 6;
/** Part of its time that the thread works, above which it is busy. */
const BUSY = 0.3;
/** So many rows the database gives while signatures that wait for it do not notice. */
const ROWS_AT_ONCE = 100;

/**
 * What lies before, the database verifies itself: so many rows in one statement, which takes it about 5 ms (the embedded one works in this thread),
 * and then it rests. A door takes a twentieth of one of its cores, however long the log is, and less while it is slow or this thread is busy.
 */
const OLD_ROWS_AT_ONCE = { postgres: 1_000, embedded: 250 };
const OLD_REST_MS = 100;
/** That somebody changed or removed rows, which nobody should, is looked for so often. Then one round takes half of a core. */
const TOUCHED_MS = 5_000;
/** Signatures of old checkpoints that have their turn in one round. */
const OLD_SIGNATURES = 20;
/** Faults of one round that are logged. */
const FAULTS_LOGGED = 5;

export interface AuditCheckParts {
  store: Pick<Store, 'kind' | 'query'>;
  /** Of keys that may sign checkpoints; empty while the HSM has not been logged in to, and nothing is looked at. */
  publicKeys(): readonly string[];
  registry: Registry;
  log: Logger;
  /** Milliseconds, from anywhere. */
  now?: () => number;
}

export class AuditCheck {
  readonly #parts: AuditCheckParts;
  readonly #faults: Gauge;
  readonly #now: () => number;
  /** When the end of the log was found good last, as far as it went. */
  #goodAt = Number.NEGATIVE_INFINITY;
  /** At the end, as the last look found it. */
  #newFaults = 0;
  /** Before `#since`: of the last whole round, or of this one when that has found more. */
  #oldFaults = 0;
  /** When the last look came to the end of the log, and when the last round came to its beginning: seconds since 1970. */
  #endAt: number | undefined;
  #beginningAt: number | undefined;
  /** Since when the database does not answer the round. */
  #silentSince: number | undefined;
  #since: SignedCheckpoint | undefined;
  /** As `touched` told it when the last round began. */
  #touched: string | undefined;
  /** The next checkpoint whose signature has its turn; 0: the newest. */
  #signature = 0;
  #running: Promise<unknown> = Promise.resolve();
  readonly #stopping = new AbortController();

  constructor(parts: AuditCheckParts) {
    this.#parts = parts;
    this.#now = parts.now ?? (() => performance.now());
    this.#faults = new Gauge({
      name: 'quorum_signer_audit_faults',
      help: 'Audit log entries or checkpoints that were changed, removed or moved. Absent while the log is unverified.',
      registers: [parts.registry],
      collect: () => this.#tell(),
    });
    this.#faults.remove();
    const verified: Gauge = new Gauge({
      name: 'quorum_signer_audit_verified_timestamp_seconds',
      help: 'When this gateway last verified the whole audit log. Absent until the first full verification after startup.',
      registers: [parts.registry],
      collect: () => {
        if (this.#endAt !== undefined && this.#beginningAt !== undefined)
          verified.set(Math.min(this.#endAt, this.#beginningAt));
      },
    });
    verified.remove();
  }

  start(everyMs = 25_000): void {
    this.#running = Promise.all([
      this.#repeat(() => this.look(), everyMs),
      this.#repeat(() => this.lookBack(), everyMs),
    ]);
  }

  /** Begins so often, or when the last time has ended. */
  async #repeat(work: () => Promise<number | undefined>, everyMs: number): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      const began = performance.now();
      const found = await work().catch((error: unknown) => {
        this.#parts.log.debug({ err: error }, 'failed to verify the audit log; retrying');
        return undefined;
      });
      // a door that starts has neither database nor key yet
      const next = found === undefined ? Math.min(AGAIN_MS, everyMs) : everyMs - (performance.now() - began);
      await sleep(Math.max(next, REST_MS), undefined, { signal, ref: false }).catch(() => undefined);
    }
  }

  /** A look that fails or hangs says nothing. Faults stay: they are told until a look finds none. */
  #tell(): void {
    const faults = this.#newFaults + this.#oldFaults;
    const now = this.#now();
    const known = now - this.#goodAt <= GOOD_MS && now - (this.#silentSince ?? now) <= GOOD_MS;
    if (faults > 0 || known) this.#faults.set(faults);
    else this.#faults.remove();
  }

  #found(faults: number): void {
    this.#newFaults = faults;
    if (faults === 0) this.#goodAt = this.#now();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  /** @returns what rests, longer while this thread has much else to do; it throws when the door stops */
  #rests(): (ms?: number) => Promise<void> {
    let before = performance.eventLoopUtilization();
    return async (ms = REST_MS) => {
      const now = performance.eventLoopUtilization();
      const { utilization } = performance.eventLoopUtilization(now, before);
      before = now;
      await sleep(utilization > BUSY ? ms * BUSY_TIMES : ms, undefined, { signal: this.#stopping.signal });
    };
  }

  /** Up to the last checkpoint. @returns what is wrong, undefined when nothing could be looked at */
  async look(): Promise<number | undefined> {
    const keys = this.#parts.publicKeys();
    if (keys.length === 0) return undefined;
    this.#since ??= await this.#baseline(keys);
    if (this.#since === undefined) {
      if (!(await this.#isEmpty())) return undefined;
      this.#found(0);
      this.#endAt = this.#beginningAt = Date.now() / 1000;
      return 0;
    }
    for (;;) {
      const before = this.#since.checkpoint.number;
      const found = await this.#verify(this.#since, keys);
      this.#found(found);
      if (found > 0 || this.#since.checkpoint.number === before) {
        this.#endAt = Date.now() / 1000;
        return found;
      }
    }
  }

  async #verify(since: SignedCheckpoint, keys: readonly string[]): Promise<number> {
    const { store, log } = this.#parts;
    const verifier = new AuditVerifier({ publicKey: keys, since });
    let lines = 0;
    let end = '';
    const rest = this.#rests();
    // none is kept: a busy minute has tens of megabytes
    const read = async (line: string) => {
      end = line.trimEnd();
      verifier.line(end);
      lines += 1;
      if (lines % LINES_AT_ONCE === 0) await rest();
    };
    const part = { after: since.checkpoint.number, limit: CHECKPOINTS, rowsAtOnce: ROWS_AT_ONCE };
    const { next } = await exportAudit(store, read, part);
    const { ok, faults, faultsTotal } = verifier.end();
    // what is wrong stays wrong: it is looked at again, and told again, until somebody acts
    if (!ok && lines > 0) log.error({ faults: faults.slice(0, 5), faultsTotal }, 'the audit log is broken');
    if (lines === 0) return this.#gap(since.checkpoint.number);
    const last: unknown = JSON.parse(end);
    if (ok && next > since.checkpoint.number && isSignedCheckpoint(last)) this.#since = last;
    return faultsTotal;
  }

  /** The log does not end where the next checkpoint is missing and later ones are there. */
  async #gap(last: number): Promise<number> {
    const [row] = await this.#parts.store.query<{ next: string | number | null }>(
      'SELECT min(number) AS next FROM audit_checkpoints WHERE number > $1',
      [last],
    );
    const missing = row?.next == null ? 0 : Number(row.next) - last - 1;
    if (missing > 0)
      this.#parts.log.error({ missing, after: last }, 'the audit log is broken: checkpoints are missing');
    return missing;
  }

  /**
   * A round through all that lies before the last good checkpoint. A fault is told at once, and until a whole round finds none.
   * @returns what is wrong, undefined when there is no good checkpoint yet
   */
  async lookBack(): Promise<number | undefined> {
    const since = this.#since;
    if (since === undefined) return undefined;
    const { store } = this.#parts;
    const patient: Queries = { query: (sql, parameters) => this.#untilAnswered(sql, parameters) };
    const before = this.#touched;
    this.#touched = await touched(patient);
    const hurried = before !== undefined && before !== this.#touched;
    const rest = this.#rests();
    let touchedAt = performance.now();
    let faults = 0;
    let logged = 0;
    const found = (count: number, fault: Fault) => {
      faults += count;
      this.#oldFaults = Math.max(this.#oldFaults, faults);
      if (logged < FAULTS_LOGGED) this.#parts.log.error({ faults: [fault] }, 'the audit log is broken');
      logged += 1;
    };
    const atOnce = OLD_ROWS_AT_ONCE[store.kind];
    for await (const { rows, tookMs, faults: count, fault } of verifyStored(patient, since, atOnce)) {
      if (fault !== undefined) found(count, fault);
      await rest(Math.max(REST_MS, tookMs, hurried ? 0 : (OLD_REST_MS * rows) / atOnce));
      // one that hurries comes to its end, however often somebody changes something
      if (hurried || performance.now() - touchedAt < TOUCHED_MS) continue;
      touchedAt = performance.now();
      if ((await touched(patient)) !== this.#touched) return this.lookBack();
    }
    if (faults === 0) {
      // one that is wrong keeps its turn until it is good
      const to = this.#signature > 0 ? this.#signature : since.checkpoint.number;
      for await (const fault of verifySignatures(patient, to, OLD_SIGNATURES)) {
        if (fault !== undefined) found(1, fault);
        await rest();
      }
      this.#signature = faults > 0 ? to : Math.max(to - OLD_SIGNATURES, 0);
    }
    this.#oldFaults = faults;
    this.#beginningAt = Date.now() / 1000;
    return faults;
  }

  /** A round through a long log takes hours: it goes on where the database left it. */
  async #untilAnswered<Row extends object>(sql: string, parameters?: unknown[]): Promise<Row[]> {
    for (;;) {
      try {
        const rows = await this.#parts.store.query<Row>(sql, parameters);
        this.#silentSince = undefined;
        return rows;
      } catch (error) {
        this.#silentSince ??= this.#now();
        this.#parts.log.debug({ err: error }, 'failed to verify the audit log; retrying');
        await sleep(AGAIN_MS, undefined, { signal: this.#stopping.signal });
      }
    }
  }

  /** Nobody has signed anything: there is no checkpoint, and no entry but those about seals of logs, which make no checkpoint due. */
  async #isEmpty(): Promise<boolean> {
    const [row] = await this.#parts.store.query<{ empty: boolean }>(
      `SELECT NOT EXISTS (SELECT 1 FROM audit_checkpoints)
         AND NOT EXISTS (SELECT 1 FROM audit_heads WHERE sequence > 0 AND writer NOT LIKE '%/checkpoints')
         AND NOT EXISTS (SELECT 1 FROM audit WHERE writer NOT LIKE '%/checkpoints') AS empty`,
    );
    return row?.empty === true;
  }

  /** The oldest of the last checkpoints that a present key signed: those before a change of keys are for the auditor's command. */
  async #baseline(keys: readonly string[]): Promise<SignedCheckpoint | undefined> {
    const rows = await this.#parts.store.query<{ checkpoint: string; hash: string; signature: string }>(
      `SELECT checkpoint, hash, signature FROM audit_checkpoints
       WHERE number > (SELECT max(number) - ${BASELINE} FROM audit_checkpoints) ORDER BY number`,
    );
    const all = rows.map(
      ({ checkpoint, ...rest }) => ({ checkpoint: JSON.parse(checkpoint), ...rest }) as SignedCheckpoint,
    );
    return all.find(({ checkpoint }) => keys.includes(checkpoint.signedBy.publicKey));
  }
}
