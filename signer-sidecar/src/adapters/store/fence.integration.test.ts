import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PGlite } from '@electric-sql/pglite';
import { until } from '@quorum-operator/common/test/until.ts';
import pg from 'pg';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { hasPgBouncer, startPgBouncer } from '../../../test/store/pgbouncer-fixture.ts';
import { type PasswordLogin, postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { EmbeddedStore } from './embedded.ts';
import { OutdatedGatewayError, writerName } from './fence.ts';
import { NEWEST_MIGRATION } from './migrate.ts';
import { PostgresStore } from './postgres.ts';
import { type PostgresConfig, PostgresLogin } from './postgres-login.ts';

const log = pino({ level: 'silent' });
const WRITE = 'DELETE FROM nonces';
const REFUSED = { code: '25006', constraint: 'min_writer' };

describe.skipIf(postgresBinaries() === undefined)('the fence (Postgres)', () => {
  let server: TestPostgres;
  let login: PasswordLogin;

  beforeAll(async () => {
    server = await TestPostgres.start();
    login = await server.passwordLogin();
  });
  afterAll(() => server?.stop());

  async function migrated(config: PostgresConfig): Promise<PostgresStore> {
    const store = new PostgresStore(config, log, { checkMs: 100 });
    onTestFinished(() => store.close());
    await store.whenReady();
    return store;
  }

  async function connect(config: PostgresConfig, application_name: string): Promise<pg.Client> {
    const client = new pg.Client({ ...new PostgresLogin(config).options(), application_name });
    await client.connect();
    onTestFinished(() => client.end());
    return client;
  }

  async function expectOnlyOutdatedGatewaysRefused(config: PostgresConfig): Promise<void> {
    const store = await migrated(config);
    const outdated = ['quorum-operator-signer', writerName(2), writerName(NEWEST_MIGRATION - 1)];
    for (const name of [...outdated, writerName(NEWEST_MIGRATION + 1), 'psql', '']) {
      const client = await connect(config, name);
      if (outdated.includes(name)) await expect(client.query(WRITE), name).rejects.toMatchObject(REFUSED);
      else await client.query(WRITE);
      expect((await client.query('SELECT min_writer FROM database_identity')).rows).toEqual([
        { min_writer: NEWEST_MIGRATION },
      ]);
      // Behind a pooler, this takes over the server connection of the other client.
      await store.query(WRITE);
    }
  }

  test('refuses the writes of outdated gateways, and of no other client', () =>
    expectOnlyOutdatedGatewaysRefused(login.config));

  test
    .skipIf(!hasPgBouncer())
    .each([
      { pool_mode: 'session' },
      { pool_mode: 'transaction', default_pool_size: 2 },
      { pool_mode: 'transaction', application_name_add_host: 1 },
    ] as Record<string, string | number>[])('does the same through PgBouncer with %j', async (settings) => {
    const bouncer = await startPgBouncer(server, login, settings);
    onTestFinished(bouncer.stop);
    await expectOnlyOutdatedGatewaysRefused(bouncer.config);
  });

  test('covers every table', async () => {
    const store = await migrated(login.config);
    const tables = await store.query<{ name: string }>(
      "SELECT relname AS name FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p')",
    );
    expect(tables).toEqual(expect.arrayContaining([{ name: 'audit' }, { name: 'ledger_lease' }]));
    const outdated = await connect(login.config, writerName(2));
    for (const { name } of tables)
      await expect(outdated.query(`DELETE FROM ${name}`), name).rejects.toMatchObject(REFUSED);
  });

  test('leaves an outdated gateway its connection and its reads', async () => {
    const store = await migrated(login.config);
    const session = () => store.query('SELECT pg_backend_pid()');
    const before = await session();
    const write = store.transaction(async ({ query }) => {
      await query('UPDATE database_identity SET min_writer = min_writer + 1');
      await query(WRITE);
    });
    await expect(write).rejects.toThrow(OutdatedGatewayError);
    expect([store.ready(), await session()]).toEqual([true, before]);
  });

  test('a migration may take longer than any other statement', async () => {
    await server.sql('CREATE DATABASE large');
    await server.sql(
      `CREATE FUNCTION slow() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
         PERFORM pg_sleep(3) FROM pg_event_trigger_ddl_commands() WHERE object_identity = 'public.approvals'; END $$;
       CREATE EVENT TRIGGER slow ON ddl_command_end WHEN TAG IN ('CREATE VIEW') EXECUTE FUNCTION slow()`,
      'large',
    );
    const store = new PostgresStore({ ...server.config, database: 'large' }, log, { queryTimeoutMs: 2_000 });
    onTestFinished(() => store.close());
    await store.whenReady();
    expect(await store.query('SHOW statement_timeout')).toEqual([{ statement_timeout: '1500ms' }]);
  });

  test('a migration waits for a running write, and refuses the next one', async () => {
    await server.sql('CREATE DATABASE upgraded');
    const config = { ...server.config, database: 'upgraded' };
    const store = await migrated(config);
    await store.query('UPDATE database_identity SET min_writer = 0');
    await server.sql(
      `DROP FUNCTION refuse_if_outdated CASCADE; ALTER TABLE database_identity DROP min_writer;
       ALTER TABLE gateways ADD controls_seen_at date, ADD migration integer, ADD migration_seen_at date;
       DELETE FROM schema_migrations WHERE version = 43`,
      'upgraded',
    );
    const outdated = await connect(config, writerName(2));
    await outdated.query("BEGIN; INSERT INTO organizations VALUES ('alpha', 1)");
    const upgrade = migrated(config);
    await until(async () => (await store.query('SELECT FROM pg_locks WHERE NOT granted')).length > 0);
    await outdated.query('COMMIT');
    expect(await (await upgrade).query('SELECT FROM organizations')).toHaveLength(1);
    await expect(outdated.query('DELETE FROM organizations')).rejects.toMatchObject(REFUSED);
  });
});

test('an embedded database refuses an outdated gateway, also one that gives no name', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorum-fence-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const store = new EmbeddedStore(directory, log);
  await store.whenReady();
  await store.query(WRITE);
  await store.query(`SET application_name = '${writerName(NEWEST_MIGRATION - 1)}'`);
  await expect(store.query(WRITE)).rejects.toThrow(OutdatedGatewayError);
  await expect(store.transaction(({ query }) => query(WRITE))).rejects.toThrow(OutdatedGatewayError);
  await store.close();

  const unnamed = await PGlite.create(directory);
  await expect(unnamed.query(WRITE)).rejects.toMatchObject(REFUSED);
  await unnamed.close();
}, 120_000);
