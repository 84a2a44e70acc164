import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { BackupConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import { list } from '@quorum-operator/common/formats/backup/destination.ts';
import type { Outcome } from '@quorum-operator/common/formats/backup/failure.ts';
import { openDestination } from '@quorum-operator/common/formats/backup/open-destination.ts';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { runBackup } from '../../programs/backup.ts';
import { inspectDestination } from '../../programs/backup-destination-check.ts';

type Action = 'GET' | 'PUT' | 'DELETE' | 'LIST';

let folder: string;
let server: Server;
let config: BackupConfig;
let objects: Map<string, Buffer>;
let denies: (action: Action, key: string) => boolean;
let objectLock: boolean;

const nameOf = (day: number) => `nightly-202601${String(day).padStart(2, '0')}030000`;
const folders = () => [...new Set([...objects.keys()].map((key) => key.split('/')[0]!))].sort();
const keptOf = (outcome: Outcome) => (outcome.ok ? outcome.kept.map(({ name }) => name) : []);

/**
 * A stand-in that responds as Amazon S3 does: a missing key is 403 for a user who may not list, and a locked bucket
 * requires Content-MD5.
 */
function respond(method: string, url: URL, md5: unknown, body: Buffer): [number, string | Buffer] {
  const key = url.pathname.replace('/backups/nightly/', '');
  const action = url.searchParams.has('list-type') ? 'LIST' : method === 'HEAD' ? 'GET' : (method as Action);
  const error = (code: string) => `<Error><Code>${code}</Code></Error>`;
  if (denies(action, key)) return [403, error('AccessDenied')];
  if (action === 'LIST') {
    const prefixes = folders().map((name) => `<CommonPrefixes><Prefix>nightly/${name}/</Prefix></CommonPrefixes>`);
    return [200, `<ListBucketResult>${prefixes.join('')}</ListBucketResult>`];
  }
  if (action === 'GET') {
    if (objects.has(key)) return [200, objects.get(key)!];
    return denies('LIST', '') ? [403, error('AccessDenied')] : [404, error('NoSuchKey')];
  }
  if (action === 'DELETE') objects.delete(key);
  else if (objectLock && md5 !== createHash('md5').update(body).digest('base64')) return [400, error('InvalidRequest')];
  else objects.set(key, body);
  return [200, ''];
}

beforeEach(async () => {
  [objects, denies, objectLock] = [new Map(), () => false, false];
  folder = mkdtempSync(join(tmpdir(), 'quorum-restricted-bucket-'));
  const now = new Date();
  const ca = await createCa({ commonName: 'storage', now, days: 1 });
  const names = { commonName: 'localhost', dnsNames: ['localhost'] };
  const { certificatePem, keyPem } = await issueCertificate({ ca, now, days: 1, ...names, usages: ['server'] });
  server = createServer({ cert: certificatePem, key: keyPem }, async (request, response) => {
    const url = new URL(request.url!, 'https://localhost');
    const [status, body] = respond(request.method!, url, request.headers['content-md5'], await buffer(request));
    response.writeHead(status, { 'content-length': body.length }).end(body);
  });
  await new Promise<void>((resolve) => server.listen(0, 'localhost', resolve));
  const files = {
    accessKeyId: 'tester',
    secretAccessKey: 'of-this-test-only',
    ca: ca.certificatePem,
    resources: '{}',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  config = {
    name: '',
    time: '',
    backup: { namespace: 'demo-alpha', name: 'nightly' },
    consortium: 'demo',
    organization: 'alpha',
    recipients: [await identityToRecipient(await generateX25519Identity())],
    restoreTest: true,
    retention: { count: 1 },
    destination: {
      kind: 's3',
      endpoint: `https://localhost:${(server.address() as AddressInfo).port}`,
      bucket: 'backups',
      folder: 'nightly',
      region: 'us-east-1',
      credentialsDirectory: folder,
      caFile: join(folder, 'ca'),
    },
    objects: [],
    resourcesFile: join(folder, 'resources'),
    signers: [],
    databases: [],
    embedded: [],
    expected: { nodeKeys: [], tesseraKeys: [], genesis: [], tokens: [] },
    spoolDirectory: join(folder, 'spool'),
    scratchDirectory: folder,
    proofDirectory: join(folder, 'proof'),
  };
});
afterEach(() => {
  server.close().closeAllConnections();
  rmSync(folder, { recursive: true });
});

/** Runs the backup of a day in January 2026, with a VolumeSnapshot, and returns its termination message. */
async function backup(day: number, changes: Partial<BackupConfig> = {}): Promise<Outcome> {
  const [file, log, name] = [join(folder, 'config.json'), join(folder, 'termination-log'), nameOf(day)];
  const time = `2026-01-${String(day).padStart(2, '0')}T03:00:00Z`;
  writeFileSync(file, JSON.stringify({ ...config, name, time, snapshot: { name, node: 'member' }, ...changes }));
  writeFileSync(log, '');
  rmSync(config.proofDirectory, { recursive: true, force: true });
  mkdirSync(config.proofDirectory);
  await runBackup('write', file, log)
    .then(() => runBackup('prove', file, log))
    .catch(() => undefined);
  return JSON.parse(readFileSync(log, 'utf8')) as Outcome;
}

it('without permission to delete, backups succeed, keep their snapshots, and retention catches up later', async () => {
  denies = (action) => action === 'DELETE';
  expect(await backup(1)).not.toHaveProperty('retentionFailure');
  objects.set(`${nameOf(0)}/backup.tar.gz.age`, Buffer.from('left by a failed backup'));
  await backup(2);
  const third = await backup(3);
  expect(third).toMatchObject({
    ok: true,
    backup: { verified: true },
    retentionFailure: expect.stringContaining('AccessDenied'),
  });
  expect(third).not.toHaveProperty('snapshots');
  expect(keptOf(third)).toEqual([3, 2, 1].map(nameOf));

  denies = () => false;
  const fourth = await backup(4);
  expect(fourth).toMatchObject({ snapshots: [1, 2, 3].map(nameOf) });
  expect(fourth).not.toHaveProperty('retentionFailure');
  expect(folders()).toEqual([nameOf(4)]);
});

it('with Object Lock, uploads are accepted and a locked backup does not hold back the others', async () => {
  objectLock = true;
  for (const day of [1, 2, 3]) await backup(day, { retention: { count: 9 } });
  denies = (action, key) => action === 'DELETE' && !key.startsWith(nameOf(2));
  const outcome = await backup(4);
  expect(outcome).toMatchObject({ ok: true, snapshots: [nameOf(2)], retentionFailure: expect.stringContaining('2 ') });
  expect(keptOf(outcome)).toEqual([4, 3, 1].map(nameOf));
});

it('a backup that lost only its manifest is no longer listed, and its files are deleted later', async () => {
  await backup(1);
  denies = (action, key) => action === 'DELETE' && key.endsWith('.age');
  const outcome = await backup(2);
  expect(outcome).toMatchObject({ snapshots: [nameOf(1)], retentionFailure: expect.any(String) });
  expect(keptOf(outcome)).toEqual([nameOf(2)]);
  denies = () => false;
  await backup(3);
  expect(folders()).toEqual([nameOf(3)]);
});

it('without permission to list, the backups known to the operator are checked by name', async () => {
  denies = (action) => action === 'LIST' || action === 'DELETE';
  for (const day of [1, 2]) await backup(day);
  objects.delete(`${nameOf(1)}/manifest.json`);
  const outcome = await backup(3, { known: [2, 1].map(nameOf) });
  expect(outcome).toMatchObject({
    ok: true,
    backup: { verified: true },
    retentionFailure: expect.stringContaining('list'),
  });
  expect(keptOf(outcome)).toEqual([3, 2].map(nameOf));

  const inspect = () => inspectDestination(openDestination(config.destination), keptOf(outcome));
  expect(await inspect()).toMatchObject({ newest: { name: nameOf(3), verified: true }, damaged: [] });
  objects.delete(`${nameOf(3)}/backup.tar.gz.age`);
  expect(await inspect()).toMatchObject({ newest: { name: nameOf(2) }, damaged: [nameOf(3)] });
  denies = () => true;
  await expect(inspect()).rejects.toThrow('AccessDenied');
});

it('with permission to write only, a backup succeeds unless it needs a restore test', async () => {
  denies = (action) => action !== 'PUT';
  const outcome = await backup(1, { restoreTest: false });
  expect(outcome).toMatchObject({ ok: true, backup: { verified: false }, retentionFailure: expect.any(String) });
  expect(keptOf(outcome)).toEqual([nameOf(1)]);
  expect(await backup(2)).toMatchObject({
    ok: false,
    reason: 'DestinationRefused',
    message: expect.stringContaining('restore test'),
  });
});

it('the outcome fits its share of the termination messages with any number of backups', async () => {
  await backup(1);
  const manifest = objects.get(`${nameOf(1)}/manifest.json`)!.toString();
  for (let index = 0; index < 100; index += 1) {
    const name = `${'a-long-name-'.repeat(3)}${20250101000000 + index}`;
    objects.set(`${name}/manifest.json`, Buffer.from(manifest.replaceAll(nameOf(1), name)));
    objects.set(`${name}/verified.json`, Buffer.from('{}'));
  }
  denies = (action) => action === 'DELETE';
  const outcome = await backup(2);
  expect(outcome).toMatchObject({ ok: true, keptCount: 102 });
  expect(keptOf(outcome)[0]).toBe(nameOf(2));
  expect(JSON.stringify(outcome).length).toBeLessThanOrEqual(12_288 / 5);
});

it('a backup dated in the future by a fast clock is not treated as the newest', async () => {
  await backup(1, { time: '2099-01-01T03:00:00Z' });
  await backup(2, { retention: { count: 2 } });
  const destination = openDestination(config.destination);
  expect((await list(destination)).map(({ name }) => name)).toEqual([2, 1].map(nameOf));
  expect(await inspectDestination(destination, [nameOf(2)])).toMatchObject({ newest: { name: nameOf(2) } });
  await backup(3);
  expect(folders()).toEqual([nameOf(3)]);
});
