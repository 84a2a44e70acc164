import { isDeepStrictEqual } from 'node:util';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { PostgresStore } from './postgres.ts';
import { type Queries, StoreUnavailableError } from './store.ts';

let server: TestPostgres;
let store: PostgresStore;

beforeAll(async () => {
  server = await TestPostgres.start();
  store = new PostgresStore(server.config, pino({ level: 'silent' }), { queryTimeoutMs: 3_000, checkMs: 100 });
  await store.whenReady();
});

afterAll(async () => {
  await store?.close();
  await server?.stop();
});

test('times out on a hung server process and continues on a new connection', async () => {
  let pid = 0;
  try {
    const hung = store.transaction(async ({ query }) => {
      [{ pid }] = (await query<{ pid: number }>('SELECT pg_backend_pid() AS pid')) as [{ pid: number }];
      process.kill(pid, 'SIGSTOP');
      return query('SELECT 1');
    });
    await expect(hung).rejects.toThrow(StoreUnavailableError);
    await expect(hung).rejects.toThrow('in time');
    expect(await store.query('SELECT 1 AS one')).toEqual([{ one: 1 }]);
  } finally {
    process.kill(pid, 'SIGCONT');
  }
});

/** Whether `ready()` was ever true while the store checked the server this many times. */
async function wasReadyDuring(checks: number, checked: () => Promise<number>): Promise<boolean> {
  const first = await checked();
  let wasReady = false;
  await until(async () => {
    wasReady ||= store.ready();
    return (await checked()) >= first + checks;
  });
  return wasReady;
}

test('turns JIT off on a server that has it on', async () => {
  expect([await server.sql('SHOW jit'), await store.query('SHOW jit')]).toEqual([[{ jit: 'on' }], [{ jit: 'off' }]]);
});

test('a read-only database is not ready until it accepts writes again', async () => {
  const setReadOnly = async (value: string) => {
    await store.query(`ALTER SYSTEM SET default_transaction_read_only = ${value}`);
    await store.query('SELECT pg_reload_conf()');
  };
  await setReadOnly('on');
  await until(() => store.lastError()?.includes('read-only') === true);
  expect(store.ready()).toBe(false);
  await setReadOnly('off');
  await until(() => store.ready());
});

test('after a write failed on a full disk, the database is not ready until a write succeeds', async () => {
  // A real full disk would stop the shared test server, so a trigger simulates it. Sequences are not rolled back.
  await store.query(`CREATE SEQUENCE refusals;
    CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$
      BEGIN PERFORM nextval('refusals'); RAISE EXCEPTION 'No space left on device' USING ERRCODE = 'disk_full'; END $$;
    CREATE EVENT TRIGGER full_disk ON ddl_command_start WHEN TAG IN ('CREATE TABLE AS') EXECUTE FUNCTION refuse()`);
  await expect(store.query('CREATE TABLE one AS SELECT 1')).rejects.toThrow(StoreUnavailableError);
  const refusals = async () => Number((await store.query<{ n: string }>('SELECT last_value AS n FROM refusals'))[0]!.n);
  expect(await wasReadyDuring(3, refusals)).toBe(false);
  expect(store.lastError()).toContain('No space left');
  await store.query('DROP EVENT TRIGGER full_disk');
  await until(() => store.ready());
});

test('keeps a connection that is idle between queries for longer than the query timeout', async () => {
  const rows = await store.transaction(async ({ query }) => {
    await query('SELECT 1');
    await new Promise((resolve) => setTimeout(resolve, 4_000));
    return query('SELECT 2 AS two');
  });
  expect(rows).toEqual([{ two: 2 }]);
});

