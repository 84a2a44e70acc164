import { setTimeout as sleep } from 'node:timers/promises';
import { backoff } from '@quorum-operator/common/base/backoff.ts';
import { report } from '../base/printable.ts';
import { isExiting } from './signals.ts';

const ATTEMPTS_WITHOUT_FOLLOW = 5;
/** A mistaken Retry-After must not hold all events until they expire. */
const LONGEST_RETRY_AFTER_MS = 3_600_000;

/**
 * Returns a function that reports a failure and waits for the next attempt. Without `follow`, that function throws after
 * a few attempts.
 */
export function retryPauses(
  follow: boolean,
  longestMs: number,
  wait: (milliseconds: number) => Promise<void> = sleep,
): (problem: string, retryAfterMs?: number) => Promise<void> {
  let failures = 0;
  return async (problem, retryAfterMs = 0) => {
    const jittered = backoff(failures++, 1_000, longestMs) * (1 - Math.random() / 4);
    if (!follow && failures === ATTEMPTS_WITHOUT_FOLLOW) throw new Error(problem);
    const delay = Math.max(jittered, Math.min(retryAfterMs, LONGEST_RETRY_AFTER_MS));
    // Removing the relay on exit fails the pending request.
    if (!isExiting()) report(`Retrying in ${Math.round(delay / 1000)} s: ${problem}`);
    await wait(delay);
  };
}
