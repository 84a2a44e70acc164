import { expect, test } from 'vitest';
import type { NewTransaction } from '../transactions/rows.ts';
import { RecentTransactions } from './recent.ts';

const MIB = 1024 * 1024;

test.each([
  ['all batches within the limits', [0, 1_000, 600_000], 100, [0, 1, 2]],
  ['no batch older than ten minutes', [0, 1_000, 600_001], 100, [1, 2]],
  ['no more than 16 MiB', [0, 1, 2], 6 * MIB, [1, 2]],
  ['the newest batch of any size', [0, 1, 2], 17 * MIB, [2]],
])('keeps %s', (_, times, bytes, kept) => {
  const recent = new RecentTransactions();
  for (const [nonce, at] of times.entries()) {
    const rows = [{ nonce, raw: 'x'.repeat(bytes) } as NewTransaction];
    recent.add({ rows, confirmed: true, server: 'former' }, at);
  }
  expect(recent.notOn('promoted').map(({ rows }) => rows[0]!.nonce)).toEqual(kept);
  expect(recent.notOn('former')).toEqual([]);
});
