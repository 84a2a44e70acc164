/** Pauses a signing pool while the HSM rejects calls because it is busy. All times are `performance.now()`. */

const FIRST_PAUSE_MS = 5;
const MAX_PAUSE_MS = 250;
/** A signature is retried for at most this long, and for at most half of the time until its deadline. */
const RETRY_MS = 2_000;
/** Some modules also report "busy" when the device is gone. After this long without a signature, it counts as gone. */
export const GONE_AFTER_MS = 20_000;

/** `retry` requeues the signature, `fail` fails it, and `gone` also replaces the HSM process. */
export type BusyVerdict = 'retry' | 'fail' | 'gone';

export interface BusyJob {
  readonly deadline: number;
  /** Set at the job's first rejection. */
  retryUntil?: number;
}

export class BusyBackoff {
  #pauseMs = FIRST_PAUSE_MS;
  #pauseUntil = 0;
  /** Time of the first rejection since the last signature. */
  #since: number | undefined;

  remainingMs(now: number): number {
    return Math.max(0, this.#pauseUntil - now);
  }

  signed(): void {
    this.#pauseMs = FIRST_PAUSE_MS;
    this.#since = undefined;
  }

  /** @param startedAt when the rejected call began */
  rejected(job: BusyJob, startedAt: number, now: number): BusyVerdict {
    this.#since ??= now;
    // Calls that are rejected together share one pause.
    if (now >= this.#pauseUntil) {
      this.#pauseUntil = now + this.#pauseMs;
      this.#pauseMs = Math.min(MAX_PAUSE_MS, 2 * this.#pauseMs);
    }
    job.retryUntil ??= now + Math.min(RETRY_MS, (job.deadline - now) / 2);
    // The next attempt may take as long as this one, because some modules retry internally.
    if (this.#pauseUntil + (now - startedAt) < job.retryUntil) return 'retry';
    return now - this.#since >= GONE_AFTER_MS ? 'gone' : 'fail';
  }
}
