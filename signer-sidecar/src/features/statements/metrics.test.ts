import { expect, test } from 'vitest';
import { notStarted } from './metrics.ts';

test('reports a listed token as lagging until it has a scan', () => {
  const wanted = [{ address: '0xa', token: '0xb' }];
  const since = new Map();
  const lags = [[], [], wanted, []].map((scans, at) => notStarted(wanted, scans, since, at * 5_000)[0]?.lagSeconds);
  expect(lags).toEqual([0, 5, undefined, 0]);
});
