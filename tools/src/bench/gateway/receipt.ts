import { setTimeout as sleep } from 'node:timers/promises';
import { consensusDefaults } from '@quorum-operator/common/api/consortium.ts';
import type { Bench } from '../bench.ts';
import { Connections, callBody, type Endpoint } from '../connections.ts';
import { openLoop } from '../open-loop.ts';
import { median } from '../statistics.ts';
import type { Receipt } from './chain.ts';
import { inTurns, medians, pairText } from './rounds.ts';
import { IN_FLIGHT, missing, TestBed } from './test-bed.ts';

const ROUNDS = 3;
const PER_SECOND = 100;
/** Whole block periods, so that both sides send at every point of a period equally often. */
const SECONDS = 2 * consensusDefaults.blockPeriodSeconds;
const POLL_MS = 20;
const TIMEOUT_MS = 60_000;

const name = {
  ratio: 'gateway.receipt_p50_ratio',
  ours: 'gateway.receipt_p50_ms',
  baseline: 'gateway.receipt_direct_p50_ms',
  hash: 'gateway.receipt_hash_p50_ms',
  directHash: 'gateway.receipt_direct_hash_p50_ms',
};

/**
 * Measures the median time from sending a transfer to reading its receipt through the gateway, against a pre-signed one
 * sent directly to the node.
 */
export const receiptBench: Bench = {
  figures: Object.values(name),
  missing,
  async run(log) {
    await using testBed = new TestBed();
    const { chain, gateway } = await testBed.single();
    const direct = await testBed.chain({});
    const count = PER_SECOND * SECONDS;
    const sides = {
      ours: () => timeReceipts(gateway.endpoint, new Array<string>(count).fill(chain.unsigned(gateway.address))),
      baseline: async () => timeReceipts(direct.endpoint, await direct.presigned(count)),
    };
    const pairs = await inTurns(ROUNDS, sides, (pair) => log(`receipt, gateway/direct: ${pairText(pair)}`));
    const [receipt, hash] = [medians(pairs, 'receiptMs'), medians(pairs, 'hashMs')];
    return [
      { name: name.ratio, value: receipt.ratio, goal: { comparison: '<=', value: 1.1 } },
      { name: name.ours, value: receipt.ours },
      { name: name.baseline, value: receipt.baseline },
      { name: name.hash, value: hash.ours },
      { name: name.directHash, value: hash.baseline },
    ];
  },
};

/** Sends at a fixed rate. Like ethers, polls the block number and requests the pending receipts at each new block. */
async function timeReceipts(
  endpoint: Endpoint,
  calls: readonly string[],
): Promise<{ receiptMs: number; hashMs: number }> {
  using sending = await Connections.open(endpoint, IN_FLIGHT);
  using reading = await Connections.open(endpoint, 8);
  const sentAt = new Map<string, number>();
  const times: number[] = [];
  const pollReceipt = async ([hash, at]: [string, number]) => {
    const receipt = await reading.result<Receipt | null>(callBody('eth_getTransactionReceipt', hash));
    if (receipt === null) return;
    if (receipt.status !== '0x1') throw new Error(`transaction ${hash} reverted`);
    times.push(performance.now() - at);
    sentAt.delete(hash);
  };
  const follow = async () => {
    const deadline = performance.now() + TIMEOUT_MS;
    for (let lastHead = ''; times.length < calls.length; await sleep(POLL_MS)) {
      if (performance.now() > deadline) throw new Error(`${calls.length - times.length} transactions have no receipt`);
      const head = await reading.result<string>(callBody('eth_blockNumber'));
      if (head !== lastHead) await Promise.all([...sentAt].map(pollReceipt));
      lastHead = head;
    }
  };
  const send = async (index: number) => {
    const at = performance.now();
    sentAt.set(await sending.result<string>(calls[index]!), at);
  };
  const [{ p50 }] = await Promise.all([openLoop(PER_SECOND, SECONDS, send), follow()]);
  return { receiptMs: median(times), hashMs: p50 };
}
