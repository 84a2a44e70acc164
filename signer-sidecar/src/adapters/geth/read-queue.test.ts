import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { READ_LIMITS, ReadQueue, SCAN_LIMITS } from './read-queue.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Queues one scan per letter, for the user of that name. */
async function scans(users: string) {
  const queue = new ReadQueue(SCAN_LIMITS);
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

/** Callers that each keep `count` reads of `readMs` at the node. */
function slowCallers(queue: ReadQueue, callers: number, count: number, readMs: number) {
  const node = { running: 0, served: new Map<number, number>() };
  const read = (caller: number) =>
    queue
      .run(`slow ${caller}`, async () => {
        node.running += 1;
        await new Promise((resolve) => setTimeout(resolve, readMs));
        node.running -= 1;
        node.served.set(caller, (node.served.get(caller) ?? 0) + 1);
      })
      .catch(() => undefined)
      .then(() => void read(caller));
  for (let at = 0; at < callers * count; at += 1) read(Math.floor(at / count));
  return node;
}

test.each([2, 3, 40])(
  'starts the reads of a payment at once while %i callers keep six slow reads each',
  async (callers) => {
    const queue = new ReadQueue();
    slowCallers(queue, callers, 6, 15_000);
    for (const waitMs of [6_000, 20_000, 70_000]) {
      await vi.advanceTimersByTimeAsync(waitMs);
      const read = vi.fn(async () => undefined);
      for (let at = 0; at < 10; at += 1) void queue.run('payer', read);
      await vi.advanceTimersByTimeAsync(0);
      expect(read).toHaveBeenCalledTimes(10);
    }
  },
);

test('lets more slow callers than slots take turns, within the shared slots', async () => {
  const node = slowCallers(new ReadQueue(), 40, 6, 5_000);
  await vi.advanceTimersByTimeAsync(52_000);
  expect(node.running).toBe(READ_LIMITS.atOnce);
  expect(node.served.size).toBe(40);
  expect(Math.min(...node.served.values())).toBeGreaterThanOrEqual(4);
});

test('gives one caller three quarters of the slots', async () => {
  const node = slowCallers(new ReadQueue(), 1, 100, 5_000);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(node.running).toBe(12);
});
