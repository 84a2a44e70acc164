import { expect, it } from 'vitest';
import { OwnWrites } from './own-writes.ts';

it('forgets a write after five minutes even if the live version is lower, as after an etcd restore', () => {
  let now = 0;
  const writes = new OwnWrites<string>(() => now);
  writes.remember('a', '900', 'x');
  now += 60_000;
  expect(writes.since('a', '100')).toMatchObject({ version: '900', value: 'x' });
  now += 600_000;
  expect(writes.since('a', '100')).toBeUndefined();
});
