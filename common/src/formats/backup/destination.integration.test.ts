import { type ChildProcess, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePort } from '../../../test/programs/free-port.ts';
import { programForTests } from '../../../test/programs-fixture.ts';
import { createAuthority, issueCertificate } from '../x509.ts';
import { ARCHIVE_FILE, bytes } from './archive.ts';
import { type Destination, list, readManifest, remove, store } from './destination.ts';
import type { Manifest } from './manifest.ts';
import { S3Destination, type S3Options } from './s3.ts';
import { VolumeDestination } from './volume.ts';

const versitygw = await programForTests('versitygw');
const folder = mkdtempSync(join(tmpdir(), 'quorum-destination-'));
const archive = Buffer.alloc(6 * 1024 * 1024 + 17, 'archive of a backup. ');
const archiveFile = join(folder, 'archive');
writeFileSync(archiveFile, archive);
afterAll(() => rmSync(folder, { recursive: true }));

function manifest(name: string, time: string): Manifest {
  const sha256 = createHash('sha256').update(archive).digest('hex');
  return {
    format: 1,
    name,
    backup: 'demo-alpha/nightly',
    consortium: 'demo',
    organization: 'alpha',
    time,
    archive: { file: ARCHIVE_FILE, size: archive.length, sha256 },
    recipients: ['age1…'],
    contents: ['NodeKeys'],
  };
}

const reasonOf = (work: Promise<unknown>) => work.then(() => 'none').catch((error) => [error.reason, error.message]);

async function whatItDoes(destination: Destination): Promise<void> {
  expect(await list(destination)).toEqual([]);
  await store(destination, manifest('b1', '2026-01-01T00:00:00Z'), archiveFile);
  await store(destination, manifest('b2', '2026-01-02T00:00:00Z'), archiveFile);
  await destination.putText('b1/verified.json', '{}');
  await destination.putText('somebody-elses/file', 'x');
  expect(await list(destination)).toEqual([
    { name: 'b2', time: '2026-01-02T00:00:00Z', restored: false, verified: false },
    { name: 'b1', time: '2026-01-01T00:00:00Z', restored: true, verified: true },
  ]);
  expect((await bytes(await destination.read(`b2/${ARCHIVE_FILE}`))).equals(archive)).toBe(true);
  expect(await destination.size(`b2/${ARCHIVE_FILE}`)).toBe(archive.length);
  expect(await destination.size(`b3/${ARCHIVE_FILE}`)).toBeUndefined();
  expect((await readManifest(destination, 'b2')).archive.size).toBe(archive.length);
  await expect(readManifest(destination, 'b3')).rejects.toThrow('holds no backup b3');
  await expect(store(destination, manifest('b2', '2026-01-03T00:00:00Z'), archiveFile)).rejects.toThrow(
    'not overwritten',
  );
  expect((await readManifest(destination, 'b2')).time).toBe('2026-01-02T00:00:00Z');
  await remove(destination, 'b1');
  await remove(destination, 'somebody-elses');
  expect((await list(destination)).map(({ name }) => name)).toEqual(['b2']);
  expect(await destination.getText('somebody-elses/file')).toBe('x');
}

describe('a volume', () => {
  it('keeps, lists and removes backups, and nothing else', () =>
    whatItDoes(new VolumeDestination(join(folder, 'volume'), 'claim backups')));

  it('that cannot be written to is named', async () => {
    const destination = new VolumeDestination(join(archiveFile, 'no-folder'), 'claim backups');
    expect(await reasonOf(destination.putText('b/x', ''))).toEqual([
      expect.stringMatching(/^Destination/),
      expect.stringContaining('claim backups'),
    ]);
  });

  it('that is full is named', async () => {
    // the file of a device that has no room, where the file will be written
    symlinkSync('/dev/full', join(folder, 'full.part'));
    const small = new VolumeDestination(folder, 'claim backups');
    expect(await reasonOf(small.putText('full', 'x'))).toEqual([
      'DestinationFull',
      expect.stringContaining('claim backups is full'),
    ]);
  });

  it('that becomes full in the middle of a backup keeps nothing of it', async () => {
    mkdirSync(join(folder, 'filling', 'b'), { recursive: true });
    symlinkSync('/dev/full', join(folder, 'filling', 'b', 'manifest.json.part'));
    const small = new VolumeDestination(join(folder, 'filling'), 'claim backups');
    const stored = store(small, manifest('b', '2026-01-01T00:00:00Z'), archiveFile);
    expect((await reasonOf(stored))[0]).toBe('DestinationFull');
    expect(await small.folders()).toEqual([]);
  });
});

