/** Benchmarks the ledger observer: CPU cost against only fetching the same blocks, memory, and head lag. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { ManualChain } from '@quorum-operator/signer-sidecar/test/ledger/ledger-fixture.ts';
import { postgresBinaries, TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import type { Bench } from '../bench.ts';
import type { Figure } from '../figures.ts';
import { scale } from '../scale.ts';
import { LongChain } from './long-chain.ts';
import { reportTimes } from './reports.ts';
import type { WorkerResult } from './worker-main.ts';

const BLOCKS = Math.max(Math.round(20 * scale), 4);
/** One two-second block at 500 transactions per second. */
const TRANSACTIONS = 1_000;
const RUNS = 3;
const CATCH_UP = Math.round(100_000 * scale);

const run = promisify(execFile);

async function worker(mode: string, url: string, database: object, limit?: number): Promise<WorkerResult> {
  const program = join(import.meta.dirname, 'worker-main.ts');
  const args = [
    '--expose-gc',
    program,
    mode,
    url,
    JSON.stringify(database),
    ...(limit === undefined ? [] : [String(limit)]),
  ];
  const { stdout } = await run(process.execPath, args, { maxBuffer: 2 ** 20 });
  return JSON.parse(stdout) as WorkerResult;
}

/** Mines blocks of transactions from fifty accounts, each with 36 bytes of call data. */
async function load(chain: ManualChain): Promise<void> {
  const data = `0x${'ab'.repeat(36)}`;
  for (let sent = 0; sent < BLOCKS * TRANSACTIONS; ) {
    const calls = Array.from({ length: 250 }, (_, index) => {
      const [from, nonce] = [ManualChain.account((sent + index) % 50), Math.floor((sent + index) / 50)];
      const quantities = { nonce: hex(nonce), gas: '0xc350', gasPrice: '0x0' };
      return { method: 'eth_sendTransaction', params: [{ from, to: ManualChain.account(99), data, ...quantities }] };
    });
    const responses = await chain.client.batch(calls);
    const refused = responses.find((response) => 'error' in response);
    if (refused !== undefined) throw new Error(JSON.stringify(refused));
    sent += calls.length;
    if (sent % TRANSACTIONS === 0) await chain.mine();
  }
}

const median = (values: number[]) => values.sort((a, b) => a - b)[Math.floor(values.length / 2)]!;

async function cost(log: (line: string) => void): Promise<Figure[]> {
  const chain = await ManualChain.start();
  try {
    log(`ledger: making ${BLOCKS} blocks of ${TRANSACTIONS} transactions`);
    await load(chain);
    const rates: Record<string, number[]> = { bare: [], blocks: [], observer: [] };
    const growth: number[] = [];
    for (let round = 0; round < RUNS; round += 1) {
      for (const mode of Object.keys(rates)) {
        const postgres = mode === 'observer' ? await TestPostgres.start() : undefined;
        try {
          const { transactions, cpuSeconds, heapMib } = await worker(mode, chain.anvil.url, postgres?.config ?? {});
          if (transactions !== BLOCKS * TRANSACTIONS) throw new Error(`${mode} saw ${transactions} transactions`);
          rates[mode]!.push(transactions / cpuSeconds);
          if (mode === 'observer') growth.push(heapMib[1] - heapMib[0]);
          log(`ledger: ${mode} ${Math.round(transactions / cpuSeconds)} transactions a CPU second`);
        } finally {
          await postgres?.stop();
        }
      }
    }
    const [bare, blocks, observer] = [median(rates.bare!), median(rates.blocks!), median(rates.observer!)];
    return [
      { name: 'ledger.cpu_ratio', value: observer / bare, goal: { comparison: '>=', value: 0.5 } },
      { name: 'ledger.cpu_without_receipts_ratio', value: observer / blocks },
      // For scale: 1,000 means 500 transactions per second on half a core.
      { name: 'ledger.transactions_per_cpu_s', value: observer },
      { name: 'ledger.heap_growth_mib', value: Math.max(median(growth), 0), goal: { comparison: '<=', value: 8 } },
    ];
  } finally {
    await chain.stop();
  }
}

async function catchUp(log: (line: string) => void): Promise<Figure[]> {
  const chain = await LongChain.start(CATCH_UP);
  const postgres = await TestPostgres.start();
  try {
    const { blocks, seconds, headLag, heapMib } = await worker('observer', chain.url, postgres.config, CATCH_UP);
    const heap = heapMib.map(Math.round).join(' to ');
    log(`ledger: ${blocks} blocks in ${Math.round(seconds)} s, the head at most ${headLag} behind, heap ${heap} MiB`);
    const growth = Math.max(heapMib[1] - heapMib[0], 0);
    return [
      { name: 'ledger.catch_up_blocks_per_s', value: blocks / seconds },
      { name: 'ledger.head_lag_blocks', value: headLag, goal: { comparison: '<=', value: 2 } },
      { name: 'ledger.catch_up_heap_growth_mib', value: growth, goal: { comparison: '<=', value: 8 } },
    ];
  } finally {
    await postgres.stop();
    await chain.stop();
  }
}

export const ledgerBench: Bench = {
  figures: [
    'ledger.cpu_ratio',
    'ledger.cpu_without_receipts_ratio',
    'ledger.transactions_per_cpu_s',
    'ledger.heap_growth_mib',
    'ledger.catch_up_blocks_per_s',
    'ledger.head_lag_blocks',
    'ledger.catch_up_heap_growth_mib',
    'ledger.slowest_report_s',
    'ledger.summarize_s',
  ],
  missing: async () =>
    postgresBinaries() === undefined ? 'no Postgres server of the distribution is installed' : undefined,
  run: async (log) => [...(await cost(log)), ...(await catchUp(log)), ...(await reportTimes(log))],
};
