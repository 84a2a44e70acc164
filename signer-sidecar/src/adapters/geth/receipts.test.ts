import { expect, test } from 'vitest';
import { tooLargeForNode } from '../../base/errors.ts';
import type { ChainClient } from './chain.ts';
import { receiptsOf } from './receipts.ts';

/** A node that accepts `limit` calls per batch and has a receipt for every second transaction. */
function nodeWithBatchLimit(limit: number): { chain: ChainClient; requests: number[] } {
  const requests: number[] = [];
  const chain: ChainClient = {
    call: async () => null,
    batch: async (calls) => {
      requests.push(calls.length);
      if (calls.length > limit) throw tooLargeForNode();
      return calls.map(({ params }) => {
        const number = Number(params[0]);
        return { result: number % 2 === 0 ? { blockNumber: `0x${number.toString(16)}`, gasUsed: '0x5208' } : null };
      });
    },
  };
  return { chain, requests };
}

const transactions = Array.from({ length: 120 }, (_, index) => ({
  id: `id-${index}`,
  hash: `0x${index.toString(16)}`,
}));
const expected = transactions.map(({ id, hash }, index) =>
  index % 2 === 0 ? { id, hash, blockNumber: index, receiptStatus: 1, gasUsed: 21_000 } : undefined,
);

test('requests at most 50 receipts per batch', async () => {
  const { chain, requests } = nodeWithBatchLimit(1_000);
  expect(await receiptsOf(chain, transactions)).toEqual(expected);
  expect(requests).toEqual([50, 50, 20]);
});

test('splits batches that the node refuses, and fails if it refuses a single call', async () => {
  expect(await receiptsOf(nodeWithBatchLimit(7).chain, transactions)).toEqual(expected);
  await expect(receiptsOf(nodeWithBatchLimit(0).chain, transactions)).rejects.toMatchObject({
    data: { reason: 'too_large' },
  });
});

test.each([
  { blockSize: 60, blocks: 2, singles: 0 },
  { blockSize: 100, blocks: 1, singles: 20 },
  { blockSize: 3, blocks: 2, singles: 114 },
])(
  'with blocks of $blockSize transactions, reads $blocks whole blocks and $singles single receipts',
  async ({ blockSize, ...expectedReads }) => {
    const reads = { blocks: 0, singles: 0 };
    const blockOf = (hash: unknown) => Math.floor(Number(hash) / blockSize);
    const receipt = (hash: unknown) => ({
      blockHash: '0x',
      blockNumber: `0x${blockOf(hash).toString(16)}`,
      transactionHash: String(hash),
      status: `0x${Number(hash) % 2}`,
      gasUsed: String(hash),
      contractAddress: null,
    });
    const chain: ChainClient = {
      call: async () => null,
      batch: async (calls) => {
        reads.singles += calls.length;
        return calls.map(({ params }) => ({ result: receipt(params[0]) }));
      },
      blockReceipts: async (one) => {
        reads.blocks += 1;
        return transactions.filter(({ hash }) => blockOf(hash) === blockOf(one)).map(({ hash }) => receipt(hash));
      },
    };
    expect(await receiptsOf(chain, transactions)).toEqual(
      transactions.map(({ id, hash }, index) => ({
        id,
        hash,
        blockNumber: blockOf(index),
        receiptStatus: index % 2,
        gasUsed: index,
      })),
    );
    expect(reads).toEqual(expectedReads);
  },
);
