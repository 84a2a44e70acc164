/** Loads each release's backup in every way that the product has. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LoadConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import type { DatabaseConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { DATABASE_FILE } from '@quorum-operator/common/contracts/signer-database.ts';
import type { TokenFile, TokenRecord } from '@quorum-operator/common/contracts/token-file.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { LIST_INDEXES } from '@quorum-operator/signer-sidecar/adapters/store/list-indexes.ts';
import { missingIndexes } from '@quorum-operator/signer-sidecar/adapters/store/migrate.ts';
import { openStore } from '@quorum-operator/signer-sidecar/adapters/store/open.ts';
import type { Store } from '@quorum-operator/signer-sidecar/adapters/store/store.ts';
import { expireApprovals } from '@quorum-operator/signer-sidecar/features/approvals/rows.ts';
import { startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import {
  nodeUri,
  OPERATOR_URI,
  post,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries, TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { SOFTHSM_MODULE } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { cli, RELEASES, sidecar, useStored } from './release-fixture.ts';

const log = pino({ level: 'silent' });

/** Columns that differ by design: a loaded database has an identity of its own, and numbers its own checks. */
const UNCOMPARED: Record<string, string[]> = {
  database_identity: ['id', 'replaces', 'loaded', 'loaded_from', 'compared', 'switched_at', 'feed'],
  schema_migrations: ['applied_at'],
  event_checks: ['n'],
};
const RENAMED: Record<string, string> = { approvals: 'approval_requests' };
const failure = (text: string) => ({ code: 1, stderr: expect.stringContaining(text) });
const startedAt = Date.now();

/** Replaces a time that this test has caused. */
function withoutNow(_column: string, value: unknown): unknown {
  const time = typeof value === 'string' && /^\d{4}-\d\d-\d\dT/.test(value) ? Date.parse(value) : 0;
  return time >= startedAt && time <= Date.now() ? 'now' : value;
}

/** Reads the indexes, and the sorted rows of all tables but those that a gateway fills again. Closes the store. */
async function contentOf(store: Store): Promise<Record<string, string[]>> {
  const list = async (sql: string) => (await store.query<{ name: string }>(sql)).map(({ name }) => name).sort();
  try {
    await store.whenReady();
    // Postgres builds these in the background.
    await until(async () => (await missingIndexes(store, LIST_INDEXES)).length === 0);
    const content: Record<string, string[]> = {
      indexes: await list(
        "SELECT indexname AS name FROM pg_indexes WHERE schemaname = 'public' AND tablename !~ '^ledger_'",
      ),
    };
    const tables = "SELECT tablename AS name FROM pg_tables WHERE schemaname = 'public'";
    for (const table of await list(`${tables} AND tablename !~ '^ledger_|^gateways$'`)) {
      // Values are read as text, because JSON.parse would round large amounts.
      const rows = await store.query<{ row: object }>(
        `SELECT (SELECT jsonb_object_agg(key, value) FROM jsonb_each_text(to_jsonb(t) - $1::text[])) AS row FROM ${table} t`,
        [UNCOMPARED[table] ?? []],
      );
      content[table] = rows.map(({ row }) => JSON.stringify(row, withoutNow)).sort();
    }
    return content;
  } finally {
    await store.close();
  }
}

/**
 * SQL that puts a backup's rows into the release's own database, which was recorded a few writes later than the backup.
 * Only the triggers that keep `amount_totals` run, because a backup lacks that table.
 */
function rewindTo(lines: readonly string[]): string {
  const tables: string[] = JSON.parse(lines[0]!).header.tables;
  const triggers = (state: string) =>
    tables.filter((name) => name !== 'transaction_amounts').map((name) => `ALTER TABLE ${name} ${state} TRIGGER USER`);
  const inserts = lines.slice(1, -1).map((line) => {
    const [, table, row] = /^\{"t":"(\w+)","r":(.*)\}$/s.exec(line)!;
    return `INSERT INTO ${table} SELECT * FROM json_populate_record(NULL::${table}, $row$${row}$row$)`;
  });
  const deletes = tables.toReversed().map((name) => `DELETE FROM ${name}`);
  return [...triggers('DISABLE'), ...deletes, ...inserts, ...triggers('ENABLE')].join(';\n');
}

