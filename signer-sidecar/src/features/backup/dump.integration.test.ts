import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import pg from 'pg';
import { afterAll, describe, expect, it } from 'vitest';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { migrate, migrateTo } from '../../adapters/store/migrate.ts';
import { openPglite } from '../../adapters/store/pglite.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { BEGIN_DUMP, dumpDatabase } from './dump.ts';
import { loadDatabase, NotEmptyError } from './load.ts';

const SIGNER_ROWS = `
  INSERT INTO accounts (address, name, key_id, chain_id, genesis_sha256, config_hash)
    VALUES ('0x${'a'.repeat(40)}', 'default', '01', 1337, 'g', 'c');
  INSERT INTO nonces VALUES ('0x${'a'.repeat(40)}', 9007199254740993);
  INSERT INTO policy_spending VALUES ('0x${'a'.repeat(40)}', 'p', '2026-01-01', '', 123456789012345678901234567890);
  INSERT INTO audit (writer, sequence, previous, hash, entry, format) VALUES ('n', 1, 'p', 'h', E'{"a":"\\u00e4 \\\\n \\" "}', 2);
  INSERT INTO audit_heads VALUES ('n', 1, 'h');`;

const FOREIGN = `
  CREATE TABLE parent (id bigserial PRIMARY KEY, "Name" varchar(20) NOT NULL DEFAULT 'x', payload bytea, at timestamptz);
  CREATE TABLE child (id uuid PRIMARY KEY, parent_id bigint NOT NULL REFERENCES parent (id), n numeric(40,2));
  CREATE INDEX child_n ON child (n);
  INSERT INTO parent (payload, at) SELECT decode(md5(i::text), 'hex'), '2026-01-01T00:00:00.123456Z' FROM generate_series(1, 1234) i;
  UPDATE parent SET payload = decode(repeat(md5(id::text), 3000), 'hex') WHERE id % 100 = 7;
  INSERT INTO child VALUES ('00000000-0000-0000-0000-000000000001', 7, 12345678901234567890.12);`;

async function text(queries: Queries, kind: 'signer' | 'tables'): Promise<string[]> {
  let lines = '';
  await dumpDatabase(queries, kind, (more) => {
    lines += more;
  });
  return lines.trimEnd().split('\n');
}

async function* stream(lines: readonly string[]): AsyncGenerator<string> {
  yield* lines;
}

async function inEmbedded<T>(
  work: (queries: Queries, exec: (sql: string) => Promise<unknown>) => Promise<T>,
): Promise<T> {
  const database = await openPglite('memory://');
  try {
    return await database.transaction((tx) =>
      work(
        { query: async <Row>(sql: string, values: unknown[] = []) => (await tx.query<Row>(sql, values)).rows },
        (sql) => tx.exec(sql),
      ),
    );
  } finally {
    await database.close();
  }
}

const load = (lines: readonly string[]) =>
  inEmbedded(async (queries, exec) => {
    const { rows } = await loadDatabase(queries, stream(lines), { exec });
    const [first] = lines;
    return { rows, again: await text(queries, JSON.parse(first!).header.kind) };
  });

const signerLines = () =>
  inEmbedded(async (queries, exec) => {
    await migrate(queries, exec);
    await exec(SIGNER_ROWS);
    return text(queries, 'signer');
  });

