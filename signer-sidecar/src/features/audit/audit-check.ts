/**
 * Verifies the audit log continuously, so that a broken chain raises an alert. One loop verifies the tail from the last
 * good checkpoint. A second loop repeatedly verifies the history before that checkpoint.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Head, SignedCheckpoint } from '@quorum-operator/common/formats/audit/chain.ts';
import { AuditVerifier, type Fault, isSignedCheckpoint } from '@quorum-operator/common/formats/audit/verify.ts';
import type { Logger } from 'pino';
import type { Registry } from 'prom-client';
import { recoverNatively } from '../../adapters/hsm/signature.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import { scrapedGauge } from '../../base/scraped-gauge.ts';
import { exportAudit } from './export.ts';
import type { OwnEntries } from './own-entries.ts';
import { isIntact, modificationCounters, verifySignatures, verifyStored } from './verify-stored.ts';

/** Checkpoints per step of the tail verification. Progress is recorded after each step. */
const CHECKPOINTS = 5;
/** Retry delay after a verification that could not run. */
const RETRY_MS = 5_000;
/** Time for which a clean result stays valid. After that, the log counts as unverified. */
const RESULT_TTL_MS = 300_000;
/** Number of checkpoints before the end at which the first tail verification starts. */
const BASELINE = 500;

/**
 * Verification shares the signing thread, so it pauses after this many lines (under a millisecond of work). That gives
 * about 1000 lines per second, or 200 while the thread is busy. A backlog is worked off afterwards.
 */
const LINES_AT_ONCE = 5;
const PAUSE_MS = 4;
const BUSY_TIMES = 6;
/** Event loop utilization above which the thread counts as busy. */
const BUSY = 0.3;
/** Rows per query. Small enough not to delay signatures that wait for the database. */
const ROWS_AT_ONCE = 100;

/**
 * Rows per statement of the history pass, which runs in the database. A statement takes about 5 ms (in this thread for
 * the embedded database) and is followed by a pause. A gateway thus uses 5% of a database core at any log length, and
 * less while the database is slow or this thread is busy.
 */
const OLD_ROWS_AT_ONCE = { postgres: 1_000, embedded: 250 };
const HISTORY_PAUSE_MS = 100;
/** Interval of the check for updated or deleted audit rows. After a hit, one pass uses half a core. */
const MODIFICATION_CHECK_MS = 5_000;
const OLD_SIGNATURES = 20;
const FAULTS_LOGGED = 5;

export interface AuditCheckParts {
  store: Pick<Store, 'kind' | 'query'>;
  /** Returns the keys that may sign checkpoints. Empty before the HSM login, which suspends verification. */
  publicKeys(): readonly string[];
  own?: OwnEntries;
  registry: Registry;
  log: Logger;
  /** Clock in milliseconds, with any origin. */
  now?: () => number;
}

export class AuditCheck {
  readonly #parts: AuditCheckParts;
  readonly #now: () => number;
  /** Time of the last clean tail verification. */
  #goodAt = Number.NEGATIVE_INFINITY;
  #newFaults = 0;
  /** Faults before `#since`, from the last complete history pass or the current one if it has found more. */
  #oldFaults = 0;
  /** Unix times, in seconds, at which the tail verification and the history pass last completed. */
  #tailVerifiedAt: number | undefined;
  #historyVerifiedAt: number | undefined;
  /** Start of the current run of failed history queries. */
  #failingSince: number | undefined;
  #since: SignedCheckpoint | undefined;
  /** Value of `modificationCounters` when the last history pass began. */
  #modifications: string | undefined;
  /** Next checkpoint whose signature is to be verified. 0 means the newest. */
  #signature = 0;
  #running: Promise<unknown> = Promise.resolve();
  readonly #stopping = new AbortController();