it('a bucket whose connection breaks off while a backup is read is named, and not the backup', async () => {
  const now = new Date();
  const authority = await createAuthority({ commonName: 'storage', now, days: 1 });
  const names = { commonName: 'localhost', uris: [], dnsNames: ['localhost'] };
  const { certificatePem, keyPem } = await issueCertificate({ authority, now, days: 1, ...names, usages: ['server'] });
  const server = createServer({ cert: certificatePem, key: keyPem }, (_, response) => {
    response.writeHead(200, { 'content-length': archive.length }).write('half');
  });
  try {
    await new Promise<void>((resolve) => server.listen(0, 'localhost', resolve));
    const destination = new S3Destination({
      endpoint: `https://localhost:${(server.address() as AddressInfo).port}`,
      bucket: 'backups',
      folder: 'nightly',
      region: 'us-east-1',
      credentials: { accessKeyId: 'tester', secretAccessKey: 'of-this-test-only' },
      ca: authority.certificatePem,
    });
    const received = await destination.read(`b/${ARCHIVE_FILE}`);
    server.closeAllConnections();
    const words = expect.stringContaining('bucket backups at localhost');
    expect(await reasonOf(bytes(received))).toEqual(['DestinationUnreachable', words]);
  } finally {
    server.close();
  }
});

describe.skipIf(versitygw === undefined)('a bucket of a real server (versitygw)', () => {
  let server: ChildProcess;
  let options: S3Options;
  let said = '';

  beforeAll(async () => {
    const now = new Date();
    const authority = await createAuthority({ commonName: 'storage', now, days: 1 });
    const certificate = await issueCertificate({
      authority,
      now,
      days: 1,
      commonName: 'localhost',
      uris: [],
      dnsNames: ['localhost'],
      usages: ['server'],
    });
    const [cert, key, data] = ['s3.crt', 's3.key', 's3'].map((name) => join(folder, name)) as [string, string, string];
    writeFileSync(cert, certificate.certificatePem);
    writeFileSync(key, certificate.keyPem);
    mkdirSync(join(data, 'backups'), { recursive: true });
    mkdirSync(join(folder, 'meta'));
    const port = await freePort();
    const credentials = { accessKeyId: 'tester', secretAccessKey: 'of-this-test-only' };
    server = spawn(
      versitygw!,
      [
        '--port',
        `127.0.0.1:${port}`,
        '--cert',
        cert,
        '--key',
        key,
        '--quiet',
        'posix',
        '--sidecar',
        join(folder, 'meta'),
        data,
      ],
      {
        env: { ROOT_ACCESS_KEY: credentials.accessKeyId, ROOT_SECRET_KEY: credentials.secretAccessKey },
        stdio: ['ignore', 'pipe', 'pipe'],
      },
    );
    for (const output of [server.stdout, server.stderr]) output?.on('data', (chunk) => (said += chunk));
    options = {
      endpoint: `https://localhost:${port}`,
      bucket: 'backups',
      folder: 'quorum/demo/alpha/nightly',
      region: 'us-east-1',
      credentials,
      ca: authority.certificatePem,
    };
    for (let tries = 0; tries < 100; tries += 1) {
      const up = await new S3Destination(options).folders().then(
        () => true,
        (error) => error.reason !== 'DestinationUnreachable',
      );
      if (up || server.exitCode !== null) break;
      await sleep(100);
    }
  });
  afterAll(() => void server?.kill());

  it('keeps, lists and removes backups, and nothing else', () => {
    expect(server.exitCode, said).toBeNull();
    return whatItDoes(new S3Destination(options));
  });

  it('takes large archives in parts', async () => {
    const destination = new S3Destination({ ...options, folder: 'parts', partBytes: 5 * 1024 * 1024 });
    await store(destination, manifest('b', '2026-01-01T00:00:00Z'), archiveFile);
    expect((await bytes(await destination.read(`b/${ARCHIVE_FILE}`))).equals(archive)).toBe(true);
  });

  it.each([
    [
      'wrong credentials',
      { credentials: { accessKeyId: 'tester', secretAccessKey: 'wrong' } },
      'DestinationRefused',
      'of the Secret',
    ],
    ['no such bucket', { bucket: 'other' }, 'DestinationRefused', 'make the bucket'],
    ['nobody there', { endpoint: 'https://localhost:1' }, 'DestinationUnreachable', 'cannot be reached'],
    ['an authority that is not trusted', { ca: undefined }, 'DestinationUnreachable', 'certificate'],
  ])('%s is named', async (_, change, reason, words) => {
    const destination = new S3Destination({ ...options, ...change } as S3Options);
    expect(await reasonOf(destination.putText('b/x', 'x'))).toEqual([reason, expect.stringContaining(words)]);
    expect(await reasonOf(list(destination))).toEqual([reason, expect.stringContaining(words)]);
  });
});
