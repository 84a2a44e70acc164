import { expect, test } from 'vitest';
import { restartDelayMs } from './backoff.ts';

const delays = (random: number) =>
  [1, 2, 3, 8, 1_000].map((failures) =>
    restartDelayMs(failures, { firstMs: 250, maxMs: 30_000, random: () => random }),
  );

test('doubles the delay with each failure up to the limit, and jitters half of it', () => {
  expect(delays(1)).toEqual([250, 500, 1_000, 30_000, 30_000]);
  expect(delays(0)).toEqual([125, 250, 500, 15_000, 15_000]);
});
