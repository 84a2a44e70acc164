/** Runs the load Job's program against a real ops server and database. */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { SignerLoadConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import { DATABASE_FILE } from '@quorum-operator/common/contracts/signer-database.ts';
import { ARCHIVE_FILE } from '@quorum-operator/common/formats/backup/archive.ts';
import type { LoadOutcome } from '@quorum-operator/common/formats/backup/failure.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { dumpPieces, storeBackup } from '../../../test/backup/stored-backup.ts';
import { nodeUri, TestPki } from '../../../test/gateway/gateway-fixture.ts';
import { runBackupLoad } from '../../programs/backup.ts';
import { type DumpTarget, OpsServer } from '../../server/ops/server.ts';
import { SignerDatabase } from '../database/signer-database.ts';
import { dumpStore, LoadRefusal, loadStore } from './store-dump.ts';

const log = pino({ level: 'silent' });
const ACCOUNTS = 125;
const load = vi.fn<DumpTarget>();
let pki: TestPki;
let target: SignerDatabase;
let server: OpsServer;
let config: SignerLoadConfig;
let identity: string;
let source: { id: string; open: string; closed: string };

const write = (name: string, content: string | Buffer): string => {
  mkdirSync(join(pki.file(name), '..'), { recursive: true });
  writeFileSync(pki.file(name), content);
  return pki.file(name);
};

function openDatabase(folder: string, expected: object): SignerDatabase {
  write(`${folder}/${DATABASE_FILE}`, JSON.stringify({ create: false, closed: false, ...expected }));
  const database = { kind: 'embedded', directory: 'memory://' };
  const policiesFile = write(`${folder}/policies.json`, '{}');
  return new SignerDatabase({ database, policiesFile, accounts: [] } as never, log, 50);
}

/** Returns dumps of one database before and after it was closed. Each has 2 MB, so it is sent in many writes. */
async function sourceDumps(): Promise<typeof source> {
  const database = openDatabase('source', { create: true });
  const { id } = await until(() => database.identity() as { id: string } | undefined, 'the database', 60_000);
  await database.store.query(`INSERT INTO accounts SELECT '0x' || lpad(to_hex(n), 40, '0'), 'name',
    (SELECT string_agg(md5(n || '.' || i), '') FROM generate_series(1, 500) i), 1, '', '' FROM generate_series(1, ${ACCOUNTS}) n`);
  const dump = async (): Promise<string> => {
    let text = '';
    await dumpStore(database.forBackup, (lines) => (text += lines));
    return text;
  };
  const open = await dump();
  write(`source/${DATABASE_FILE}`, JSON.stringify({ id, create: false, closed: true }));
  await until(() => database.identity()?.state === 'closed');
  const closed = await dump();
  await database.store.close();
  return { id, open, closed };
}

/** Stores the backup `b<day>` with these signers' dumps, each in two pieces. */
async function store(day: number, dumps: Record<string, string>, test: 'passed' | 'failed' | 'off' = 'passed') {
  const files = Object.entries(dumps).flatMap(([signer, dump]) => dumpPieces(`signer-${signer}`, dump));
  return storeBackup(pki.file('place'), identity, { day, content: 'SignerDatabase', files, test });
}

async function run(changes: Partial<SignerLoadConfig> = {}): Promise<LoadOutcome> {
  const file = write('termination-log', '');
  await runBackupLoad(JSON.stringify({ ...config, ...changes }), file).catch(() => undefined);
  return JSON.parse(readFileSync(file, 'utf8'));
}

const failure = (pattern: RegExp) => ({ ok: false, message: expect.stringMatching(pattern) });
const loaded = (name: string) => ({ ok: true, backup: { name } });

/** Replaces the database, so that a test can succeed without filling it. Returns the dumps that arrived whole. */
function recordDumps(): string[] {
  const received: string[] = [];
  load.mockImplementation(async (lines) => {
    const dump: string[] = [];
    for await (const line of lines) dump.push(line);
    received.push(dump.join('\n'));
    return {};
  });
  return received;
}

beforeAll(async () => {
  [pki, identity] = await Promise.all([TestPki.create(), generateX25519Identity()]);
  source = await sourceDumps();
  target = openDatabase('target', { id: source.id });
  const read = (file: string) => readFileSync(file, 'utf8');
  const { certFile, keyFile, organizationCaFile, operatorCaFile } = pki.tls;
  const tls = {
    cert: read(certFile),
    key: read(keyFile),
    organizationCa: read(organizationCaFile),
    operatorCa: read(operatorCaFile),
  };
  const node = { consortium: 'demo', organization: 'alpha' };
  const listen = { ops: { host: '127.0.0.1', port: 0 } };
  server = new OpsServer({ config: { node, listen, upstream: null }, tls: () => tls, load, log } as never);
  const client = await pki.issue(pki.organization, nodeUri('backup'));
  config = {
    destination: { kind: 'volume', directory: pki.file('place'), claim: 'backups' },
    known: [],
    identity: {
      file: write('identity', `\uFEFF# created: today\r\n# public key: age1\r\n${identity}\r\n`),
      secret: 'backup-keys',
    },
    signer: {
      name: 'signer',
      url: `https://localhost:${await server.listen()}`,
      serverName: 'localhost',
      tls: {
        caFile: organizationCaFile,
        certFile: write('client.crt', client.certificatePem),
        keyFile: write('client.key', client.keyPem),
      },
    },
  };
  await until(() => target.identity()?.state === 'empty', 'the empty database', 60_000);
}, 120_000);
beforeEach(() => {
  rmSync(pki.file('place'), { recursive: true, force: true });
  load.mockReset().mockImplementation((lines, closed) => loadStore(target, lines, closed));
});
afterAll(async () => {
  await Promise.all([server?.close(), target?.store.close()]);
  pki?.remove();
});

it("takes the newest tested backup that has the signer's database, or the named one", async () => {
  const received = recordDumps();
  await store(1, { signer: 'first' });
  await store(2, { 'signer-2': 'other', signer: 'second'.repeat(50) });
  await store(3, { 'signer-2': 'other' });
  await store(4, {});
  await store(5, { signer: 'untested' }, 'off');
  await store(6, { signer: 'failed' }, 'failed');
  expect(await run()).toMatchObject(loaded('b2'));
  expect(await run({ backup: 'b1' })).toMatchObject(loaded('b1'));
  expect(await run({ closed: 'id' })).toMatchObject(loaded('b5'));
  expect(await run({ backup: 'b3' })).toMatchObject(failure(/b3 does not contain the database of HsmSigner signer/));
  expect(await run({ backup: 'b9' })).toMatchObject(failure(/no backup named b9.*restore\.backup/));
  expect(received).toEqual(['second'.repeat(50), 'first', 'untested']);
});

it('names the destination that has no backup, and the Secret with a wrong identity', async () => {
  expect(await run()).toMatchObject(failure(/claim backups has no backup/));
  await store(1, { signer: 'dump' });
  const other = await generateX25519Identity();
  const withFile = (text: string) => run({ identity: { file: write('other', text), secret: 'backup-keys' } });
  const outcome = await withFile(other);
  expect(outcome).toMatchObject(failure(new RegExp(`Secret backup-keys .*${await identityToRecipient(identity)}`)));
  expect(JSON.stringify(outcome)).not.toContain(other);
  expect(await withFile('age1public')).toMatchObject(failure(/Secret backup-keys contains no age identity/));
  expect(load).not.toHaveBeenCalled();
});

it.each<[string, (archive: Buffer) => Buffer]>([
  ['truncated', (archive) => archive.subarray(0, -1)],
  ['changed', (archive) => Buffer.concat([archive.subarray(0, -1), Buffer.from([archive.at(-1)! ^ 1])])],
  ['extended', (archive) => Buffer.concat([archive, Buffer.from('x')])],
])('sends nothing, not even an older backup, if the archive is %s', async (_, damage) => {
  await store(1, { signer: 'older' });
  const file = await store(2, { signer: 'newest' });
  writeFileSync(file, damage(readFileSync(file)));
  expect(await run()).toMatchObject(failure(/backup b2 cannot be used: the archive is damaged/));
  expect(load).not.toHaveBeenCalled();
});

it('reads a bucket, and commits nothing if the second read of the archive fails at its end', async () => {
  await store(1, { signer: source.closed, later: randomBytes(2 ** 18).toString('hex') });
  let reads = 0;
  let damagedRead = 2;
  const tls = { cert: readFileSync(pki.tls.certFile), key: readFileSync(pki.tls.keyFile) };
  const bucket = createServer(tls, ({ url }, response) => {
    const { pathname, searchParams } = new URL(url!, 'https://s3');
    const folders = readdirSync(pki.file('place')).map(
      (name) => `<CommonPrefixes><Prefix>place/${name}/</Prefix></CommonPrefixes>`,
    );
    if (searchParams.has('list-type')) return response.end(`<ListBucketResult>${folders.join('')}</ListBucketResult>`);
    const file = pki.file(pathname.replace('/backups/', ''));
    if (!existsSync(file)) return response.writeHead(404).end('<Error><Code>NoSuchKey</Code></Error>');
    const isDamaged = file.endsWith(ARCHIVE_FILE) && ++reads === damagedRead;
    return response.end(readFileSync(file).subarray(0, isDamaged ? -1 : undefined));
  });
  await new Promise<void>((resolve) => bucket.listen(0, 'localhost', resolve));
  onTestFinished(() => void bucket.close());
  for (const name of ['accessKeyId', 'secretAccessKey']) write(`credentials/${name}`, 'test');
  const destination: SignerLoadConfig['destination'] = {
    ...{ kind: 's3', bucket: 'backups', folder: 'place', region: 'us-east-1' },
    endpoint: `https://localhost:${(bucket.address() as AddressInfo).port}`,
    credentialsDirectory: pki.file('credentials'),
    caFile: pki.tls.organizationCaFile,
  };
  expect(await run({ destination })).toMatchObject(failure(/the archive is damaged/));
  await expect.poll(() => load.mock.settledResults).toMatchObject([{ type: 'rejected' }]);
  damagedRead = 0;
  const received = recordDumps();
  expect(await run({ destination })).toMatchObject(loaded('b1'));
  expect(received[0] === source.closed.trimEnd()).toBe(true);
});

it('reports a refusal that arrives while the dump is being sent', async () => {
  await store(1, { signer: source.closed });
  load.mockRejectedValue(new LoadRefusal('invalid_dump', 'from a newer version'));
  expect(await run()).toMatchObject(failure(/invalid_dump.*from a newer version/));
});

it('moves only the closed database, and only into an empty one', async () => {
  await store(1, { signer: source.open });
  expect(await run({ closed: source.id })).toMatchObject(failure(/not_closed.*Put the former spec\.database/));
  await store(2, { signer: source.closed });
  expect(await run({ closed: source.id })).toMatchObject(loaded('b2'));
  await expect.poll(() => target.identity()).toMatchObject({ state: 'serving', replaces: source.id });
  expect(await target.forBackup.query('SELECT address FROM accounts')).toHaveLength(ACCOUNTS);
  expect(await run()).toMatchObject(failure(/its database is not empty/));
});
