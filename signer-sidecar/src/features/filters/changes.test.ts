import { hex } from '@quorum-operator/common/base/hex.ts';
import { expect, test } from 'vitest';
import type { CallForwarder } from '../../adapters/geth/chain.ts';
import { answerTooLarge, tooLargeForNode, withLogRange } from '../../base/errors.ts';
import { success } from '../../base/jsonrpc.ts';
import { commonLogs, newBlocks, newLogs, newTransactions } from './changes.ts';
import { FILTER_LIMITS } from './filter.ts';
import { MemoryFilterStore } from './memory-store.ts';

/** Stand-in for a node that accepts at most `maxBatch` calls per batch. */
function node(methods: Record<string, (first: never) => unknown>, maxBatch = 100): CallForwarder {
  return {
    pass: () => expect.unreachable(),
    passBatch: async (calls) => {
      if (calls.length > maxBatch) throw tooLargeForNode();
      return calls.map(({ id, method, params }) => success(id, methods[method]!((params as never[])[0]!)));
    },
  };
}
const eth_getBlockByNumber = (hash: string) => ({ hash, transactions: [] });

test('delivers a long block backlog in pages without gaps, even with a small batch limit', async () => {
  const far = node({ eth_blockNumber: () => hex(1_500), eth_getBlockByNumber }, 7);
  const first = await newBlocks(far, { block: 0 });
  const second = await newBlocks(far, first.progress);
  expect(first.items).toHaveLength(FILTER_LIMITS.blocksPerPoll);
  expect([...first.items, ...second.items].map(Number)).toEqual(Array.from({ length: 1_500 }, (_, at) => at + 1));
});

test('shortens the block range when the logs exceed the response limit', async () => {
  const eth_getLogs = ({ fromBlock, toBlock }: Record<string, string>) => {
    if (Number(toBlock) - Number(fromBlock) >= 30) throw answerTooLarge(1);
    return [{ blockNumber: toBlock }];
  };
  const changes = await newLogs(node({ eth_blockNumber: () => hex(100), eth_getLogs }), {}, { block: 0 });
  expect(changes).toEqual({ items: [{ blockNumber: hex(25) }], progress: { block: 25 } });
});

test('continues with the range that the refusal names', async () => {
  const eth_getLogs = ({ fromBlock, toBlock }: Record<string, string>) => {
    if (Number(toBlock) > 30) throw withLogRange(answerTooLarge(1), { fromBlock: fromBlock!, toBlock: hex(30) });
    return [];
  };
  const changes = await newLogs(node({ eth_blockNumber: () => hex(100), eth_getLogs }), {}, { block: 4 });
  expect(changes.progress).toEqual({ block: 30 });
});

test('does not deliver a mined transaction that is still in the pool', async () => {
  const lingering = node({
    eth_blockNumber: () => '0x5',
    txpool_content: () => ({ pending: { '0xa': { 3: { hash: '0x03' }, 4: { hash: '0x04' } } } }),
    eth_getTransactionCount: () => '0x4',
  });
  expect((await newTransactions(lingering, { block: 5 })).items).toEqual(['0x04']);
});

test("compares the logs of several Tesseras' nodes up to their lowest common block", () => {
  const at = (block: number, ...logs: number[]) => ({
    items: logs.map((one) => ({ blockNumber: hex(one) })),
    progress: { block },
  });
  expect(commonLogs([at(5, 4), at(6, 4, 6)])).toEqual(at(5, 4));
  expect(commonLogs([at(5), at(6, 4)])).toBeUndefined();
});

test("caps the total memory of all users' filters and evicts idle ones", async () => {
  const store = new MemoryFilterStore();
  const definition = { kind: 'logs', criteria: { address: 'a'.repeat(65_000) } } as const;
  const add = (at: number, polledAt = 0) =>
    store.add({ id: `${at}`, owner: `${at}`, definition, progress: { block: 0 }, version: 0, polledAt });
  for (let at = 0; at < 500; at += 1) await add(at);
  await expect(add(500)).rejects.toMatchObject({
    data: { reason: 'too_many_filters' },
    message: expect.stringMatching(/gateway.* 32 MiB/),
  });
  await add(500, FILTER_LIMITS.idleMs);
});
