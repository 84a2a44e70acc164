import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { waitAtMost, withTimeout } from './timeout.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test.each([withTimeout, waitAtMost])('%o settles like work that ends in time, and clears its timer', async (limit) => {
  expect(await limit(Promise.resolve(1), 100)).toBe(1);
  await expect(limit(Promise.reject(new RangeError()), 100)).rejects.toThrow(RangeError);
  expect(vi.getTimerCount()).toBe(0);
});

test('gives up at the timeout, and handles a later rejection of the work', async () => {
  const { promise: work, reject } = Promise.withResolvers();
  const limited = [withTimeout(work, 100), withTimeout(work, 100, () => new RangeError()), waitAtMost(work, 100)];
  const results = Promise.allSettled(limited);
  await vi.advanceTimersByTimeAsync(100);
  reject(new Error('late'));
  expect(await results).toMatchObject([
    { reason: { code: 'ETIMEDOUT' } },
    { reason: { name: 'RangeError' } },
    { status: 'fulfilled' },
  ]);
});