  constructor(parts: AuditCheckParts) {
    this.#parts = parts;
    this.#now = parts.now ?? (() => performance.now());
    scrapedGauge(
      parts.registry,
      'quorum_signer_audit_faults',
      'Audit log entries or checkpoints that were changed, removed or moved. Absent while the log is unverified.',
      () => this.#knownFaults(),
    );
    scrapedGauge(
      parts.registry,
      'quorum_signer_audit_verified_timestamp_seconds',
      'When this gateway last verified the whole audit log. Absent until the first full verification after startup.',
      () =>
        this.#tailVerifiedAt === undefined || this.#historyVerifiedAt === undefined
          ? undefined
          : Math.min(this.#tailVerifiedAt, this.#historyVerifiedAt),
    );
  }

  start(everyMs = 25_000): void {
    this.#running = Promise.all([
      this.#repeat(() => this.verifyTail(), everyMs),
      this.#repeat(() => this.verifyHistory(), everyMs),
    ]);
  }

  async #repeat(work: () => Promise<number | undefined>, everyMs: number): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      const startedAt = performance.now();
      const found = await work().catch((error: unknown) => {
        this.#parts.log.debug({ err: error }, 'failed to verify the audit log; retrying');
        return undefined;
      });
      // A gateway that has just started has neither database nor key yet, so retry sooner.
      const next = found === undefined ? Math.min(RETRY_MS, everyMs) : everyMs - (performance.now() - startedAt);
      await sleep(Math.max(next, PAUSE_MS), undefined, { signal, ref: false }).catch(() => undefined);
    }
  }

  /** Returns the fault count. A clean result expires if verification fails or hangs; faults stay until cleared. */
  #knownFaults(): number | undefined {
    const faults = this.#newFaults + this.#oldFaults;
    const now = this.#now();
    const known = now - this.#goodAt <= RESULT_TTL_MS && now - (this.#failingSince ?? now) <= RESULT_TTL_MS;
    return faults > 0 || known ? faults : undefined;
  }

  #recordTailFaults(faults: number): void {
    this.#newFaults = faults;
    if (faults === 0) this.#goodAt = this.#now();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  /** @returns a pause function that waits longer while the thread is busy, and throws when the gateway stops */
  #createPause(): (ms?: number) => Promise<void> {
    let before = performance.eventLoopUtilization();
    return async (ms = PAUSE_MS) => {
      const now = performance.eventLoopUtilization();
      const { utilization } = performance.eventLoopUtilization(now, before);
      before = now;
      await sleep(utilization > BUSY ? ms * BUSY_TIMES : ms, undefined, { signal: this.#stopping.signal });
    };
  }

  /** Verifies up to the last checkpoint. Returns the fault count, or undefined if nothing could be verified. */
  async verifyTail(): Promise<number | undefined> {
    const keys = this.#parts.publicKeys();
    if (keys.length === 0) return undefined;
    this.#since ??= await this.#baseline(keys);
    if (this.#since === undefined) {
      if (!(await this.#isEmpty())) return undefined;
      this.#recordTailFaults(0);
      this.#tailVerifiedAt = this.#historyVerifiedAt = Date.now() / 1000;
      return 0;
    }
    for (;;) {
      const before = this.#since.checkpoint.number;
      const found = await this.#verify(this.#since, keys);
      this.#recordTailFaults(found);
      if (found > 0 || this.#since.checkpoint.number === before) {
        this.#tailVerifiedAt = Date.now() / 1000;
        return found;
      }
    }
  }

  async #verify(since: SignedCheckpoint, keys: readonly string[]): Promise<number> {
    const { store, log, own } = this.#parts;
    const verifier = new AuditVerifier({ publicKey: keys, since, recover: recoverNatively });
    let lines = 0;
    let end = '';
    const pause = this.#createPause();
    // Lines are not retained: a busy minute produces tens of megabytes.
    const read = async (line: string) => {
      end = line.trimEnd();
      verifier.line(end);
      lines += 1;
      if (lines % LINES_AT_ONCE === 0) await pause();
    };
    // This gateway's entries were well formed, so matching hashes prove them. After a mismatch they are read, to
    // locate the fault.
    const skip = async (to: Head) => {
      const from = verifier.headOf(to.writer);
      if (!own?.has(from, to)) return false;
      const intact = await isIntact(store, { from, to }, OLD_ROWS_AT_ONCE[store.kind], pause);
      if (intact) verifier.skipTo(to);
      return intact;
    };
    const part = { after: since.checkpoint.number, limit: CHECKPOINTS, rowsAtOnce: ROWS_AT_ONCE, skip };
    const { next } = await exportAudit(store, read, part);
    const { ok, faults, faultsTotal } = verifier.end();
    // `#since` does not advance past a fault, so every run reports it again until it is repaired.
    if (!ok && lines > 0) log.error({ faults: faults.slice(0, 5), faultsTotal }, 'the audit log is broken');
    if (lines === 0) return this.#gap(since.checkpoint.number);
    const last: unknown = JSON.parse(end);
    if (ok && next > since.checkpoint.number && isSignedCheckpoint(last)) this.#since = last;
    return faultsTotal;
  }

  /** Counts the checkpoints missing between `last` and the next one that exists. */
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
   * Verifies everything before the last good checkpoint. A fault is reported at once, and until a full pass is clean.
   * @returns the fault count, or undefined if there is no good checkpoint yet
   */
  async verifyHistory(): Promise<number | undefined> {
    const since = this.#since;
    if (since === undefined) return undefined;
    const { store } = this.#parts;
    const retrying: Queries = { query: (sql, parameters) => this.#queryWithRetry(sql, parameters) };
    const before = this.#modifications;
    this.#modifications = await modificationCounters(retrying);
    const hurried = before !== undefined && before !== this.#modifications;
    const pause = this.#createPause();
    let countersCheckedAt = performance.now();
    let faults = 0;
    let logged = 0;
    const found = (count: number, fault: Fault) => {
      faults += count;
      this.#oldFaults = Math.max(this.#oldFaults, faults);
      if (logged < FAULTS_LOGGED) this.#parts.log.error({ faults: [fault] }, 'the audit log is broken');
      logged += 1;
    };
    const atOnce = OLD_ROWS_AT_ONCE[store.kind];
    for await (const { rows, tookMs, faults: count, fault } of verifyStored(retrying, since, atOnce)) {
      if (fault !== undefined) found(count, fault);
      await pause(Math.max(PAUSE_MS, tookMs, hurried ? 0 : (HISTORY_PAUSE_MS * rows) / atOnce));
      // A hurried pass never restarts, so that repeated modifications cannot keep it from finishing.
      if (hurried || performance.now() - countersCheckedAt < MODIFICATION_CHECK_MS) continue;
      countersCheckedAt = performance.now();
      if ((await modificationCounters(retrying)) !== this.#modifications) return this.verifyHistory();
    }
    if (faults === 0) {
      // A range with a bad signature is rechecked in every pass until it is valid.
      const to = this.#signature > 0 ? this.#signature : since.checkpoint.number;
      for await (const fault of verifySignatures(retrying, to, OLD_SIGNATURES)) {
        if (fault !== undefined) found(1, fault);
        await pause();
      }
      this.#signature = faults > 0 ? to : Math.max(to - OLD_SIGNATURES, 0);
    }
    this.#oldFaults = faults;
    this.#historyVerifiedAt = Date.now() / 1000;
    return faults;
  }

  /** Retries a query until it succeeds. A pass through a long log takes hours and must not restart after an outage. */
  async #queryWithRetry<Row extends object>(sql: string, parameters?: unknown[]): Promise<Row[]> {
    for (;;) {
      try {
        const rows = await this.#parts.store.query<Row>(sql, parameters);
        this.#failingSince = undefined;
        return rows;
      } catch (error) {
        this.#failingSince ??= this.#now();
        this.#parts.log.debug({ err: error }, 'failed to verify the audit log; retrying');
        await sleep(RETRY_MS, undefined, { signal: this.#stopping.signal });
      }
    }
  }

  /** Whether nothing was ever signed: there is no checkpoint, and no entry except log seals, which make none due. */
  async #isEmpty(): Promise<boolean> {
    const [row] = await this.#parts.store.query<{ empty: boolean }>(
      `SELECT NOT EXISTS (SELECT 1 FROM audit_checkpoints)
         AND NOT EXISTS (SELECT 1 FROM audit_heads WHERE sequence > 0 AND writer NOT LIKE '%/checkpoints')
         AND NOT EXISTS (SELECT 1 FROM audit WHERE writer NOT LIKE '%/checkpoints') AS empty`,
    );
    return row?.empty === true;
  }

  /** Finds the oldest recent checkpoint that a current key signed. Earlier keys are left to offline verification. */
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
