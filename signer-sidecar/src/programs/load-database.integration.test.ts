import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DatabaseConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { postgresBinaries, TestPostgres } from '../../test/store/postgres-fixture.ts';
import { openStore } from '../adapters/store/open.ts';
import { openPglite } from '../adapters/store/pglite.ts';
import { NotEmptyError } from '../features/backup/load.ts';
import { dumpStore } from '../features/backup/store-dump.ts';
import { runLoadDatabase } from './load-database.ts';

const folder = mkdtempSync(join(tmpdir(), 'backup-load-'));
const log = pino({ level: 'silent' });
const dump = join(folder, 'signer-s.ndjson');
let original: string;
const closing: (() => Promise<unknown>)[] = [];

const config = (database: object, file = dump) => {
  const path = join(folder, 'config.json');
  writeFileSync(path, JSON.stringify({ dump: file, database }));
  return path;
};

async function dumpOf(database: DatabaseConfig): Promise<string> {
  const store = openStore(database, log);
  await store.whenReady();
  let text = '';
  await dumpStore(store, (lines) => {
    text += lines;
  });
  await store.close();
  // Each load changes the identity.
  return text.replace(/^\{"t":"database_identity".*\n/m, '');
}

beforeAll(async () => {
  const directory = join(folder, 'first');
  const store = openStore({ kind: 'embedded', directory }, log);
  await store.whenReady();
  await store.close();
  const database = await openPglite(directory);
  const account = `0x${'a'.repeat(40)}`;
  await database.exec(`INSERT INTO accounts (address, name, key_id, chain_id, genesis_sha256, config_hash)
    VALUES ('${account}', 'default', '01', 83210, 'g', 'c'); INSERT INTO nonces VALUES ('${account}', 9007199254740993)`);
  await database.close();
  original = await dumpOf({ kind: 'embedded', directory });
  writeFileSync(dump, original);
});
afterAll(async () => {
  for (const close of closing) await close();
  rmSync(folder, { recursive: true });
});

describe('load-database', () => {
  it('restores a dump into an empty embedded database, and refuses a second load', async () => {
    const database = { kind: 'embedded', directory: join(folder, 'second') } as const;
    expect(await runLoadDatabase(config(database))).toMatchObject({ nonces: 1 });
    expect(await dumpOf(database)).toBe(original);
    await expect(runLoadDatabase(config(database))).rejects.toThrow(NotEmptyError);
    expect(await dumpOf(database)).toBe(original);
  });

  it('refuses a truncated dump and leaves the database empty', async () => {
    const short = join(folder, 'short');
    writeFileSync(short, original.split('\n').slice(0, -2).join('\n'));
    const database = { kind: 'embedded', directory: join(folder, 'third') } as const;
    await expect(runLoadDatabase(config(database, short))).rejects.toThrow('truncated');
    expect(await runLoadDatabase(config(database))).toMatchObject({ nonces: 1 });
  });

  it.each([{}, { certFile: '/tls.crt' }, { certFile: '/tls.crt', passwordFile: '/password' }])(
    'refuses incomplete Postgres credentials: %j',
    async (login) => {
      const server = { kind: 'postgres', host: 'db.example', database: 'signer', user: 'signer', caFile: '/ca.crt' };
      await expect(runLoadDatabase(config({ ...server, ...login }))).rejects.toThrow('certFile and keyFile');
    },
  );

  it.skipIf(postgresBinaries() === undefined)(
    'restores a dump into Postgres over TLS',
    async () => {
      const postgres = await TestPostgres.start();
      closing.push(() => postgres.stop());
      expect(await runLoadDatabase(config(postgres.config))).toMatchObject({ nonces: 1 });
      expect(await dumpOf(postgres.config)).toBe(original);
      await expect(runLoadDatabase(config(postgres.config))).rejects.toThrow(NotEmptyError);
    },
    120_000,
  );
});
