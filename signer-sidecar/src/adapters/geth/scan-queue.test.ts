import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { SCAN_LIMITS, ScanQueue } from './scan-queue.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Queues one scan per letter, for the user of that name. */
async function scans(users: string) {
  const queue = new ScanQueue();
  const started: string[] = [];
  const ends: ((failure?: Promise<void>) => void)[] = [];
  const outcomes = [...users].map((user) =>
    queue
      .run(user, () => {
        started.push(user);
        return new Promise<void>((resolve) => ends.push(resolve));
      })
      .catch((error) => error.data?.reason),
  );
  await vi.advanceTimersByTimeAsync(0);
  return { started, ends, outcomes };
}

test('keeps a slot free for other users and starts the user with the fewest scans next', async () => {
  const { started, ends } = await scans('aaaaabc');
  expect(started.join('')).toBe('aaab');
  ends[0]!(Promise.reject(new Error('failed')));
  await vi.advanceTimersByTimeAsync(0);
  expect(started.join('')).toBe('aaabc');
});

test('a scan that waits too long is refused and never reaches the node', async () => {
  const { started, ends, outcomes } = await scans('abcde');
  await vi.advanceTimersByTimeAsync(SCAN_LIMITS.waitMs);
  for (const end of ends) end();
  expect(await Promise.all(outcomes)).toEqual([...Array(4).fill(undefined), 'node_busy']);
  expect(started.join('')).toBe('abcd');
});
