import { expect, it } from 'vitest';
import { OwnWrites } from './own-writes.ts';

it('forgets a write after some minutes, also when the live version is lower: etcd was restored from a backup', () => {
  let now = 0;
  const writes = new OwnWrites<string>(() => now);
  writes.remember('a', '900', 'x');
  now += 60_000;
  expect(writes.since('a', '100')).toMatchObject({ version: '900', value: 'x' });
  now += 600_000;
  expect(writes.since('a', '100')).toBeUndefined();
});
