import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { DatabaseConfig, SignerConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { DATABASE_FILE, type ExpectedDatabase } from '@quorum-operator/common/contracts/signer-database.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { migrateTo } from '../../adapters/store/migrate.ts';
import { PostgresStore } from '../../adapters/store/postgres.ts';
import { type Queries, StoreUnavailableError } from '../../adapters/store/store.ts';
import { dumpStore, loadStore } from '../backup/store-dump.ts';
import { IDENTITY_TABLE, recordTables } from './rows.ts';
import { SignerDatabase } from './signer-database.ts';

const log = pino({ level: 'silent' });
const ACCOUNT = `0x${'a'.repeat(40)}`;
const register = (queries: Queries) =>
  queries.query("INSERT INTO accounts VALUES ($1, 'default', '01', 1, 'g', 'c')", [ACCOUNT]);

/** A gateway's database and its mounted ConfigMap, which is missing if `expected` is undefined. */
function open(config: DatabaseConfig, expected?: Partial<ExpectedDatabase>, checkMs = 20) {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-database-'));
  const policiesFile = join(folder, 'policies.json');
  const mount = (file: Partial<ExpectedDatabase>): void => {
    writeFileSync(join(folder, 'new'), JSON.stringify({ create: false, closed: false, ...file }));
    renameSync(join(folder, 'new'), join(folder, DATABASE_FILE));
    writeFileSync(policiesFile, '{}');
  };
  if (expected !== undefined) mount(expected);
  const signer = { database: config, policiesFile, accounts: [{ address: ACCOUNT }] } as SignerConfig;
  const database = new SignerDatabase(signer, log, checkMs);
  const stack = new AsyncDisposableStack();
  stack.defer(() => rmSync(folder, { recursive: true }));
  stack.defer(() => database.store.close());
  const stop = () => stack.disposeAsync();
  onTestFinished(stop);
  const reaches = async (state: string): Promise<string> => {
    await until(() => database.identity()?.state === state, `state ${state}`);
    return (database.identity() as { id: string }).id;
  };
  return { database, store: database.store, mount, reaches, stop, policiesFile };
}

async function dumpOf({ forBackup }: SignerDatabase): Promise<string[]> {
  const pieces: string[] = [];
  await dumpStore(forBackup, (lines) => pieces.push(lines));
  return pieces.join('').trimEnd().split('\n');
}

describe.skipIf(postgresBinaries() === undefined)("a signer's database (Postgres)", () => {
  let postgres: TestPostgres;
  let databases = 0;

  beforeAll(async () => {
    postgres = await TestPostgres.start();
  });
  afterAll(() => postgres.stop());

  async function newDatabase() {
    const database = `signer${++databases}`;
    await postgres.sql(`CREATE DATABASE ${database}`);
    return { ...postgres.config, database };
  }

  async function inUse() {
    const config = await newDatabase();
    const gateway = open(config, { create: true });
    const id = await gateway.reaches('serving');
    gateway.mount({ id });
    await register(gateway.store);
    return { ...gateway, config, id };
  }

  test('creates no schema until the ConfigMap allows it, and two gateways then share one id', async () => {
    const config = await newDatabase();
    const gateways = [open(config), open(config, {})];
    for (const { reaches, store } of gateways) {
      await reaches('empty');
      await expect(store.query('CREATE TABLE t ()')).rejects.toThrow(StoreUnavailableError);
    }
    expect(await postgres.sql("SELECT FROM pg_tables WHERE schemaname = 'public'", config.database)).toEqual([]);
    for (const { mount } of gateways) mount({ create: true });
    expect(await gateways[0]!.reaches('serving')).toBe(await gateways[1]!.reaches('serving'));
  });

  test.each(['empty', 'used'])(
    'leaves a database that is %s alone while the ConfigMap lacks database.json',
    async (kind) => {
      const config = kind === 'empty' ? await newDatabase() : (await inUse()).config;
      const { database, store, policiesFile } = open(config);
      writeFileSync(policiesFile, '{}');
      await expect.poll(() => store.lastError()).toContain('database.json in ConfigMap <signer>-policies is missing');
      expect(database.identity()).toBeUndefined();
      const tables = await postgres.sql("SELECT FROM pg_tables WHERE tablename = 'accounts'", config.database);
      expect(tables).toHaveLength(kind === 'empty' ? 0 : 1);
    },
  );

  test('adopts a schema without an identity only while no id is expected', async () => {
    const config = await newDatabase();
    const unmigrated = new PostgresStore(config, log, { guard: async () => {} });
    await unmigrated.whenReady();
    await unmigrated.unguarded((queries, exec) => migrateTo(queries, exec, 28));
    await register(unmigrated);
    await unmigrated.close();
    const { database, reaches, mount } = open(config, { id: 'another' });
    expect(await reaches('foreign')).toBeUndefined();
    await expect(dumpOf(database)).rejects.toThrow(StoreUnavailableError);
    expect(await postgres.sql('SELECT FROM schema_migrations WHERE version = 29', config.database)).toEqual([]);
    mount({});
    await database.store.whenReady();
    expect(await database.store.query('SELECT address FROM accounts')).toEqual([{ address: ACCOUNT }]);
  });

  test.each([
    { canServe: true, others: false, demand: undefined, migrates: true },
    { canServe: true, others: true, demand: 'client', migrates: true },
    { canServe: false, others: false, demand: 'cluster', migrates: true },
    { canServe: true, others: true, demand: undefined, migrates: false },
    { canServe: true, others: true, demand: 'cluster', migrates: false },
    { canServe: false, others: true, demand: 'client', migrates: false },
    { canServe: false, others: false, demand: 'client', migrates: false },
  ] as const)('decides whether to migrate: %j', async ({ canServe, others, demand, migrates }) => {
    const { config, id, stop } = await inUse();
    await stop();
    await postgres.sql('UPDATE database_identity SET min_writer = min_writer - 1', config.database);
    if (others) await postgres.sql("INSERT INTO gateways (name, server) VALUES ('other', '')", config.database);
    const { database, store } = open(config, { id });
    database.canServe = async () => canServe;
    if (demand) database.demand(demand);
    await until(() => store.ready() || store.lastError()?.includes('will be migrated') === true);
    expect(store.ready()).toBe(migrates);
  });

  test('does not initialize its database again when it is emptied, unless it is abandoned', async () => {
    const config = await newDatabase();
    const { reaches, mount } = open(config, { create: true });
    const id = await reaches('serving');
    await postgres.sql('DROP SCHEMA public CASCADE; CREATE SCHEMA public', config.database);
    await reaches('empty');
    mount({ id: 'abandoned' });
    const other = open(config, { create: true });
    expect(await other.reaches('serving')).not.toBe(id);
    await reaches('foreign');
    mount({ create: true });
    await reaches('serving');
  });

  test('refuses a new connection that leads to another database, before the next check', async () => {
    const { config, id, stop } = await inUse();
    const other = await inUse();
    await Promise.all([stop(), other.stop()]);
    const { store } = open(config, { id }, 1e6);
    await store.whenReady();
    await postgres.sql(`DROP DATABASE ${config.database} WITH (FORCE)`);
    await postgres.sql(`ALTER DATABASE ${other.config.database} RENAME TO ${config.database}`);
    for (let attempt = 0; attempt < 3; attempt += 1)
      await expect(store.query('DELETE FROM accounts')).rejects.toThrow(StoreUnavailableError);
    expect(await postgres.sql('SELECT address FROM accounts', config.database)).toHaveLength(1);
  });

  test("closes after another gateway's running signature, refuses its next write, and reopens", async () => {
    const { config, id, database, store, mount, reaches } = await inUse();
    await store.query('INSERT INTO nonces VALUES ($1, 0)', [ACCOUNT]);
    const lagging = open(config, { id });
    await lagging.reaches('serving');
    // This store checks no identity, so only the trigger can refuse it.
    const unaware = new PostgresStore(config, log);
    onTestFinished(() => unaware.close());
    await unaware.whenReady();
    await unaware.transaction(async (queries) => {
      await queries.query('SELECT FROM nonces FOR UPDATE');
      mount({ id, closed: true });
      await until(async () => (await unaware.query('SELECT FROM pg_locks WHERE NOT granted')).length > 0);
      await queries.apart.query("INSERT INTO organizations VALUES ('alpha', 1)");
      await queries.query('UPDATE nonces SET next = 7');
    });
    await reaches('closed');
    await lagging.reaches('closed');
    await expect(unaware.query('UPDATE nonces SET next = 8')).rejects.toThrow(StoreUnavailableError);
    await expect(lagging.store.query('SELECT 1')).rejects.toThrow(StoreUnavailableError);
    const dump = await dumpOf(database);
    expect(dump).toContainEqual(expect.stringContaining(`{"t":"nonces","r":{"address":"${ACCOUNT}","next":7,`));
    expect(dump).toContainEqual(expect.stringMatching(/database_identity.*"closed":true/));
    expect([...(await recordTables(unaware)), IDENTITY_TABLE].sort()).toEqual(
      JSON.parse(dump[0]!).header.tables.sort(),
    );

    mount({ id });
    await lagging.reaches('serving');
    await lagging.store.query('UPDATE nonces SET next = 8');
  });

  test.each(['postgres', 'embedded'])('refuses bad dumps, and then loads one with a new id (%s)', async (kind) => {
    const source = await inUse();
    const { id } = source;
    const ofOpen = await dumpOf(source.database);
    source.mount({ id, closed: true });
    await source.reaches('closed');
    const dump = await dumpOf(source.database);
    const config = kind === 'postgres' ? await newDatabase() : ({ kind: 'embedded', directory: 'memory://' } as const);
    const { database, reaches } = open(config, { id, closed: true });
    await reaches('empty');
    const load = (lines: string[], closed?: string) => loadStore(database, Readable.from(lines), closed);
    const edited = (from: string, to: string, lines = dump) => lines.map((line) => line.replace(from, to));
    const withSql = { header: { format: 1, kind: 'tables', tables: [], before: ['CREATE TABLE t ()'] } };
    for (const [reason, lines, closed] of [
      ['not_closed', ofOpen, id],
      ['not_closed', dump, 'another'],
      ['other_signer', edited(ACCOUNT, `0x${'b'.repeat(40)}`, edited(id, 'another'))],
      ['invalid_dump', dump.slice(0, -1)],
      ['invalid_dump', []],
      ['invalid_dump', edited(ACCOUNT, 'no address')],
      ['invalid_dump', edited('"accounts"', '"gateways"')],
      ['invalid_dump', [JSON.stringify(withSql), '{"end":{}}']],
    ] as [string, string[], string?][])
      await expect(load(lines, closed)).rejects.toMatchObject({ reason });

    const ofOlderGateway = edited('"tables":[', '"tables":["amount_totals",').toSpliced(
      1,
      0,
      '{"t":"amount_totals","r":{}}',
    );
    const outcomes = await Promise.allSettled([load(ofOlderGateway, id), load(ofOlderGateway, id)]);
    expect(outcomes.sort((a, b) => a.status.localeCompare(b.status))).toMatchObject([
      { value: { accounts: 1 } },
      { reason: { reason: 'not_empty' } },
    ]);
    const newId = await reaches('serving');
    expect(newId).not.toBe(id);
    expect(database.identity()).toEqual({ state: 'serving', id: newId, replaces: id });
    // Nothing compares this database with a chain.
    await expect(database.store.query('SELECT 1')).rejects.toThrow(StoreUnavailableError);
    expect(await database.beforeComparison.query('SELECT address FROM accounts')).toEqual([{ address: ACCOUNT }]);
  });
});
