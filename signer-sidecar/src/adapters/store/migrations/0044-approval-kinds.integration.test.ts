import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { postgresBinaries, TestPostgres } from '../../../../test/store/postgres-fixture.ts';
import { migrateTo } from '../migrate.ts';
import { PostgresStore } from '../postgres.ts';

const [account, token, payee, zero] = ['a', 'b', 'c', '0'].map((digit) => `0x${digit.repeat(40)}`);
const idOf = (n: number): string => `00000000-0000-0000-0000-${String(n).padStart(12, '0')}`;

/** `token` and `recipient` before the migration, then `kind`, `token`, `recipient` and `send_reference` after it. */
const REQUESTS = [
  [token, payee, 'transfer', token, payee, false],
  [token, payee, 'transfer', token, payee, true],
  ['native', payee, 'transfer', null, payee, false],
  [`mint:${token}`, payee, 'mint', token, payee, false],
  [`file:${token}`, zero, 'file', token, null, true],
  ['file:native', zero, 'file', null, null, false],
  ['call:', payee, 'call', null, null, false],
] as const;

const INSERT = `INSERT INTO approvals (id, address, token, recipient, amount, issuer, subject, roles, policy, required_count,
  required_roles, expires_at) VALUES ($1, '${account}', $2, $3, 5, 'i', 's', '{}', 'p', 1, '{}', '2999-01-01')`;
const READ = `SELECT a.*, (SELECT true FROM sent_references WHERE approval_id = a.id) AS send_reference
  FROM approvals a ORDER BY id`;
const EVENTS = 'SELECT type, subject FROM event_outbox UNION ALL SELECT kind, subject FROM event_checks ORDER BY 1, 2';

describe.skipIf(!postgresBinaries())('migration 0044, on a database that is closed for a move', () => {
  let postgres: TestPostgres;
  /** Has one connection, so that it keeps its prepared statement. */
  let store: PostgresStore;
  let before: { requests: object[]; events: object[] };

  beforeAll(async () => {
    postgres = await TestPostgres.start();
    store = new PostgresStore(postgres.config, pino({ level: 'silent' }), { connections: 1, guard: async () => {} });
    await store.whenReady();
    await store.unguarded((queries, exec) => migrateTo(queries, exec, 42));
    await store.query("INSERT INTO accounts VALUES ($1, 'default', '01', 1, '', '')", [account]);
    for (const [n, [stored, recipient, kind, , , isSent]] of REQUESTS.entries()) {
      await store.query(INSERT, [idOf(n), stored, recipient]);
      if (isSent) await store.query('INSERT INTO sent_references VALUES ($1)', [idOf(n)]);
      if (kind === 'call') await store.query("INSERT INTO approval_calls VALUES ($1, $2, '0x')", [idOf(n), token]);
    }
    before = { requests: await store.query(READ, [], 'read'), events: await store.query(EVENTS) };
    await store.query('UPDATE database_identity SET closed = true');
    await store.unguarded((queries, exec) => migrateTo(queries, exec, 44));
    await store.query('UPDATE database_identity SET closed = false');
  }, 120_000);
  afterAll(async () => {
    await store?.close();
    await postgres?.stop();
  });

  test('gives each request its kind, and writes no event', async () => {
    const rows = await store.query('SELECT kind, token, recipient, send_reference FROM approval_requests ORDER BY id');
    expect(rows.map(Object.values)).toEqual(REQUESTS.map((request) => request.slice(2)));
    expect(await store.query('SELECT rejection_key FROM approval_calls')).toEqual([{ rejection_key: payee }]);
    expect(await store.query(EVENTS)).toEqual(before.events);
  });

  test("answers a fenced gateway's prepared statement as before, and refuses its insert as read-only", async () => {
    expect(await store.query(READ, [], 'read')).toEqual(before.requests);
    await expect(store.query(INSERT, [idOf(99), token, payee])).rejects.toMatchObject({ cause: { code: '25006' } });
  });

  test('writes events again afterwards, and names those of a call', async () => {
    await store.query("UPDATE approval_requests SET closed = 'rejected' WHERE kind IN ('mint', 'call')");
    expect(await store.query("SELECT type, subject FROM event_outbox WHERE type LIKE '%.rejected' ORDER BY 1")).toEqual(
      [
        { type: 'approval.rejected', subject: idOf(3) },
        { type: 'call.rejected', subject: idOf(6) },
      ],
    );
  });

  test('leaves no function that needs the views', async () => {
    const sql = "SELECT proname FROM pg_proc WHERE prosrc ~ '[[:<:]](approvals|sent_references)[[:>:]]'";
    expect(await store.query(sql)).toEqual([]);
  });
});
