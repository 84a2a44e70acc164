/** Tests the rules of restoring. e2e/src/payments/stops.integration.test.ts has a real failover. */
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { openStore } from '../../adapters/store/open.ts';
import type { Store } from '../../adapters/store/store.ts';
import { RecentStops } from './recent-stops.ts';
import { BYTES_PER_KIND } from './rows.ts';
import { STOP_TABLES } from './tables.ts';

let store: Store;
let stops: RecentStops;

beforeAll(async () => {
  store = openStore({ kind: 'embedded', directory: 'memory://' }, pino({ level: 'silent' }));
  await store.whenReady();
}, 60_000);
afterAll(() => store.close());
beforeEach(async () => {
  await loseAll();
  stops = new RecentStops(store);
});

const remove = (subject: string) => store.query("INSERT INTO deleted_users VALUES ('alpha', 'idp', $1)", [subject]);
const lift = (subject: string) => store.query('DELETE FROM deleted_users WHERE subject = $1', [subject]);
const removed = async () =>
  (await store.query<{ subject: string }>('SELECT subject FROM deleted_users ORDER BY 1')).map(
    ({ subject }) => subject,
  );

/** Leaves the database as a standby would have it that has only these deleted users. */
async function loseAll(...kept: string[]): Promise<void> {
  await store.query('TRUNCATE deleted_users, own_payees, stops');
  for (const subject of kept) await remove(subject);
  await store.query("UPDATE stops SET server = 'former', at = 1");
}

test('every table with a journal can be restored', async () => {
  const sql = "SELECT DISTINCT tgrelid::regclass::text AS name FROM pg_trigger WHERE tgfoid = 'journal_stop'::regproc";
  const names = (await store.query<{ name: string }>(sql)).map(({ name }) => name);
  expect(names.sort()).toEqual(Object.keys(STOP_TABLES).sort());
});

test.each(['older', 'newer'])('a lifted stop does not return if the %s copy is restored first', async (first) => {
  const newer = new RecentStops(store);
  await remove('alice');
  await stops.copy();
  await lift('alice');
  await newer.copy();
  await loseAll();
  for (const copy of first === 'older' ? [stops, newer] : [newer, stops]) {
    await copy.restore(true);
    await store.query("UPDATE stops SET server = 'former'");
  }
  expect(await removed()).toEqual([]);
});

test('a gateway that returns after signing has resumed restores stops, but no lift, also at the next failover', async () => {
  await remove('alice');
  await lift('alice');
  await remove('bob');
  await stops.copy();
  await loseAll('alice');
  expect([await stops.restore(false), await stops.restore(true)]).toEqual([1, 0]);
  expect(await removed()).toEqual(['alice', 'bob']);
});

test('a gateway that returns after signing has resumed restores a demotion, but no promotion', async () => {
  const swap = "UPDATE users SET role = CASE role WHEN 'user' THEN 'administrator' ELSE 'user' END";
  await store.query("INSERT INTO organizations VALUES ('alpha', 1)");
  for (const role of ['user', 'administrator'])
    await store.query("INSERT INTO users VALUES (gen_random_uuid(), 'alpha', 'idp', $1, $1, 'active')", [role]);
  await store.query(swap);
  await stops.copy();
  await store.query(swap);
  await loseAll();
  await stops.restore(false);
  expect(await store.query('SELECT role FROM users')).toEqual([{ role: 'user' }, { role: 'user' }]);
});

test('restores nothing in a database with another identity', async () => {
  await remove('alice');
  await stops.copy();
  await loseAll();
  await store.query("UPDATE database_identity SET id = id || '-loaded'");
  await stops.copy();
  expect(await stops.restore(true)).toBe(0);
});

test('large entries displace only older ones of their own kind', async () => {
  await remove('alice');
  for (const organization of ['first', 'second']) {
    await store.query("INSERT INTO own_payees VALUES ($1, 'v', repeat('x', $2))", [organization, BYTES_PER_KIND]);
    await stops.copy();
  }
  await loseAll();
  await stops.restore(true);
  expect(await store.query('SELECT organization FROM own_payees')).toEqual([{ organization: 'second' }]);
  expect(await removed()).toEqual(['alice']);
});

test('the journal drops entries after 14 days', async () => {
  await loseAll('alice');
  await remove('bob');
  expect(await store.query("SELECT subject::json ->> 'subject' AS user FROM stops")).toEqual([{ user: 'bob' }]);
});

test('a statement with many stops does not read the journal for each of them, also if it was small before', async () => {
  const removeMany =
    "INSERT INTO deleted_users SELECT 'alpha', 'idp', 'user-' || n FROM generate_series($1::int, $2::int) AS n";
  await store.query(removeMany, [1, 10]);
  await store.query('ANALYZE stops');
  const counted = "SELECT seq_tup_read::int AS rows FROM pg_stat_xact_user_tables WHERE relname = 'stops'";
  const read = await store.transaction(async (queries) => {
    const count = async () => (await queries.query<{ rows: number }>(counted))[0]!.rows;
    const before = await count();
    await queries.query(removeMany, [11, 500]);
    return (await count()) - before;
  });
  expect(read).toBeLessThan(500);
});
