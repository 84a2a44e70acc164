import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { until } from '@quorum-operator/common/test/until.ts';
import type { TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import type { Bench } from '../bench.ts';
import type { Gateway } from '../gateway-process.ts';
import { residentMib } from '../processes.ts';
import { scaled } from '../scale.ts';
import { PAYEE } from './chain.ts';
import { medians, pairText } from './rounds.ts';
import { missing, TestBed } from './test-bed.ts';
import { limitedPolicy } from './token-rules.ts';

const BUNDLE = fileURLToPath(new URL('../../../../scripts/bundle.mjs', import.meta.url));
const SMALL = 2 * scaled(5_000);
const LARGE = 10 * SMALL;
const FORMATS = ['text', 'csv', 'json'];
/** The output is not read for this long, so that a writer that ignores backpressure piles up entries. */
const STALL_MS = 3_000;

const name = {
  gatewayRatio: 'gateway.statement_memory_ratio',
  gateway: 'gateway.statement_memory_mib',
  cliRatio: 'gateway.statement_cli_memory_ratio',
  cli: 'gateway.statement_cli_memory_mib',
  time: 'gateway.statement_s',
};

type Sample = Record<'gatewayMib' | 'cliMib' | 'seconds', number>;

/** Measures the peak memory of the gateway and of the bundled CLI for a statement with ten times the entries. */
export const statementBench: Bench = {
  figures: Object.values(name),
  missing,
  async run(log) {
    await using testBed = new TestBed();
    const [token, postgres] = [await testBed.token(), await testBed.postgres()];
    const chain = await testBed.chain({ [token.record.keys[0]!.address]: 0 });
    const gateway = await testBed.gateway(chain, token, postgres, { policies: [limitedPolicy(chain.contract)] });
    const command = await statementCommand(gateway, chain.contract);
    await until(async () => (await postgres.sql('SELECT FROM statement_entries')).length > 0, 'the first credit');
    const inEachFormat = async (entries: number) => {
      const samples: Sample[] = [];
      for (const format of FORMATS) samples.push(await download(gateway, [...command, '-o', format], entries));
      return samples;
    };
    await storeEntries(postgres, 1, SMALL);
    // The heap reaches its working size only after some work, whatever the size of a statement.
    for (let round = 0; round < 4; round += 1) await inEachFormat(SMALL);
    const small = await inEachFormat(SMALL);
    await storeEntries(postgres, SMALL + 1, LARGE);
    const pairs = (await inEachFormat(LARGE)).map((ours, index) => ({ ours, baseline: small[index]! }));
    for (const [index, pair] of pairs.entries()) log(`statement as ${FORMATS[index]}, large/small: ${pairText(pair)}`);
    const peak = (side: 'ours' | 'baseline', key: keyof Sample) => Math.max(...pairs.map((pair) => pair[side][key]));
    const goal = { comparison: '<=', value: 1.1 } as const;
    return [
      { name: name.gatewayRatio, value: peak('ours', 'gatewayMib') / peak('baseline', 'gatewayMib'), goal },
      { name: name.gateway, value: peak('ours', 'gatewayMib') },
      { name: name.cliRatio, value: peak('ours', 'cliMib') / peak('baseline', 'cliMib'), goal },
      { name: name.cli, value: peak('ours', 'cliMib') },
      { name: name.time, value: medians(pairs, 'seconds').ours },
    ];
  },
};

async function statementCommand({ pki, port, token }: Gateway, contract: string): Promise<string[]> {
  await promisify(execFile)(process.execPath, [BUNDLE, '--out', pki.file('dist'), 'kubectl-quorum']);
  const jwt = await token('erp', 'signer:payments:read', { exp: Math.floor(Date.now() / 1000) + 3_600 });
  writeFileSync(pki.file('erp.jwt'), jwt, { mode: 0o600 });
  return [
    ...[pki.file('dist/kubectl-quorum/kubectl-quorum'), 'statement', '--token', contract, '--since', '31d'],
    ...['--url', `https://localhost:${port}`, '--ca-file', pki.file('organization-ca.crt')],
    ...['--token-file', pki.file('erp.jwt')],
  ];
}

/**
 * Generates entries with a month's times in the block of the one real credit. Credits and recorded debits alternate,
 * so that the statement still matches the chain's balance.
 */
async function storeEntries(postgres: TestPostgres, first: number, last: number): Promise<void> {
  await postgres.sql(`WITH stored AS (
    INSERT INTO statement_entries (address, token, block, ordinal, block_hash, time, kind, direction, amount, balance,
      hash, log_index, counterparty, reference)
    SELECT address, token, block, ordinal + n, block_hash, time - interval '30 days' * (1 - n / ${LARGE}.0), 'transfer',
      (ARRAY['debit', 'credit'])[n % 2 + 1], 1250000, balance + n % 2 * 1250000, '0x' || repeat(md5(n::text), 2), n,
      '${PAYEE}', 'invoice-' || n
    FROM statement_entries, generate_series(${first}, ${last}) AS n WHERE reference IS NULL RETURNING hash, direction)
    INSERT INTO signed_hashes SELECT hash, gen_random_uuid() FROM stored WHERE direction = 'debit'`);
}

/** @throws Error unless the statement is reconciled and has all generated entries */
async function download(gateway: Gateway, command: readonly string[], entries: number): Promise<Sample> {
  const cli = spawn(process.execPath, command, { stdio: ['ignore', 'pipe', 'inherit'] });
  const exited = once(cli, 'exit');
  const started = performance.now();
  const peaks = { gatewayMib: 0, cliMib: 0 };
  const sampling = setInterval(() => {
    peaks.gatewayMib = Math.max(peaks.gatewayMib, residentMib(gateway.pid));
    // A process that is exiting reports no memory.
    peaks.cliMib = Math.max(peaks.cliMib, residentMib(cli.pid!) || 0);
  }, 20);
  cli.once('exit', () => clearInterval(sampling));
  let count = 0;
  for await (const line of createInterface(cli.stdout)) {
    if (line.includes('invoice-') && count++ === 0) await sleep(STALL_MS);
  }
  const [code] = await exited;
  if (code !== 0 || count !== entries)
    throw new Error(`the CLI exited with ${code} after ${count} of ${entries} entries`);
  return { ...peaks, seconds: (performance.now() - started - STALL_MS) / 1000 };
}
