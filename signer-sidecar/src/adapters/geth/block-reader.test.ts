import { expect, test } from 'vitest';
import { answerTooLarge, tooLargeForNode } from '../../base/errors.ts';
import { BlockReader } from './block-reader.ts';
import type { ChainClient } from './chain.ts';

/** Stand-in for a node whose response is too large for more than `atOnce` blocks. */
function nodeWithLargeBlocks(atOnce: number): ChainClient {
  return {
    call: async () => null,
    batch: async (calls) => {
      if (calls.length > atOnce) throw answerTooLarge(1);
      return calls.map(({ params }) => ({ result: { number: params[0], transactions: [] } }));
    },
  };
}

test('reads fewer blocks when the response is too large, and fails if a single block is', async () => {
  const numbers = (await new BlockReader(nodeWithLargeBlocks(30)).read(1, 100, 2_000)).map(({ block }) => block.number);
  expect(numbers).toEqual(Array.from({ length: 25 }, (_, index) => `0x${(index + 1).toString(16)}`));
  await expect(new BlockReader(nodeWithLargeBlocks(0)).read(1, 100, 2_000)).rejects.toThrow('too large');
});

test("splits receipt requests that exceed another gateway's batch limit", async () => {
  const transactions = Array.from({ length: 250 }, (_, index) => ({ hash: `0x${index.toString(16)}` }));
  const gateway: ChainClient = {
    call: async () => null,
    batch: async (calls) => {
      if (calls.length > 100) throw tooLargeForNode();
      return calls.map(({ method, params: [id] }) => ({
        result: method === 'eth_getBlockByNumber' ? { number: id, transactions } : { transactionHash: id },
      }));
    },
  };
  const [full] = await new BlockReader(gateway).read(7, 7, 2_000);
  expect(full!.receipts.map((receipt) => receipt?.transactionHash)).toEqual(transactions.map(({ hash }) => hash));
});

test("reads a large block's receipts in one call where possible, and all others individually", async () => {
  const hashes = [2, 40, 3, 40].map((size, block) => Array.from({ length: size }, (_, index) => `${block}/${index}`));
  const singles: unknown[] = [];
  const rest = { blockHash: '0x', blockNumber: '0x1', status: '0x1', gasUsed: '0x0', contractAddress: null };
  const node: ChainClient = {
    call: async () => null,
    batch: async (calls) =>
      calls.map(({ method, params: [id] }) => {
        if (method === 'eth_getBlockByNumber') {
          return { result: { number: id, transactions: hashes[Number(id)]!.map((hash) => ({ hash })) } };
        }
        singles.push(id);
        return { result: { transactionHash: id } };
      }),
    blockReceipts: async (hash) =>
      hash === '1/0' ? hashes[1]!.map((transactionHash) => ({ ...rest, transactionHash })) : undefined,
  };
  const blocks = await new BlockReader(node).read(0, 3, 2_000);
  expect(blocks.map(({ receipts }) => receipts.map((receipt) => receipt?.transactionHash))).toEqual(hashes);
  expect(singles).toEqual(hashes.toSpliced(1, 1).flat());
});
