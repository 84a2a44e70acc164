import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { silent } from '../../../test/ledger/ledger-fixture.ts';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { sql as firstLedger } from '../../adapters/store/migrations/0010-ledger.ts';
import { PostgresStore } from '../../adapters/store/postgres.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import { queryReport } from './queries.ts';
import { LedgerStore } from './store.ts';

const QUESTIONS = ['accounts', 'nodes', 'rates', 'contracts', 'connections', 'consensus'];
const RANGES = [
  ['-infinity', 'infinity'],
  ['2026-01-31T00:00:00Z', '2026-02-01T00:00:00Z'],
  ['2026-01-30T22:17:03.5Z', '2026-02-02T03:41:00.25Z'],
  ['2026-01-31T05:10:00Z', '2026-01-31T05:50:00Z'],
  ['2026-02-02T00:00:00Z', '2026-01-31T00:00:00Z'],
];

/** Writes a block every seven minutes from 30 January 2026 on, with plain SQL. */
async function insert(queries: Queries, from: number, to: number, seconds = 420): Promise<void> {
  await queries.query(
    `WITH b AS (SELECT n, timestamptz '2026-01-30T20:00:00Z' + make_interval(secs => n * ${seconds}) AS time FROM generate_series(${from}, ${to}) n),
     blocks AS (INSERT INTO ledger_blocks
       SELECT n, time, '', '', 'v' || n % 3, nullif(n % 5, 4), jsonb_build_array('v' || n % 4, 'w' || n % 2),
         CASE WHEN n % 7 = 0 THEN jsonb_build_array('x' || n % 2) ELSE '[]' END, 4, nullif(n % 11, 0), 0, 0, 0, 0, 0, 0, 0, 0 FROM b)
     INSERT INTO ledger_transactions
     SELECT n, i, time, '', 'a' || n * i % 5, NULL, (ARRAY['public', 'private', 'marker'])[1 + (n + i) % 3],
       CASE WHEN n % 13 = 0 THEN 'c' END, nullif(n % 3, 2), 0 FROM b, generate_series(1, n % 4) i`,
  );
}

async function prepare(store: Store): Promise<void> {
  await store.whenReady();
  const event = (time: string) => ({ id: time, time, event: 'none', node: '', subject: '', detail: {} });
  await new LedgerStore(store).events(['2026-01-01T00:00:00Z', '2026-02-01T00:00:00Z'].map(event));
  // The reports of migration 10 read every row, and serve as the reference.
  for (const [definition] of firstLedger.matchAll(/CREATE FUNCTION ledger_\w+_between.*?\$\$;/gs))
    await store.query(definition.replaceAll(/ledger_(\w+_between)/g, 'reference_$1'));
}

/**
 * Writes an event every five hours for each of 12 peers from 2 January 2026 on. Each peer has a cycle of its own: it connects,
 * is present for a while, and is lost. The first events of some are missing, as after the deletion of a month.
 */
async function insertPeerEvents(queries: Queries): Promise<void> {
  await queries.query(
    `INSERT INTO ledger_events (id, time, event, node, subject, member, detail)
     SELECT peer || '/' || n, timestamptz '2026-01-02T00:00:00Z' + n * interval '5 hours',
       CASE (n + peer % 2) % cycle WHEN 0 THEN 'peer_connected' WHEN cycle - 1 THEN 'peer_lost' ELSE 'peer_present' END,
       'node-' || peer % 3, 'peer-' || peer / 3, 'member-' || peer / 3, jsonb_build_object('address', n, 'direction', 'inbound')
     FROM generate_series(0, 11) peer, generate_series(0, 170 - 5 * peer) n, LATERAL (SELECT 2 + peer * peer * 2 AS cycle) c`,
  );
}

async function summarize(store: Store, hours = Number.POSITIVE_INFINITY): Promise<void> {
  const { sums } = new LedgerStore(store);
  for (let left = hours; left > 0; left -= 1) {
    const hour = await sums.newestStaleHour([]);
    if (hour === undefined) return;
    await sums.summarize(hour);
  }
}

async function expectReferenceResults(store: Store, ranges = RANGES): Promise<void> {
  // In one transaction, both have the same now().
  for (const range of ranges)
    for (const question of QUESTIONS)
      await store.transaction(async (queries) => {
        const rows = (prefix: string) => queries.query(`SELECT * FROM ${prefix}_${question}_between($1, $2)`, range);
        expect(await rows('ledger'), `${question} ${range}`).toEqual(await rows('reference'));
      });
}

