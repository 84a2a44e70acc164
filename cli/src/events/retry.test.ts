import { expect, test, vi } from 'vitest';
import { retryPauses } from './retry.ts';

test('with --follow, pauses double up to their limit, and Retry-After counts up to an hour', async () => {
  using _random = vi.spyOn(Math, 'random').mockReturnValue(0);
  const wait = vi.fn();
  const pause = retryPauses(true, 5_000, wait);
  for (const retryAfterMs of [0, 0, 0, 0, 9_000, 1e12]) await pause('down', retryAfterMs);
  expect(wait.mock.calls.flat()).toEqual([1_000, 2_000, 4_000, 5_000, 9_000, 3_600_000]);
});

test('without --follow, the fifth failure is final', async () => {
  const pause = retryPauses(false, 5_000, vi.fn());
  for (let failure = 1; failure < 5; failure++) await pause('down');
  await expect(pause('down')).rejects.toThrow('down');
});