describe('a dump of the signer database', () => {
  it('round-trips large numbers exactly and omits the ledger tables', async () => {
    const lines = await signerLines();
    const { rows, again } = await load(lines);
    expect(again.filter((line) => !lines.includes(line))).toEqual([expect.stringMatching(/^{"t":"database_identity"/)]);
    expect(again).toHaveLength(lines.length);
    expect(rows).toMatchObject({ accounts: 1, nonces: 1, audit: 1, audit_heads: 1 });
    expect(lines.join()).toContain('9007199254740993');
    expect(lines.join()).toContain('123456789012345678901234567890');
    expect(Object.keys(rows).filter((table) => table.startsWith('ledger'))).toEqual([]);
  });

  it('keeps a freeze and a lineage, and expires a pending approval request, which may have been paid since', async () => {
    const lines = await inEmbedded(async (queries, exec) => {
      await migrate(queries, exec);
      await exec(`${SIGNER_ROWS}
        UPDATE accounts SET lineage = '{old,new}';
        INSERT INTO freezes (address, issuer, subject) VALUES ('0x${'a'.repeat(40)}', 'i', 'adele');
        INSERT INTO approval_requests (id, address, kind, recipient, amount, issuer, subject, roles, policy, required_count,
            required_roles, expires_at)
          VALUES (gen_random_uuid(), '0x${'a'.repeat(40)}', 'transfer', 'r', 1, 'i', 'alice', '{payer}', 'p', 1, '{a}', '2999-01-01');`);
      return text(queries, 'signer');
    });
    const { rows, again } = await load(lines);
    expect(rows).toMatchObject({ freezes: 1, approval_requests: 1 });
    const approval = JSON.parse(again.find((line) => line.startsWith('{"t":"approval_requests"'))!).r;
    expect(JSON.parse(again.find((line) => line.startsWith('{"t":"accounts"'))!).r.lineage).toEqual(['old', 'new']);
    expect(approval.roles).toEqual(['payer']);
    expect(Date.parse(approval.expires_at)).toBeLessThanOrEqual(Date.now());
  });

  it('loads a dump from an earlier version into the current schema', async () => {
    const former = await inEmbedded(async (queries, exec) => {
      await migrateTo(queries, exec, 14);
      await exec(`${SIGNER_ROWS}
        INSERT INTO transactions (id, address, nonce, status, purpose, request_hash, raw, hash, issuer, subject, node)
          VALUES ('00000000-0000-0000-0000-000000000001', '0x${'a'.repeat(40)}', 1, 'sent', 'request', '', '', '', '', '', 'n');`);
      return text(queries, 'signer');
    });
    const { rows, again } = await load(former);
    expect(rows).toMatchObject({ transactions: 1 });
    expect(again.join()).toContain('"followed":false');
  });

  it('refuses a dump that is truncated, lacks a row or comes from a newer version', async () => {
    const lines = await signerLines();
    await expect(load(lines.slice(0, -1))).rejects.toThrow('truncated');
    await expect(load(lines.filter((line) => !line.includes('"t":"audit_heads"')))).rejects.toThrow(
      'audit_heads has 0 rows',
    );
    const newer = lines[0]!.replace(/"version":\d+/, '"version":999');
    await expect(load([newer, ...lines.slice(1)])).rejects.toThrow('newer version');
  });

  it('refuses a dump that names no migration, or a table that its migration lacks', async () => {
    const [header, ...rest] = await signerLines();
    await expect(load([header!.replace(/,"version":\d+/, ''), ...rest])).rejects.toThrow('names no migration');
    await expect(load([header!.replace(/"version":\d+/, '"version":16'), ...rest])).rejects.toThrow('lists table');
  });

  it('refuses to load into a database that is not empty', async () => {
    const lines = await signerLines();
    const over = inEmbedded(async (queries, exec) => {
      await migrate(queries, exec);
      await exec(SIGNER_ROWS);
      await loadDatabase(queries, stream(lines), { exec });
    });
    await expect(over).rejects.toThrow(NotEmptyError);
  });
});

describe.skipIf(postgresBinaries() === undefined)('a dump of an arbitrary Postgres database', () => {
  const closing: (() => Promise<unknown>)[] = [];
  afterAll(async () => {
    for (const close of closing.reverse()) await close();
  });

  it('round-trips tables, keys, indexes and sequences', async () => {
    const postgres = await TestPostgres.start();
    closing.push(() => postgres.stop());
    const { config } = postgres;
    const read = (file: string) => readFileSync(file, 'utf8');
    const client = new pg.Client({
      host: config.host,
      port: config.port,
      database: config.database,
      user: config.user,
      ssl: { ca: read(config.caFile), cert: read(config.certFile!), key: read(config.keyFile!) },
    });
    await client.connect();
    closing.push(() => client.end());
    await client.query(FOREIGN);
    await client.query('BEGIN');
    await client.query(BEGIN_DUMP);
    const query: Queries['query'] = async (sql, values = []) => {
      // Large rows are read after their batch, and must come from the same snapshot.
      if (sql.includes('ctid = ')) await postgres.sql("UPDATE parent SET payload = '' WHERE id = 7");
      return (await client.query(sql, values)).rows;
    };
    const lines = await text({ query }, 'tables');
    await client.query('COMMIT');
    const { r: large } = JSON.parse(lines.find((line) => line.includes('"r":{"id":7,'))!);
    expect(large.payload).toBe(`\\x${hash('md5', '7').repeat(3000)}`);
    expect(await postgres.sql('SELECT length(payload) FROM parent WHERE id = 7')).toEqual([{ length: 0 }]);
    const { rows, again } = await load(lines);
    expect(rows).toEqual({ parent: 1234, child: 1 });
    expect(again).toEqual(lines);
    expect(lines[0]).toContain('child_n');
    expect(lines[0]).toContain('setval(\'\\"parent_id_seq\\"\', 1234)');
  });
});
