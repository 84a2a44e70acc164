/**
 * Writes audit entries for refused requests, rate-limited so that repeated refusals cannot fill the database. Skipping
 * is safe because nothing was signed. The next entry records how many were skipped.
 */

import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Logger } from 'pino';
import { RateLimiter } from '../../base/limits.ts';
import type { AuditLog } from './log.ts';

const PER_USER_LIMIT = { perSecond: 0.2, burst: 20 };
const TOTAL_LIMIT = { perSecond: 5, burst: 200 };
const MAX_USERS = 1_000;

export class RefusalLog {
  readonly #audit: AuditLog;
  readonly #log: Logger;
  readonly #perUser: RateLimiter;
  readonly #total: RateLimiter;
  #skipped = 0;

  /** @param now milliseconds, monotonic */
  constructor(audit: AuditLog, log: Logger, now?: () => number) {
    this.#audit = audit;
    this.#log = log;
    const clock = now === undefined ? {} : { now };
    this.#perUser = new RateLimiter({ ...PER_USER_LIMIT, ...clock, maxKeys: MAX_USERS });
    this.#total = new RateLimiter({ ...TOTAL_LIMIT, ...clock, maxKeys: 1 });
  }

  get leftOut(): number {
    return this.#skipped;
  }

  /** Writes a refusal's entry, or counts it as skipped. Never throws, so a failed write does not block the response. */
  async write(entry: AuditEntry): Promise<void> {
    const { issuer, subject } = entry.who;
    if (this.#perUser.take(JSON.stringify([issuer, subject])) > 0 || this.#total.take('') > 0) {
      this.#skipped += 1;
      return;
    }
    const leftOut = this.#skipped;
    this.#skipped = 0;
    const { rules } = entry.verdict;
    const recordedRules = leftOut === 0 ? rules : [...rules, `${leftOut} refusals before have no entry`];
    try {
      await this.#audit.write({ ...entry, verdict: { ...entry.verdict, rules: recordedRules } });
    } catch (error) {
      this.#skipped += leftOut;
      this.#log.error({ err: error, issuer, subject, rules }, 'failed to write the audit entry for a refused request');
    }
  }
}
