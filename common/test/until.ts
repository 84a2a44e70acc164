/** Waiting for a condition, in tests and in tools. To wait until an assertion passes, use vitest's `expect.poll`. */
import { messageOf } from '../src/base/error-message.ts';

type Probe<T> = () => T | Promise<T>;

/**
 * Returns the first truthy value of `probe`. An error of the probe ends the wait.
 * @param what names the condition in the timeout's error; defaults to the source of the probe
 */
export async function until<T>(
  probe: Probe<T>,
  what: string | (() => string) = String(probe),
  timeoutMs = 50_000,
  everyMs = 20,
): Promise<NonNullable<T>> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const value = await probe();
    if (value) return value;
    if (performance.now() > deadline)
      throw new Error(`waited ${timeoutMs / 1000} s for ${typeof what === 'string' ? what : what()}`);
    await new Promise((resolve) => setTimeout(resolve, everyMs));
  }
}

/** `until` for a program or cluster that may not respond yet. Errors are retried, and the timeout quotes the last. */
export async function poll(
  probe: Probe<boolean>,
  { what, timeoutMs, everyMs = 100 }: { what: string; timeoutMs: number; everyMs?: number },
): Promise<void> {
  let cause = '';
  const attempt = async (): Promise<boolean> => {
    cause = '';
    try {
      return await probe();
    } catch (error) {
      cause = ` (${messageOf(error)})`;
      return false;
    }
  };
  await until(attempt, () => what + cause, timeoutMs, everyMs);
}
