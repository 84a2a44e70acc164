/** Tests the store on a real Postgres set up like a managed one: a password, no superuser, and PgBouncer in front. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { hasPgBouncer, startPgBouncer, type TestPgBouncer } from '../../../test/store/pgbouncer-fixture.ts';
import { type PasswordLogin, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { dumpStore } from '../../features/backup/store-dump.ts';
import { runLoadDatabase } from '../../programs/load-database.ts';
import { probeDatabase } from '../../server/evidence/database.ts';
import { type PostgresOptions, PostgresStore } from './postgres.ts';
import type { PostgresConfig } from './postgres-login.ts';
import type { Queries } from './store.ts';

let server: TestPostgres;
let login: PasswordLogin;
const logged: string[] = [];

beforeAll(async () => {
  server = await TestPostgres.start();
  login = await server.passwordLogin();
});
afterAll(() => server?.stop());

function open(config: PostgresConfig, options: PostgresOptions = {}): PostgresStore {
  const log = pino({ level: 'trace' }, { write: (line: string) => logged.push(line) });
  const store = new PostgresStore(config, log, { checkMs: 100, ...options });
  onTestFinished(() => store.close());
  return store;
}

async function ready(config: PostgresConfig, options?: PostgresOptions): Promise<PostgresStore> {
  const store = open(config, options);
  await store.whenReady();
  return store;
}

/** Makes the pool open several connections. */
const burst = (store: Queries) => Promise.all([1, 2, 3, 4].map(() => store.query('SELECT pg_sleep(0.02)')));

