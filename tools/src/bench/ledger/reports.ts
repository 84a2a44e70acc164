/** Times the six reports over 400 days of generated rows in Postgres. */
import { LEDGER_QUERIES } from '@quorum-operator/common/contracts/ledger-queries.ts';
import { PostgresStore } from '@quorum-operator/signer-sidecar/adapters/store/postgres.ts';
import type { Store } from '@quorum-operator/signer-sidecar/adapters/store/store.ts';
import { queryReport } from '@quorum-operator/signer-sidecar/features/ledger/queries.ts';
import { LedgerStore } from '@quorum-operator/signer-sidecar/features/ledger/store.ts';
import { silent } from '@quorum-operator/signer-sidecar/test/ledger/ledger-fixture.ts';
import { TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import type { Figure } from '../figures.ts';
import { scaled } from '../scale.ts';

const DAYS = scaled(400);
const DAY = 86_400;
const FIRST = Date.parse('2025-01-01T00:00:00Z') / 1000;
/** Block period between the first and the last day, where reports read only sums. At 2, the ledger takes over 8 GB. */
const INNER_SECONDS = Number(process.env.BENCH_LEDGER_PERIOD) || 60;
const PEERS = 25;

const address = (number: string) => `'0x' || md5((${number})::text) || '00000000'`;

/** Seven validators with five seals per block, and two transactions per minute from 1,000 accounts. */
export const INSERT_DAY: string = `
  WITH b AS (
    SELECT $1::bigint + n AS block, to_timestamp($2::bigint + n * $3::int) AS time, n * $3::int % 60 = 0 AS busy
    FROM generate_series(0, ${DAY} / $3::int - 1) AS n),
  blocks AS (
    INSERT INTO ledger_blocks
    SELECT block, time, '0x' || repeat('a', 64), '0x' || repeat('b', 64), ${address('block % 7')}, (block % 100 = 0)::int,
      jsonb_build_array(${[0, 1, 2, 3, 4].map((seal) => address(`(block / 7 + ${seal}) % 7`))}),
      CASE WHEN block % 100 = 0 THEN jsonb_build_array(${address('(block + 6) % 7')}) ELSE '[]' END, 7, $3::int, 0, 0, 0, 0, 0, 0, 0, 0
    FROM b)
  INSERT INTO ledger_transactions
  SELECT block, i, time, '0x' || repeat('c', 64), ${address('(extract(epoch FROM time)::bigint / 30 + i) % 1000')}, NULL,
    (ARRAY['public', 'private'])[i + 1], CASE WHEN block % 50 = 0 THEN ${address('block')} END, 1, 21000
  FROM b, generate_series(0, 1) AS i WHERE busy`;

/** Each peer of four nodes is reported daily, and reconnects daily. */
export function peerEvents(start: number): Parameters<LedgerStore['events']>[0] {
  return Array.from({ length: 4 * PEERS }, (_, link) =>
    ['peer_present', 'peer_lost', 'peer_connected'].map((event, minute) => ({
      id: `${start}/${link}/${event}`,
      time: new Date((start + minute * 60) * 1000).toISOString(),
      event,
      node: `node-${link % 4}`,
      subject: String(link % PEERS).padStart(128, '0'),
      detail: { address: '10.0.0.1:30303', direction: 'inbound', client: 'Geth/v1.10.3-stable' },
    })),
  ).flat();
}

/** @returns the number of blocks */
async function fill(store: Store): Promise<number> {
  let block = 1;
  for (let day = 0; day < DAYS; day += 1) {
    const [start, period] = [FIRST + day * DAY, day === 0 || day === DAYS - 1 ? 1 : INNER_SECONDS];
    await new LedgerStore(store).events(peerEvents(start));
    await store.query(INSERT_DAY, [block, start, period]);
    block += DAY / period;
  }
  return block - 1;
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const started = performance.now();
  await work();
  return (performance.now() - started) / 1000;
}

export async function reportTimes(log: (line: string) => void): Promise<Figure[]> {
  const postgres = await TestPostgres.start();
  const store = new PostgresStore(postgres.config, silent);
  try {
    await store.whenReady();
    const ledger = new LedgerStore(store);
    log(`ledger: ${await fill(store)} blocks in ${DAYS} days, ${Math.round((await ledger.bytes()) / 2 ** 20)} MiB`);
    // The observer leaves the current hour unsummarized.
    const current = [FIRST + DAYS * DAY - 3_600];
    const next = () => ledger.sums.newestStaleHour(current);
    const summarizing = await secondsOf(async () => {
      for (let hour = await next(); hour !== undefined; hour = await next()) await ledger.sums.summarize(hour);
    });
    const since = new Date((FIRST + 100) * 1000).toISOString();
    const times: number[] = [];
    for (const question of LEDGER_QUERIES) {
      times.push(await secondsOf(() => queryReport(store, 'alpha', question, { since, limit: 1_000 })));
      log(`ledger: ${question} ${times.at(-1)!.toFixed(2)} s`);
    }
    return [
      { name: 'ledger.slowest_report_s', value: Math.max(...times), goal: { comparison: '<=', value: 5 } },
      { name: 'ledger.summarize_s', value: summarizing },
    ];
  } finally {
    await store.close();
    await postgres.stop();
  }
}