test('exactly one starting gateway builds missing indexes, without a timeout and without blocking writes', async () => {
  const address = `0x${'11'.repeat(20)}`;
  const write = (nonce: number, on: Queries) =>
    on.query(
      `INSERT INTO transactions (id, address, nonce, status, purpose, request_hash, raw, hash, issuer, subject, node)
       VALUES (gen_random_uuid(), '${address}', $1, 'sent', 'request', '', '', '', '', '', '')`,
      [nonce],
    );
  await store.query(`INSERT INTO accounts VALUES ('${address}', 'default', 'key', 1, '', '')`);
  await write(1, store);
  // Simulate an index that is missing after an upgrade, and one left invalid by an interrupted build.
  await store.query('DROP INDEX transactions_ended');
  await store.query("UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'transactions_failed'::regclass");
  const invalid = () =>
    store.query("SELECT 1 FROM pg_index WHERE indexrelid = 'transactions_failed'::regclass AND NOT indisvalid");
  expect(await invalid()).toHaveLength(1);

  // Many servers have a default statement timeout.
  await store.query("ALTER ROLE CURRENT_USER SET statement_timeout = '1s'");
  const works = () =>
    store.query(`SELECT 1 FROM pg_stat_activity WHERE state = 'active' AND query LIKE '% INDEX CONCURRENTLY %'
                 AND pid <> pg_backend_pid() AND clock_timestamp() - query_start > interval '2 s'`);
  const others = [1, 2].map(
    () => new PostgresStore(server.config, pino({ level: 'silent' }), { queryTimeoutMs: 2_000, checkMs: 500 }),
  );
  const oneBuilds = () =>
    isDeepStrictEqual(others.map((other) => other.lastError()).sort(), [
      'another gateway is building indexes',
      'indexes are being built',
    ]);
  try {
    // The build waits for this open transaction, for longer than the query timeout.
    await store.transaction(async (queries) => {
      await write(2, queries);
      await until(oneBuilds);
      for (let nonce = 3; nonce < 30; nonce += 1) {
        await write(nonce, queries);
        await write(nonce + 100, store);
        await new Promise((resolve) => setTimeout(resolve, 100));
      }
      await until(async () => (await works()).length === 1);
      expect(others.map((other) => other.ready())).toEqual([false, false]);
      expect(oneBuilds()).toBe(true);
    });
    await Promise.all(others.map((other) => other.whenReady()));
    expect(await store.query("SELECT to_regclass('transactions_ended')::text AS name")).toEqual([
      { name: 'transactions_ended' },
    ]);
    expect(await invalid()).toEqual([]);
  } finally {
    await Promise.all(others.map((other) => other.close()));
    await store.query('ALTER ROLE CURRENT_USER RESET statement_timeout');
  }
});

test('a gateway is ready while it builds the indexes of lists', async () => {
  const isValid = async () =>
    (await store.query("SELECT FROM pg_index WHERE indexrelid = to_regclass('payments_trigrams') AND indisvalid"))
      .length > 0;
  await store.query('DROP INDEX payments_trigrams');
  const other = new PostgresStore(server.config, pino({ level: 'silent' }));
  try {
    // The build waits for this open transaction.
    await store.transaction(async ({ query }) => {
      await query('LOCK TABLE payments IN ROW EXCLUSIVE MODE');
      await other.whenReady();
      await other.query("INSERT INTO payments (transaction_id, reference) VALUES (gen_random_uuid(), 'invoice 1')");
      expect(await isValid()).toBe(false);
    });
    await until(isValid);
  } finally {
    await other.close();
  }
});

test('a migration times out on a table held by a long read instead of blocking other queries', async () => {
  await store.query('DELETE FROM schema_migrations WHERE version = 16');
  await store.query('ALTER TABLE transactions DROP COLUMN idempotency_key');
  const other = new PostgresStore(server.config, pino({ level: 'silent' }), { checkMs: 100 });
  try {
    await store.transaction(async ({ query }) => {
      await query('SELECT count(*) FROM transactions');
      await until(() => other.lastError()?.includes('lock timeout') === true, undefined, 10_000);
    });
    await other.whenReady();
  } finally {
    await other.close();
  }
});

test('fails one query as retryable after losing a prepared statement, then stops preparing', async () => {
  const query = () => store.query<{ sum: number }>('SELECT $1::int + 1 AS sum', [1], 'sum');
  const prepared = () => store.query("SELECT name FROM pg_prepared_statements WHERE name = 'sum'");
  expect(await query()).toEqual([{ sum: 2 }]);
  expect(await prepared()).toHaveLength(1);
  await store.query('DEALLOCATE ALL');
  await expect(query()).rejects.toThrow(StoreUnavailableError);
  expect(await query()).toEqual([{ sum: 2 }]);
  expect(await prepared()).toEqual([]);
});