describe('a password', () => {
  const inSecret = (text: string) => writeFileSync(login.config.passwordFile, text);
  const onServer = (password: string) => server.sql(`ALTER ROLE "${login.config.user}" PASSWORD $$${password}$$`);
  const fromSessions = `FROM pg_stat_activity WHERE datname = 'managed'`;
  async function reconnect(store: PostgresStore): Promise<void> {
    await server.sql(`SELECT pg_terminate_backend(pid, 30000) ${fromSessions}`);
    await until(() => burst(store).then(store.ready.bind(store), () => false));
  }
  afterEach(async () => {
    inSecret(login.password);
    await onServer(login.password);
    expect(logged.join()).not.toMatch(/rotated-|rd#@/);
  });

  test.each([
    ['without extra characters', '', ''],
    ['with a newline', '', '\n'],
    ['with a byte order mark and CRLF', '\uFEFF', '\r\n'],
  ])('logs in %s', async (_, before, after) => {
    inSecret(`${before}${login.password}${after}`);
    const store = await ready(login.config);
    expect(await store.query('SELECT current_user AS name')).toEqual([{ name: 'signer.app@example.iam' }]);
  });

  test.each([
    ['missing', () => rmSync(login.config.passwordFile), /ENOENT.*passwordSecretRef/],
    ['empty', () => inSecret('\n'), /empty.*passwordSecretRef/],
    ['wrong', () => inSecret('rotated-wrong'), /28P01/],
  ])('reports a password that is %s, and connects once it is corrected', async (_, spoil, message) => {
    spoil();
    const store = open(login.config);
    await until(() => store.lastError() !== undefined);
    expect(store.lastError()).toMatch(message);
    inSecret(login.password);
    await store.whenReady();
  });

  test('uses a password that changes in the Secret first once the server accepts it, and the previous one until then', async () => {
    const store = await ready(login.config);
    inSecret('rotated-1');
    await reconnect(store);
    await onServer('rotated-1');
    await reconnect(store);
    expect(store.lastError()).toBeUndefined();
  });

  test('fails no query on open connections when the password changes on the server first', async () => {
    const store = await ready(login.config);
    await onServer('rotated-2');
    await burst(store);
    expect(logged.join()).toMatch(/"reason":"28P01[^}]*connections/);
    inSecret('rotated-2');
    await reconnect(store);
  });
});

describe.skipIf(!hasPgBouncer()).each(['session', 'transaction'])('through PgBouncer in %s mode', (mode) => {
  let bouncer: TestPgBouncer;
  beforeAll(async () => {
    await server.sql('DROP DATABASE managed WITH (FORCE)');
    await server.sql(`CREATE DATABASE managed OWNER "${login.config.user}"`);
    bouncer = await startPgBouncer(server, login, { pool_mode: mode });
  });
  afterAll(() => bouncer?.stop());

  test('two stores migrate at once, and no named statement fails', async () => {
    const stores = await Promise.all([ready(bouncer.config), ready(bouncer.config)]);
    const add = (on: Queries, n: number) => on.query<{ sum: number }>('SELECT $1::int + 1 AS sum', [n], 'sum');
    const sums = Array.from({ length: 120 }, async (_, n) => {
      const store = stores[n % 2]!;
      if (n % 3 === 0) return add(store, n);
      return store.transaction((queries) => add(n % 3 === 1 ? queries : queries.apart, n));
    });
    expect(await Promise.all(sums)).toEqual(sums.map((_, n) => [{ sum: n + 1 }]));
  });

  test('timeouts apply to transactions and single statements without leaking into server sessions', async () => {
    const store = await ready(bouncer.config);
    const settings = `SELECT current_setting('statement_timeout') AS statement, current_setting('jit') AS jit,
      current_setting('idle_in_transaction_session_timeout') AS idle`;
    const inForce = [{ statement: '15s', jit: 'off', idle: '15s' }];
    expect(await store.query(settings)).toEqual(inForce);
    expect(await store.transaction(({ query }) => query(settings))).toEqual(inForce);
    expect(await store.transaction(({ apart }) => apart.query(settings))).toEqual(inForce);
    expect(
      await store.query(`COMMIT; DO $$ BEGIN ASSERT current_setting('statement_timeout') = '0'; END $$`),
    ).toBeUndefined();
  });

  test('the server cancels a statement that takes too long', async () => {
    const store = await ready(bouncer.config, { queryTimeoutMs: 2_000 });
    await expect(store.query('SELECT pg_sleep($1)', [60])).rejects.toMatchObject({ code: '57014' });
    expect(await store.query('SELECT 1 AS one')).toEqual([{ one: 1 }]);
  });

  test('a single statement is committed, and a failed one leaves its connection usable', async () => {
    const store = await ready(bouncer.config, { connections: 1 });
    const insert = () => store.query('INSERT INTO gateways (name, server) VALUES ($1, $1)', ['one']);
    await insert();
    await expect(insert()).rejects.toMatchObject({ code: '23505' });
    expect(await (await ready(login.config)).query('SELECT name FROM gateways')).toEqual([{ name: 'one' }]);
    expect(await store.query('SELECT 1 AS one')).toEqual([{ one: 1 }]);
  });

  test('builds an index concurrently, and dumps and loads a backup', async () => {
    const store = await ready(bouncer.config);
    const address = `0x${'11'.repeat(20)}`;
    await store.query(`INSERT INTO accounts VALUES ('${address}', 'default', 'key', 1, '', '');
      INSERT INTO transactions (id, address, nonce, status, purpose, request_hash, raw, hash, issuer, subject, node)
      VALUES (gen_random_uuid(), '${address}', 0, 'sent', 'request', '', '', '', '', '', '');
      DROP INDEX transactions_ended`);
    await ready(bouncer.config);
    expect(await store.query("SELECT 1 FROM pg_indexes WHERE indexname = 'transactions_ended'")).toHaveLength(1);
    const dump: string[] = [];
    await dumpStore(store, (lines) => dump.push(lines));
    expect(JSON.parse(dump.at(-1)!).end).toMatchObject({ accounts: 1, transactions: 1 });
    expect(dump.join()).not.toContain('gateways');

    await store.query('DROP OWNED BY CURRENT_USER');
    const [file, config] = [join(server.directory, 'dump'), join(server.directory, 'load.json')];
    writeFileSync(file, dump.join(''));
    writeFileSync(config, JSON.stringify({ dump: file, database: bouncer.config }));
    expect(await runLoadDatabase(config)).toMatchObject({ accounts: 1, transactions: 1 });
  });
});

test.skipIf(!hasPgBouncer()).each([
  [{ client_tls_sslmode: 'require' }, 'refused', 'asksPassword'],
  [{ client_tls_sslmode: 'allow' }, 'asksPassword', 'asksPassword'],
  [{ client_tls_sslmode: 'verify-full', auth_type: 'cert' }, 'refused', 'refused'],
])(
  "the checklist's probe classifies PgBouncer's responses with %o",
  async (settings, plaintext, withoutCertificate) => {
    const bouncer = await startPgBouncer(server, login, settings);
    onTestFinished(bouncer.stop);
    expect(await probeDatabase({ ...bouncer.config, name: 'managed' })).toMatchObject({
      plaintext: { outcome: plaintext },
      withoutCertificate: { outcome: withoutCertificate },
    });
  },
);
