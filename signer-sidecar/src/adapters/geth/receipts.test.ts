import { expect, test } from 'vitest';
import { tooLargeForNode } from '../../base/errors.ts';
import { receiptsOf } from './receipts.ts';
import type { ChainClient } from './upstream.ts';

/** A node that takes so many calls in one request, and has a receipt for every second transaction. */
function nodeThatTakes(limit: number): { chain: ChainClient; requests: number[] } {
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
const expected = transactions.map(({ id }, index) =>
  index % 2 === 0 ? { id, blockNumber: index, receiptStatus: 1, gasUsed: 21_000 } : undefined,
);

test('however many there are, no request asks for more than 50', async () => {
  const { chain, requests } = nodeThatTakes(1_000);
  expect(await receiptsOf(chain, transactions)).toEqual(expected);
  expect(requests).toEqual([50, 50, 20]);
});

test('a node that takes fewer is asked for fewer; one that takes none at all is an error', async () => {
  expect(await receiptsOf(nodeThatTakes(7).chain, transactions)).toEqual(expected);
  await expect(receiptsOf(nodeThatTakes(0).chain, transactions)).rejects.toThrow('takes no request');
});
