import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import type { TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { toQuantity } from 'ethers';
import { Connections, type Endpoint } from '../connections.ts';
import type { TokenChain } from './chain.ts';
import type { CountedBlock } from './sustained-rate.ts';
import { IN_FLIGHT } from './test-bed.ts';

/** Sends as fast as the servers respond, and waits until all are mined. `first` and `last` are block numbers. */
export async function mine(
  chain: TokenChain,
  endpoints: readonly Endpoint[],
  calls: readonly string[],
  onSent?: () => void,
): Promise<{ acceptedPerS: number; first: number; last: number }> {
  using connections = await Connections.open(endpoints, IN_FLIGHT);
  const hashes: string[] = [];
  const started = performance.now();
  await inParallel(calls.length, IN_FLIGHT, async (index) => {
    hashes[index] = await connections.result<string>(calls[index]!);
  });
  const acceptedPerS = (calls.length / (performance.now() - started)) * 1000;
  onSent?.();
  // Concurrent requests get their nonces in any order.
  const blocks: number[] = [];
  for (const hash of [...hashes.slice(-IN_FLIGHT), ...hashes.slice(0, IN_FLIGHT)]) blocks.push(await chain.mined(hash));
  return { acceptedPerS, first: Math.min(...blocks), last: Math.max(...blocks) };
}

/** Waits until the repair loop and any ledger observer have recorded every transaction, so that their work counts in this turn. */
export function settled(postgres: TestPostgres): Promise<void> {
  const sql = `SELECT 1 WHERE NOT EXISTS (SELECT FROM transactions WHERE status IN ('signed', 'sent'))
    AND (SELECT max(block_number) FROM transactions) < ALL (SELECT next_block FROM ledger_scans WHERE kind = 'head')`;
  const done = async () => (await postgres.sql(sql)).length > 0;
  return poll(done, { timeoutMs: 120_000, everyMs: 500, what: 'the gateway to record all receipts' });
}

/** `gasUsed` is a fraction of the gas limit. */
export async function readBlocks(
  chain: TokenChain,
  first: number,
  last: number,
): Promise<(CountedBlock & { gasUsed: number })[]> {
  type Block = { timestamp: string; gasUsed: string; gasLimit: string; transactions: string[] };
  const blocks = [];
  for (let number = first; number <= last; number++) {
    const block = await chain.call<Block>('eth_getBlockByNumber', toQuantity(number), false);
    const gasUsed = Number(block.gasUsed) / Number(block.gasLimit);
    blocks.push({ timestamp: Number(block.timestamp), transactions: block.transactions.length, gasUsed });
  }
  return blocks;
}