describe('reports on the embedded database', () => {
  let store: EmbeddedStore;
  beforeAll(async () => {
    store = new EmbeddedStore('memory://', silent);
    await prepare(store);
    await store.query(`SET TIME ZONE 'Asia/Kathmandu'`);
  });
  afterAll(() => store.close());

  test.each(['accounts', 'nodes', 'rates', 'consensus'] as const)(
    'have no %s while the ledger is empty',
    async (name) => {
      expect(await queryReport(store, 'alpha', name, { limit: 1 })).toMatchObject({ rows: [], missing: [] });
    },
  );

  test('equal the reference reports before, during and after summarizing', async () => {
    await insert(store, 0, 300);
    await insert(store, 350, 600);
    await insertPeerEvents(store);
    for (const hours of [0, 30, 100]) {
      await summarize(store, hours);
      await expectReferenceResults(store);
    }
    const periods = `SELECT hours, count(*) FROM ledger_periods('-infinity', 'infinity') GROUP BY hours`;
    expect(await store.query(periods)).toEqual([{ hours: 24, count: 4 }]);
  });

  test('read a few earlier events per peer for the connections of a day, and not all of them', async () => {
    const counted = `SELECT sum(seq_tup_read + idx_tup_fetch)::int AS rows FROM pg_stat_xact_user_tables WHERE relname = 'ledger_events_2026_01'`;
    const read = await store.transaction(async (queries) => {
      const count = async () => (await queries.query<{ rows: number }>(counted))[0]!.rows;
      const before = await count();
      await queries.query(`SELECT FROM ledger_connections_between('2026-02-02T00:00:00Z', '2026-02-03T00:00:00Z')`);
      return (await count()) - before;
    });
    // January has over 1,500.
    expect(read).toBeLessThan(100);
  });

  test.each([
    ['backfills blocks', () => insert(store, 301, 349)],
    [
      'corrects an outcome',
      () => store.query(`UPDATE ledger_transactions SET status = 0, contract = NULL WHERE block = 39`),
    ],
    ['removes transactions', () => store.query('DELETE FROM ledger_transactions WHERE block = 103')],
    ['removes a block', () => store.query('DELETE FROM ledger_blocks WHERE block = 100')],
    ['drops a month', () => store.query('DROP TABLE ledger_blocks_2026_01, ledger_transactions_2026_01')],
  ])('stay correct when plain SQL %s', async (_, change) => {
    await change();
    await expectReferenceResults(store, RANGES.slice(0, 1));
    await summarize(store);
    await expectReferenceResults(store, RANGES.slice(0, 1));
  });

  test('refuse a range with too many unsummarized blocks, and answer a narrower one', async () => {
    // The estimate uses block numbers, so two blocks in one hour stand for a million.
    await insert(store, 1_000_000, 1_000_000, 0.2521);
    const report = (until?: string) => queryReport(store, 'alpha', 'consensus', { until, limit: 1 });
    await expect(report()).rejects.toMatchObject({ data: { reason: 'report_timeout', retryable: false } });
    expect((await report('2026-02-02T00:00:00Z')).rows).toHaveLength(1);
  });
});

describe.skipIf(postgresBinaries() === undefined)('reports on Postgres', () => {
  let postgres: TestPostgres;
  let store: PostgresStore;
  beforeAll(async () => {
    postgres = await TestPostgres.start();
    store = new PostgresStore(postgres.config, silent);
    await prepare(store);
  });
  afterAll(async () => {
    await store.close();
    await postgres.stop();
  });

  const isWaiting = async () => (await store.query('SELECT FROM pg_locks WHERE NOT granted')).length > 0;

  test('count rows that another gateway commits while their hour is being summarized', async () => {
    await insert(store, 0, 300);
    let summarized: Promise<void> | undefined;
    await store.transaction(async (queries) => {
      await insert(queries, 301, 301);
      summarized = summarize(store);
      await expect.poll(isWaiting, { timeout: 10_000 }).toBe(true);
    });
    await summarized;
    await expectReferenceResults(store);
  });

  test('answer report_timeout when the server cancels the statement', async () => {
    await store.query(
      `CREATE OR REPLACE FUNCTION ledger_member(wanted text) RETURNS text LANGUAGE sql AS $$ SELECT pg_sleep(60)::text $$`,
    );
    const impatient = new PostgresStore(postgres.config, silent, { queryTimeoutMs: 2_000 });
    await impatient.whenReady();
    await expect(queryReport(impatient, 'alpha', 'consensus', { limit: 1 })).rejects.toMatchObject({
      data: { reason: 'report_timeout', action: expect.stringContaining('since') },
    });
    await impatient.close();
  });
});
