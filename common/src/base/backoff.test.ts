import { expect, test } from 'vitest';
import { backoff } from './backoff.ts';

test('doubles the delay up to the longest', () => {
  expect([0, 1, 2, 3, 5_000].map((retries) => backoff(retries, 100, 500))).toEqual([100, 200, 400, 500, 500]);
});