describe.skipIf(postgresBinaries() === undefined)('a released backup', () => {
  let pki: TestPki;
  let postgres: TestPostgres;

  beforeAll(async () => {
    [pki, postgres] = await Promise.all([TestPki.create(), TestPostgres.start()]);
  });
  afterAll(async () => {
    await postgres?.stop();
    pki?.remove();
  });

  describe.each(RELEASES)('of release $name', (release) => {
    const { path, json } = useStored(release);
    const database = `migration_${release.migration}`;

    const dump = () => path('restored/databases/signer-alpha-signer.ndjson');
    const dumpLines = () => readFileSync(dump(), 'utf8').trimEnd().split('\n');
    let inPlace: Record<string, string[]>;

    async function createDatabase(prefix: string) {
      const name = `${prefix}_${release.migration}`;
      await postgres.sql(`CREATE DATABASE ${name}`);
      return { ...postgres.config, database: name };
    }

    function load(target: DatabaseConfig, file = dump()) {
      writeFileSync(path('load.json'), JSON.stringify({ dump: file, database: target }));
      return sidecar('load-database', '--config', path('load.json'));
    }

    beforeAll(async () => {
      const identity = path('test-only-age-identity');
      await cli('restore', 'last', '--from', path('backups'), '-i', identity, '--to', path('restored'));
      const server = await createDatabase('in_place');
      await postgres.sql(readFileSync(path('signer.sql'), 'utf8'), server.database);
      await postgres.sql(rewindTo(dumpLines()), server.database);
      const store = openStore(server, log);
      await store.whenReady();
      await expireApprovals(store);
      inPlace = await contentOf(store);
    }, 120_000);

    test('equals the database that was migrated in place, when loaded into Postgres', async () => {
      const server = await createDatabase('loaded');
      expect(await load(server)).toMatchObject({ code: 0 });
      expect(await contentOf(openStore(server, log))).toEqual(inPlace);
    });

    if (release === RELEASES.at(-1))
      test('equals it too in the embedded database', async () => {
        const embedded = { kind: 'embedded', directory: path('embedded') } as const;
        expect(await load(embedded)).toMatchObject({ code: 0 });
        expect(await contentOf(openStore(embedded, log))).toEqual(inPlace);
      });

    if (release.migration >= 39)
      test('keeps the rejected payments, which rejected_before warns of', () => {
        expect(inPlace.rejected_payments).not.toEqual([]);
      });

    test('leaves no table behind if its last line is missing, or a later migration fails', async () => {
      const server = await createDatabase('failed');
      const tables = () => postgres.sql("SELECT tablename FROM pg_tables WHERE schemaname = 'public'", server.database);
      writeFileSync(path('truncated.ndjson'), dumpLines().slice(0, -1).join('\n'));
      expect(await load(server, path('truncated.ndjson'))).toMatchObject(failure('is truncated'));
      expect(await tables()).toEqual([]);

      // Migration 0044 needs this name.
      await postgres.sql('CREATE VIEW approval_requests AS SELECT 1', server.database);
      expect(await load(server)).toMatchObject(failure('approval_requests'));
      expect(await tables()).toEqual([]);
    });

    async function startEmptyGateway(): Promise<number> {
      await postgres.sql(`CREATE DATABASE ${database}`);
      writeFileSync(path(DATABASE_FILE), JSON.stringify({ create: false, closed: false }));
      const { keys, service, ...accountToken } = json<TokenFile>('token.json');
      const hsm = ({ label, serial }: Omit<TokenRecord, 'keys'>) => ({
        modulePath: SOFTHSM_MODULE,
        tokenLabel: label,
        tokenSerial: serial,
        softhsm: { archiveFile: path('token.tar.gz'), directory: path(label) },
      });
      const signer = {
        name: 'alpha-signer',
        accounts: keys.map(({ name, address, id }) => ({ name, address, keyId: id })),
        hsm: hsm(accountToken),
        service: { hsm: { ...hsm(service), pinFile: path('test-only-service-pin') }, keyId: service.keys[0]!.id },
        database: { ...postgres.config, database },
        policiesFile: path('policies.json'),
      };
      const gateway = await startGateway(testConfig(pki, { signer }), log, { preStopMs: 0 });
      onTestFinished(() => gateway.stop());
      return gateway.ports.ops;
    }

    test('is loaded by the load Job into an empty gateway, which then serves its rows', async () => {
      const port = await startEmptyGateway();
      const client = await pki.issue(pki.operator, OPERATOR_URI);
      const state = async () =>
        (await post(port, pki, '', { method: 'GET', path: '/status', client })).body.signer?.identity?.state;
      await expect.poll(state, { timeout: 60_000 }).toBe('empty');

      const { certificatePem, keyPem } = await pki.issue(pki.organization, nodeUri('backup'));
      const tls = { caFile: pki.tls.organizationCaFile, certFile: path('tls.crt'), keyFile: path('tls.key') };
      writeFileSync(tls.certFile, certificatePem);
      writeFileSync(tls.keyFile, keyPem);
      const config: LoadConfig = {
        destination: { kind: 'volume', directory: path('backups'), claim: 'backups' },
        known: [],
        identity: { file: path('test-only-age-identity'), secret: 'backup-identity-keys' },
        signer: { name: 'alpha-signer', url: `https://localhost:${port}`, serverName: 'localhost', tls },
      };
      const env = { BACKUP_LOAD: JSON.stringify(config) };
      const program = join(repository, 'signer-sidecar/src/main.ts');
      expect((await run(process.execPath, [program, 'backup-load'], { env })).stdout).toContain(release.backup);

      await expect.poll(state, { timeout: 60_000 }).toBe('serving');
      const counts = Object.keys(release.backupRows).map(
        (table) => `(SELECT count(*)::int FROM ${RENAMED[table] ?? table}) AS ${table}`,
      );
      expect(await postgres.sql(`SELECT ${counts.join(', ')}`, database)).toEqual([release.backupRows]);
    });
  });
});
