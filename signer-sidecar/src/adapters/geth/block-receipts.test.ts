import { expect, test } from 'vitest';
import { readBlockReceipts } from './block-receipts.ts';

const block = { blockHash: '0xb1', blockNumber: '0x7' };
const first = { ...block, transactionHash: '0x01', status: '0x1', gasUsed: '0x5208', contractAddress: null };
const row = { hash: '0x01', status: 1, gasUsed: 21_000, createdContract: null };
const responseWith = (...transactions: object[]) => ({ data: { block: { transactions } } });

test('converts GraphQL rows to JSON-RPC receipts', async () => {
  const creation = { hash: '0x02', status: '0x0', gasUsed: '0x10', createdContract: { address: '0xc0' } };
  expect(await readBlockReceipts(first, async () => responseWith(row, creation))).toEqual([
    first,
    { ...block, transactionHash: '0x02', status: '0x0', gasUsed: '0x10', contractAddress: '0xc0' },
  ]);
});

const { status: _, ...withoutStatus } = first;

test.each([
  ['the transaction is in no block', null, responseWith(row)],
  ['the chain is before Byzantium', withoutStatus, responseWith({ ...row, status: 0 })],
  ['the node returns a JSON-RPC error', first, { error: { code: -32600, message: 'invalid request' } }],
  ['the block is gone', first, { data: { block: null } }],
  ['a resolver failed', first, { ...responseWith(row), errors: [{ message: 'panic' }] }],
  ['a row has no status', first, responseWith(row, { ...row, hash: '0x02', status: null })],
  ['the block lacks the transaction', first, responseWith({ ...row, hash: '0x02' })],
  ['the status differs from the receipt', first, responseWith({ ...row, status: 0 })],
  ['the gas differs from the receipt', first, responseWith({ ...row, gasUsed: 1 })],
])('discards the GraphQL result when %s', async (_, receipt, response) => {
  expect(await readBlockReceipts(receipt, async () => response)).toBeUndefined();
});
