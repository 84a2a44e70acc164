/**
 * Runs one measurement in its own process to isolate CPU time, and prints one JSON line: `worker-main.ts WAY URL
 * DATABASE`.
 * - `bare` fetches and parses blocks and receipts as the observer does, and discards them
 * - `blocks` does the same without receipts
 * - `observer` runs the real observer with Postgres and a log
 */
import { createWriteStream } from 'node:fs';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { DatabaseConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { ChainedLog } from '@quorum-operator/common/formats/logs/chain.ts';
import { BlockReader } from '@quorum-operator/signer-sidecar/adapters/geth/block-reader.ts';
import { Upstream } from '@quorum-operator/signer-sidecar/adapters/geth/upstream.ts';
import { PostgresStore } from '@quorum-operator/signer-sidecar/adapters/store/postgres.ts';
import { Members } from '@quorum-operator/signer-sidecar/features/ledger/members.ts';
import { LedgerMetrics } from '@quorum-operator/signer-sidecar/features/ledger/metrics.ts';
import { Observer } from '@quorum-operator/signer-sidecar/features/ledger/observer.ts';
import { LedgerStore } from '@quorum-operator/signer-sidecar/features/ledger/store.ts';
import { pino } from 'pino';
import { Registry } from 'prom-client';

export interface WorkerResult {
  blocks: number;
  transactions: number;
  cpuSeconds: number;
  seconds: number;
  /** Heap size after garbage collection, a third of the way through and at the end. */
  heapMib: [number, number];
  /** Largest distance between the node's head and the newest processed block while catching up. */
  headLag: number;
}

const [mode, url, database, limit] = process.argv.slice(2) as [string, string, string, string?];
const chain = new Upstream(url, { connections: 4 });
const reader = new BlockReader(chain);
const log = pino({ level: 'silent' });

const heap = () => {
  (globalThis as { gc?: () => void }).gc?.();
  return process.memoryUsage().heapUsed / 2 ** 20;
};

async function bare(top: number): Promise<{ blocks: number; transactions: number }> {
  let [blocks, transactions] = [0, 0];
  while (blocks <= top) {
    const full = await reader.read(blocks, Math.min(top, blocks + 99), 2_000);
    blocks += full.length;
    for (const { receipts } of full) transactions += receipts.length;
  }
  return { blocks, transactions };
}

async function blocksOnly(top: number): Promise<{ blocks: number; transactions: number }> {
  let [blocks, transactions] = [0, 0];
  while (blocks <= top) {
    const numbers = Array.from({ length: Math.min(4, top - blocks + 1) }, (_, index) => blocks + index);
    const responses = await chain.batch(
      numbers.map((number) => ({ method: 'eth_getBlockByNumber', params: [hex(number), true] })),
    );
    for (const response of responses)
      transactions += (response as { result: { transactions: unknown[] } }).result.transactions.length;
    blocks += numbers.length;
  }
  return { blocks, transactions };
}

async function observe(
  top: number,
  mark: (part: number) => void,
): Promise<{ blocks: number; transactions: number; headLag: number }> {
  const store = new PostgresStore(JSON.parse(database) as Extract<DatabaseConfig, { kind: 'postgres' }>, log);
  await store.whenReady();
  await store.query('SELECT 1');
  begin(); // startup is excluded, because an observer runs for months
  const registry = new Registry();
  const members = new Members(undefined, log);
  const observer = new Observer({
    chain,
    store: new LedgerStore(store),
    output: new ChainedLog(createWriteStream('/dev/null'), 'bench').output,
    metrics: new LedgerMetrics(registry, members),
    members,
    heads: { next: () => new Promise((resolve) => setTimeout(resolve, 100)) },
    consortium: 'demo',
    organization: 'alpha',
    node: 'bench',
    holder: `bench/${process.pid}`,
    chainKey: 'bench',
    log,
  });
  const value = async (name: string) => {
    const { values } = (await registry.getSingleMetric(name)!.get()) as { values: { value: number }[] };
    return values.reduce((sum, one) => sum + one.value, 0);
  };
  let headLag = 0;
  let lagCheckedAt = 0;
  for (;;) {
    const more = await observer.step();
    const blocks = await value('quorum_ledger_blocks_total');
    mark(blocks / top);
    const filling = (await value('quorum_ledger_fill_blocks')) > 0;
    if (filling && performance.now() - lagCheckedAt > 500) {
      lagCheckedAt = performance.now();
      headLag = Math.max(headLag, (await reader.head()) - (await value('quorum_ledger_block')));
    }
    if (!more && !filling && blocks >= top) break;
  }
  const result = {
    // The counter omits the genesis block.
    blocks: (await value('quorum_ledger_blocks_total')) + 1,
    transactions: await value('quorum_ledger_transactions_total'),
    headLag,
  };
  await observer.stop();
  await store.close();
  return result;
}

const top = limit === undefined ? await reader.head() : Number(limit);
let [started, before] = [performance.now(), process.cpuUsage()];
const begin = () => {
  [started, before] = [performance.now(), process.cpuUsage()];
};
begin();
let early: number | undefined;
const mark = (part: number) => {
  if (early === undefined && part >= 1 / 3) early = heap();
};
const done =
  mode === 'observer'
    ? await observe(top, mark)
    : { ...(await (mode === 'bare' ? bare(top) : blocksOnly(top))), headLag: 0 };
const { user, system } = process.cpuUsage(before);
const result: WorkerResult = {
  ...done,
  cpuSeconds: (user + system) / 1e6,
  seconds: (performance.now() - started) / 1000,
  heapMib: [early ?? heap(), heap()],
};
process.stdout.write(`${JSON.stringify(result)}\n`);
process.exit(0);
