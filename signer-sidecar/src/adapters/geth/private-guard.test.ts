import { Transaction } from 'ethers';
import { expect, test } from 'vitest';
import { publicCallOf } from './private-guard.ts';

const to = `0x${'11'.repeat(20)}`;

test('reads the largest raw transaction that a node accepts, and leaves a larger one to the node', () => {
  const rawOf = (bytes: number): string =>
    Transaction.from({ type: 0, to, data: `0x${'ab'.repeat(bytes)}` }).unsignedSerialized;
  const room = 128 * 1024 - (rawOf(100_000).length / 2 - 1 - 100_000);
  expect(publicCallOf([rawOf(room)])?.to).toBe(to);
  expect(publicCallOf([rawOf(room + 1)])).toBeUndefined();
});
