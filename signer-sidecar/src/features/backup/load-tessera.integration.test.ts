import {
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { generateX25519Identity } from 'age-encryption';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { dumpPieces, storeBackup } from '../../../test/backup/stored-backup.ts';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { runBackupLoad } from '../../programs/backup.ts';
import { requireData } from '../../server/tessera-sidecar/require-data.ts';
import { postgresClient } from './postgres.ts';

const identity = await generateX25519Identity();
let folder: string;
const path = (name: string) => join(folder, name);
const file = (tessera: string, text: string) => ({ path: `databases/tessera-${tessera}/tessera.mv.db`, text });
const store = (day: number, files: ReturnType<typeof dumpPieces>, test: 'passed' | 'off' = 'passed') =>
  storeBackup(path('backups'), identity, { day, content: 'TesseraDatabase', files, test });
const failure = (text: string) => ({ ok: false, message: expect.stringContaining(text) });

async function load(database: object = { directory: path('data') }): Promise<unknown> {
  const config = {
    destination: { kind: 'volume', directory: path('backups'), claim: 'backups' },
    known: [],
    identity: { file: path('identity'), secret: 'keys' },
    tessera: { name: 'box', ...database },
  };
  writeFileSync(path('outcome'), '');
  await runBackupLoad(JSON.stringify(config), path('outcome')).catch(() => undefined);
  return JSON.parse(readFileSync(path('outcome'), 'utf8'));
}

/** Runs the check of the `keys` container, by default for a TesseraNode that has run but has no identity on record. */
function start(place: Parameters<typeof requireData>[0]['place'], expected: object = { create: false }): Promise<void> {
  writeFileSync(path('database.json'), JSON.stringify({ closed: false, ...expected }));
  return requireData({ expectedFile: path('database.json'), place });
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'load-tessera-'));
  mkdirSync(path('data'));
  writeFileSync(path('identity'), identity);
  return () => rmSync(folder, { recursive: true });
});

it("copies this Tessera's file from the newest tested backup, writable by Tessera's user", async () => {
  await store(1, [file('box', 'older')]);
  await store(2, [file('box-2', 'other'), file('box', 'payloads')]);
  await store(3, [file('box', 'untested')], 'off');
  expect(await load()).toMatchObject({ ok: true, backup: { name: 'b2' } });
  expect(readdirSync(path('data'))).toEqual(['tessera.mv.db']);
  expect(readFileSync(path('data/tessera.mv.db'), 'utf8')).toBe('payloads');
  expect(statSync(path('data/tessera.mv.db')).mode & 0o777).toBe(0o666);
});

it('a Tessera that has run before starts on a loaded file, and a new one also on an empty volume', async () => {
  const place = { directory: path('data') };
  await expect(start(place)).rejects.toThrow(/^DatabaseEmpty/);
  await expect(start(place, { create: true })).resolves.toBeUndefined();
  await store(1, [file('box', 'payloads')]);
  await load();
  await expect(start(place)).resolves.toBeUndefined();
});

it('keeps an existing file, also if an interrupted load left a link to it', async () => {
  await store(1, [file('box', 'older')]);
  writeFileSync(path('data/tessera.mv.db'), 'newer');
  linkSync(path('data/tessera.mv.db'), path('data/.restoring'));
  expect(await load()).toMatchObject(failure('not empty'));
  expect(readFileSync(path('data/tessera.mv.db'), 'utf8')).toBe('newer');
});

it('writes nothing if the newest backup is damaged', async () => {
  await store(1, [file('box', 'older')]);
  const archive = await store(2, [file('box', 'payloads')]);
  truncateSync(archive, statSync(archive).size - 1);
  expect(await load()).toMatchObject(failure('b2'));
  expect(readdirSync(path('data'))).toEqual([]);
});

const TABLE = 'encrypted_transaction';
const PAYLOAD = 'p'.repeat(500_000);
const DUMP = [
  { header: { format: 1, kind: 'tables', tables: [TABLE], before: [`CREATE TABLE ${TABLE} (body text)`] } },
  { t: TABLE, r: { body: PAYLOAD } },
  { end: { [TABLE]: 1 } },
]
  .map((line) => `${JSON.stringify(line)}\n`)
  .join('');

it('refuses a dump for an embedded database', async () => {
  await store(1, dumpPieces('tessera-box', DUMP));
  expect(await load()).toMatchObject(failure('the embedded database of TesseraNode box'));
});

it.skipIf(postgresBinaries() === undefined)(
  'loads a dump into Postgres before Tessera may start, and refuses a second load',
  async () => {
    const postgres = await TestPostgres.start();
    onTestFinished(() => postgres.stop());
    const { host, port, database, user, caFile, certFile, keyFile } = postgres.config;
    const server = { host, port, database, user, caFile, certFile, keyFile };
    await store(1, dumpPieces('tessera-box', DUMP));
    await expect(start(server)).rejects.toThrow(/^DatabaseEmpty/);
    await expect(start({ ...server, database: 'absent' })).rejects.toThrow(/^cannot check/);
    expect(await load(server)).toMatchObject({ ok: true });
    await expect(start(server)).resolves.toBeUndefined();
    expect(await load(server)).toMatchObject(failure('not empty'));
    const client = postgresClient(server);
    await client.connect();
    const { rows } = await client.query(`SELECT body FROM ${TABLE}`).finally(() => client.end());
    expect(rows).toEqual([{ body: PAYLOAD }]);
  },
);
