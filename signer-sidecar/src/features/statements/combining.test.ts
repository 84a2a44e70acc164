import { expect, test } from 'vitest';
import { quotaOf, roomAt } from './combining.ts';
import type { Posting } from './scan.ts';

const record = { id: null, payment: null };
const call = { from: 'key', to: null, input: '0x' };

test.each<[Partial<Posting>, ...(number | undefined)[]]>([
  [{ amount: '0' }, 4, 4, 1],
  [{ amount: '10000' }, undefined, 4, 1],
  [{ amount: '10001' }, undefined, undefined, 20],
  [{ amount: '0', record }, undefined, undefined, undefined],
  [{ amount: '1', call }, undefined, undefined, undefined],
  [{ amount: '1', counterparty: 'key' }, undefined, undefined, undefined],
  [{ amount: '0', call, record, unrelated: true }, 4, 4, 1],
])('%j has the quotas %s, %s and %s as the table fills', (posting, ...quotas) => {
  expect([49, 50, 100].map((bytes) => quotaOf(posting as Posting, roomAt(bytes, 100), ['key'], 6))).toEqual(quotas);
});
