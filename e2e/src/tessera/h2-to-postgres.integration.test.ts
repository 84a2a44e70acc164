/** Tests the scripts of docs/import-tessera.md. Tables have Tessera's columns, and rows are random bytes. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { postgresBinaries, TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';

type Row = Readonly<Record<string, Buffer | string | number | null>>;
type Tables = Readonly<Record<string, readonly Row[]>>;

const h2Jar = process.env.H2_JAR;
const scripts = join(import.meta.dirname, '../../../examples/tessera-h2-to-postgres');
const NOW = 1_700_000_000_000;
const everyByte = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
const payloads = [everyByte, Buffer.from('"\\.\r\n,'), randomBytes(700_000)];

const current = {
  encrypted_transaction: payloads.map((encoded_payload, index) => ({
    hash: randomBytes(64),
    encoded_payload,
    payload_codec: index === 0 ? null : 'CBOR',
    timestamp: index === 0 ? null : NOW + index,
  })),
  encrypted_raw_transaction: payloads.map((encrypted_payload) => ({
    hash: randomBytes(64),
    encrypted_payload,
    encrypted_key: randomBytes(48),
    nonce: randomBytes(24),
    sender: randomBytes(32),
    timestamp: NOW,
  })),
  privacy_group: [randomBytes(32), null].map((lookup_id) => ({
    id: randomBytes(32),
    lookup_id,
    data: everyByte,
    timestamp: NOW,
  })),
} satisfies Tables;

describe.skipIf(h2Jar === undefined || postgresBinaries() === undefined)('H2 to Postgres (H2_JAR, Postgres)', () => {
  let postgres: TestPostgres;
  let folder: string;

  const run = (program: string, args: string[], env: NodeJS.ProcessEnv = {}): string =>
    execFileSync(program, args, {
      cwd: folder,
      env: { ...process.env, ...env },
      stdio: 'pipe',
      maxBuffer: 2 ** 26,
    }).toString();
  const h2 = (options: string, script: string): string =>
    run('java', [
      '-cp',
      h2Jar!,
      'org.h2.tools.RunScript',
      '-url',
      `jdbc:h2:./db;${options}`,
      '-user',
      'sa',
      '-script',
      script,
    ]);

  function psql(...args: string[]): string {
    const { host, port, database, user, caFile, certFile, keyFile } = postgres.config;
    const tls = { PGSSLMODE: 'verify-full', PGSSLROOTCERT: caFile, PGSSLCERT: certFile, PGSSLKEY: keyFile };
    return run(
      join(postgresBinaries()!, 'psql'),
      ['-XAt', `postgresql://${user}@${host}:${port}/${database}`, ...args],
      tls,
    );
  }

  function exportFromH2(tables: Tables): void {
    const types: Record<string, string> = { timestamp: 'BIGINT', payload_codec: 'VARCHAR(50)' };
    const literal = (value: Row[string]): string =>
      Buffer.isBuffer(value) ? `X'${value.toString('hex')}'` : typeof value === 'string' ? `'${value}'` : `${value}`;
    const statements = Object.entries(tables).flatMap(([table, rows]) => [
      `CREATE TABLE ${table} (${Object.keys(rows[0]!).map((column) => `${column} ${types[column] ?? 'LONGVARBINARY'}`)});`,
      ...rows.map((row) => `INSERT INTO ${table} VALUES (${Object.values(row).map(literal)});`),
    ]);
    writeFileSync(join(folder, 'fill.sql'), statements.join('\n'));
    h2('MODE=Oracle', 'fill.sql');
    h2('IFEXISTS=TRUE', join(scripts, 'export.sql'));
  }

  const importIntoPostgres = (): string => psql('-f', join(scripts, 'import.sql'));

  function expectInPostgres(tables: Tables): void {
    const asJson = (value: Row[string]) => (Buffer.isBuffer(value) ? `\\x${value.toString('hex')}` : value);
    for (const [table, rows] of Object.entries(tables)) {
      const found = JSON.parse(psql('-c', `SELECT coalesce(json_agg(t), '[]') FROM ${table} t`));
      const expected = rows.map((row) =>
        Object.fromEntries(Object.entries(row).map(([name, value]) => [name, asJson(value)])),
      );
      expect(new Set(found), table).toEqual(new Set(expected));
    }
  }

  beforeAll(async () => {
    postgres = await TestPostgres.start();
  }, 120_000);
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'h2-to-postgres-'));
    psql('-c', `DROP TABLE IF EXISTS ${Object.keys(current)}`);
  });
  afterEach(() => rmSync(folder, { recursive: true }));
  afterAll(() => postgres?.stop());

  test('copies every byte and every NULL', () => {
    exportFromH2(current);
    expect(importIntoPostgres()).toMatch(/COPY 3\nCOPY 3\nCOPY 2\n/);
    expectInPostgres(current);
  }, 120_000);

  test('adds the codec column and the privacy group table to an older database', () => {
    const { encrypted_raw_transaction } = current;
    const old = current.encrypted_transaction.map(({ payload_codec: _, ...row }) => row);
    exportFromH2({ encrypted_transaction: old, encrypted_raw_transaction });
    importIntoPostgres();
    const encrypted_transaction = old.map((row) => ({ ...row, payload_codec: null }));
    expectInPostgres({ encrypted_transaction, encrypted_raw_transaction, privacy_group: [] });
  }, 120_000);

  test('imports nothing from a damaged file', () => {
    exportFromH2(current);
    writeFileSync(join(folder, 'privacy_group.csv'), 'header\n"\\x0');
    expect(importIntoPostgres).toThrow(/unterminated CSV/);
    expect(psql('-c', "SELECT to_regclass('encrypted_transaction') IS NULL")).toBe('t\n');
  }, 120_000);
});
