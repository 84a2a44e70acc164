import { createHash, randomBytes, randomUUID } from 'node:crypto';
import dns from 'node:dns';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { savedAs } from '../../../test/key-file-fixture.ts';
import { freePort } from '../../../test/programs/free-port.ts';
import { programForTests } from '../../../test/programs-fixture.ts';
import { type Exchange, errorReply, type Fault, startFaultyProxy } from '../../../test/s3-fault-proxy.ts';
import { ROLE_ARN, type SeaweedFs, startSeaweedFs } from '../../../test/seaweedfs-fixture.ts';
import { ARCHIVE_FILE, bytes } from './archive.ts';
import { type Destination, list, readManifest, remove, store } from './destination.ts';
import { AccessDeniedError } from './failure.ts';
import type { Manifest } from './manifest.ts';
import { openDestination } from './open-destination.ts';
import { S3Destination, type S3Options } from './s3.ts';
import { VolumeDestination } from './volume.ts';

const weed = await programForTests('weed');
const folder = mkdtempSync(join(tmpdir(), 'quorum-destination-'));
const archive = randomBytes(6 * 1024 * 1024 + 17);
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

async function expectBackupLifecycle(destination: Destination): Promise<void> {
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
  await expect(readManifest(destination, 'b3')).rejects.toThrow(/no backup.* b3/);
  await expect(store(destination, manifest('b2', '2026-01-03T00:00:00Z'), archiveFile)).rejects.toThrow(/already.* b2/);
  expect((await readManifest(destination, 'b2')).time).toBe('2026-01-02T00:00:00Z');
  await remove(destination, 'b1');
  await remove(destination, 'somebody-elses');
  expect((await list(destination)).map(({ name }) => name)).toEqual(['b2']);
  expect(await destination.getText('somebody-elses/file')).toBe('x');
}

describe('a volume', () => {
  it('stores, lists and removes backups without touching other files', () =>
    expectBackupLifecycle(new VolumeDestination(join(folder, 'volume'), 'claim backups')));

  it('names an unwritable volume in the error', async () => {
    const destination = new VolumeDestination(join(archiveFile, 'no-folder'), 'claim backups');
    expect(await reasonOf(destination.putText('b/x', ''))).toEqual([
      expect.stringMatching(/^Destination/),
      expect.stringContaining('claim backups'),
    ]);
  });

  it('reports DestinationFull when it is full', async () => {
    // Redirect the temporary file to /dev/full.
    symlinkSync('/dev/full', join(folder, 'full.part'));
    const small = new VolumeDestination(folder, 'claim backups');
    expect(await reasonOf(small.putText('full', 'x'))).toEqual([
      'DestinationFull',
      expect.stringContaining('claim backups'),
    ]);
  });

  it('keeps no partial backup when it fills up during a write', async () => {
    mkdirSync(join(folder, 'filling', 'b'), { recursive: true });
    symlinkSync('/dev/full', join(folder, 'filling', 'b', 'manifest.json.part'));
    const small = new VolumeDestination(join(folder, 'filling'), 'claim backups');
    const stored = store(small, manifest('b', '2026-01-01T00:00:00Z'), archiveFile);
    expect((await reasonOf(stored))[0]).toBe('DestinationFull');
    expect(await small.folders()).toEqual([]);
  });
});

describe.skipIf(weed === undefined)('a bucket of a real server (SeaweedFS)', () => {
  /** Splits the test archive into two parts. */
  const IN_PARTS = { partBytes: 5 * 1024 * 1024 };
  const ARCHIVE = `b/${ARCHIVE_FILE}`;
  let server: SeaweedFs;

  beforeAll(async () => {
    server = await startSeaweedFs(weed!);
  });
  afterAll(() => server?.stop());

  const bucket = (changes: Partial<S3Options> = {}) =>
    new S3Destination({
      endpoint: server.endpoint,
      bucket: 'backups',
      folder: `quorum/${randomUUID()}`,
      region: 'us-east-1',
      credentials: server.keys,
      ca: server.ca,
      retryDelayMs: 1,
      ...changes,
    });
  const proxy = async (fault?: Fault) => {
    const started = await startFaultyProxy(server, fault);
    onTestFinished(started.close);
    return started;
  };
  const storeArchive = (destination: Destination) =>
    store(destination, manifest('b', '2026-01-01T00:00:00Z'), archiveFile);
  const holdsArchive = async (destination: Destination) =>
    (await bytes(await destination.read(ARCHIVE))).equals(archive);
  /** Fails the first two attempts of every request. */
  const twice =
    (fault: Fault): Fault =>
    (request, forward) =>
      /attempt=[12];/.test(String(request.headers['amz-sdk-request'])) ? fault(request, forward) : forward();

  it('stores, lists and removes backups without touching other files', () => expectBackupLifecycle(bucket()));

  it('lists all pages', async () => {
    const page = (name: string, next = '') =>
      `<ListBucketResult><CommonPrefixes><Prefix>pages/${name}/</Prefix></CommonPrefixes>${next}</ListBucketResult>`;
    const { endpoint } = await proxy(({ url }) => ({
      status: 200,
      body:
        url.searchParams.get('continuation-token') === 'a+&='
          ? page('b')
          : page('a', '<NextContinuationToken>a+&amp;=</NextContinuationToken>'),
    }));
    expect(await bucket({ endpoint, folder: 'pages' }).folders()).toEqual(['a', 'b']);
  });

  it('resolves dot segments of a prefix as in a URL', async () => {
    await bucket({ folder: './dots/a/../b' }).putText('c/x', 'x');
    expect(await bucket({ folder: 'dots/b' }).getText('c/x')).toBe('x');
  });

  it('can be addressed by host name', async () => {
    const { lookup } = dns;
    const resolver = vi
      .spyOn(dns, 'lookup')
      .mockImplementation(((_: string, options: object, done: () => void) =>
        lookup('127.0.0.1', options, done)) as typeof lookup);
    onTestFinished(() => resolver.mockRestore());
    const { endpoint, requests } = await proxy();
    const named = bucket({ endpoint: endpoint.replace('//', '//s3.'), folder: 'named', virtualHosted: true });
    await named.putText('b/x', 'x');
    expect([requests[0]!.headers.host?.split(':')[0], requests[0]!.url.pathname]).toEqual([
      'backups.s3.localhost',
      '/named/b/x',
    ]);
    expect(await named.folders()).toEqual(['b']);
    expect(await bucket({ folder: 'named' }).getText('b/x')).toBe('x');
  });

  describe.each([
    ['uploaded in one piece', {}, 2],
    ['uploaded in parts', IN_PARTS, 3],
  ])('an archive %s', (_, parts, uploads) => {
    it('locks the archive in a bucket with Object Lock, so that it outlives its removal', async () => {
      const [Bucket, prefix] = ['locked', randomUUID()];
      const destination = bucket({ ...parts, bucket: Bucket, folder: prefix });
      await storeArchive(destination);
      expect(await holdsArchive(destination)).toBe(true);
      const object = { Bucket, Key: `${prefix}/${ARCHIVE}` };
      const { VersionId, ObjectLockMode } = await server.admin.headObject(object);
      expect(ObjectLockMode).toBe('COMPLIANCE');
      await remove(destination, 'b');
      expect(await list(destination)).toEqual([]);
      await expect(server.admin.deleteObject({ ...object, VersionId })).rejects.toThrow('Access Denied');
      expect((await server.admin.headObject({ ...object, VersionId })).ContentLength).toBe(archive.length);
    });

    it('carries Content-MD5 and a signed SHA-256, and nothing that compatible servers reject', async () => {
      const { endpoint, requests } = await proxy();
      const destination = bucket({ ...parts, endpoint });
      await storeArchive(destination);
      await list(destination);
      await remove(destination, 'b');
      const puts = requests.filter(({ method }) => method === 'PUT');
      expect(puts).toHaveLength(uploads);
      for (const { headers, body } of puts) {
        expect(headers['content-md5']).toBe(createHash('md5').update(body).digest('base64'));
        expect(headers['x-amz-content-sha256']).toBe(createHash('sha256').update(body).digest('hex'));
      }
      const names = requests.flatMap(({ headers, url }) => [...Object.keys(headers), ...url.searchParams.keys()]);
      expect(names.filter((name) => /checksum|trailer|encoding|^expect$|^x-id$/.test(name))).toEqual([]);
    });

    it('refuses an upload that is corrupted in transit, and leaves no parts behind', async () => {
      const { endpoint } = await proxy(({ method, body }, forward) => {
        if (method === 'PUT') body[0] = body[0]! ^ 1;
        return forward();
      });
      const prefix = randomUUID();
      const destination = bucket({ ...parts, endpoint, folder: prefix });
      expect(await reasonOf(storeArchive(destination))).toEqual(['DestinationRefused', expect.any(String)]);
      expect(await destination.size(ARCHIVE)).toBeUndefined();
      expect((await server.admin.listMultipartUploads({ Bucket: 'backups', Prefix: prefix })).Uploads ?? []).toEqual(
        [],
      );
    });
  });

  it.each<[string, Fault]>([
    ['SlowDown', () => errorReply(503, 'SlowDown')],
    ["a load balancer's 503 page", () => ({ status: 503, body: '<html><body>Unavailable<hr></body></html>' })],
    ['a reset connection', () => 'reset'],
    ['a lost response', (_, forward) => forward().then(() => 'reset')],
  ])('retries every kind of request after %s', async (_, fault) => {
    const destination = bucket({ ...IN_PARTS, endpoint: (await proxy(twice(fault))).endpoint });
    await storeArchive(destination);
    expect(await list(destination)).toMatchObject([{ name: 'b' }]);
    expect(await holdsArchive(destination)).toBe(true);
    expect(await destination.size(ARCHIVE)).toBe(archive.length);
    await remove(destination, 'b');
    expect(await list(destination)).toEqual([]);
  });

  it('concurrent requests do not share a retry budget', async () => {
    const destination = bucket({ endpoint: (await proxy(twice(() => errorReply(500, 'InternalError')))).endpoint });
    const texts = await Promise.all(Array.from({ length: 40 }, () => destination.getText('b/x')));
    expect(new Set(texts)).toEqual(new Set([undefined]));
  });

  const completes = ({ method, url }: Exchange) => method === 'POST' && url.searchParams.has('uploadId');

  it.each<[string, Fault, unknown]>([
    ['an error with status 200', () => errorReply(200, 'InternalError'), ['DestinationRefused', expect.any(String)]],
    ['NoSuchUpload', () => errorReply(404, 'NoSuchUpload'), ['DestinationRefused', expect.any(String)]],
    ['NoSuchUpload after it succeeded', (_, forward) => forward().then(() => errorReply(404, 'NoSuchUpload')), 'none'],
  ])('determines whether an upload completed after %s', async (_, fault, failure) => {
    const { endpoint } = await proxy((request, forward) => (completes(request) ? fault(request, forward) : forward()));
    expect(await reasonOf(storeArchive(bucket({ ...IN_PARTS, endpoint })))).toEqual(failure);
  });

  describe('an interrupted download', () => {
    const stored = { folder: 'downloads' };
    beforeAll(() => storeArchive(bucket(stored)));

    it('continues where it stopped, as long as it makes progress', async () => {
      const { endpoint, requests } = await proxy(async ({ url }, forward) => ({
        ...(await forward()),
        breakAfter: url.pathname.endsWith('.json') ? 40 : 700_000,
      }));
      const destination = bucket({ ...stored, endpoint });
      expect(await holdsArchive(destination)).toBe(true);
      expect(requests.length).toBeGreaterThan(8);
      expect(await readManifest(destination, 'b')).toEqual(manifest('b', '2026-01-01T00:00:00Z'));
    });

    it.each<[string, Fault]>([
      ['makes no progress', async (_, forward) => ({ ...(await forward()), breakAfter: 0 })],
      [
        'starts over instead of sending the rest',
        ({ headers }) => ({
          status: 200,
          headers: { 'content-length': String(archive.length) },
          body: archive,
          ...(headers.range ? {} : { breakAfter: 700_000 }),
        }),
      ],
    ])('reports the bucket as unreachable if the server %s', async (_, fault) => {
      const destination = bucket({ ...stored, endpoint: (await proxy(fault)).endpoint });
      const message = expect.stringMatching(/bucket backups.*localhost/);
      expect(await reasonOf(holdsArchive(destination))).toEqual(['DestinationUnreachable', message]);
    });

    it('does not resume a download with the bytes of another object', async () => {
      const location = { folder: randomUUID() };
      await bucket(location).putText('b/x', 'the first text');
      const { endpoint } = await proxy(async ({ headers }, forward) => {
        if (!headers.range) return { ...(await forward()), breakAfter: 4 };
        await bucket(location).putText('b/x', 'one other text');
        return forward();
      });
      await expect(bucket({ ...location, endpoint }).getText('b/x')).rejects.toThrow('PreconditionFailed');
    });
  });

  it.each([
    [503, 'SlowDown', 'DestinationRefused', 6],
    [500, 'InternalError', 'DestinationRefused', 6],
    [429, 'TooManyRequests', 'DestinationRefused', 6],
    [403, 'AccessDenied', 'DestinationRefused', 1],
    [403, 'QuotaExceeded', 'DestinationFull', 1],
    [507, 'XMinioStorageFull', 'DestinationFull', 1],
    [301, 'PermanentRedirect', 'DestinationRefused', 1],
  ])('a persistent %i %s is reported as %s after %i attempts', async (status, code, reason, attempts) => {
    const { endpoint, requests } = await proxy(() => errorReply(status, code));
    const failure = await reasonOf(bucket({ endpoint }).putText('b/x', 'x'));
    expect([failure, requests.length]).toEqual([[reason, expect.stringContaining(`refused: ${code}`)], attempts]);
  });

  it.each<[string, () => Promise<Partial<S3Options>>, string, string]>([
    [
      'a wrong key',
      async () => ({ credentials: { ...server.keys, secretAccessKey: 'wrong' } }),
      'DestinationRefused',
      'secretAccessKey',
    ],
    ['a missing bucket', async () => ({ bucket: 'other' }), 'DestinationRefused', 'NoSuchBucket'],
    [
      'a closed port',
      async () => ({ endpoint: `https://localhost:${await freePort()}` }),
      'DestinationUnreachable',
      'ECONNREFUSED',
    ],
    ['an untrusted CA', async () => ({ ca: undefined }), 'DestinationUnreachable', 'certificate'],
  ])('reports the reason and cause of %s', async (_, change, reason, message) => {
    const destination = bucket(await change());
    const expected = [reason, expect.stringContaining(message)];
    expect(await reasonOf(destination.getText('b/x'))).toEqual(expected);
    expect(await reasonOf(list(destination))).toEqual(expected);
  });

  /** Opens a destination from mounted files, as a Job does. */
  function mounted(files: Record<string, string | Buffer>, changes: { endpoint?: string; bucket?: string } = {}) {
    const directory = mkdtempSync(join(folder, 'mounted-'));
    for (const [name, content] of Object.entries({ ca: server.ca, ...files }))
      writeFileSync(join(directory, name), content);
    const { endpoint = server.endpoint, bucket = 'backups' } = changes;
    const tokenFile = join(directory, 'token');
    const credentials =
      'token' in files
        ? { webIdentity: { roleArn: ROLE_ARN, tokenFile, stsEndpoint: endpoint, sessionName: 'test' } }
        : { credentialsDirectory: directory };
    const location = { endpoint, bucket, folder: randomUUID(), region: 'us-east-1', caFile: join(directory, 'ca') };
    return { destination: openDestination({ kind: 's3', ...location, ...credentials }), tokenFile };
  }

  it.each(Object.entries(savedAs))('keys, token and CA may be saved as %s', async (_, save) => {
    const { accessKeyId, secretAccessKey } = server.keys;
    for (const texts of [{ accessKeyId, secretAccessKey, sessionToken: '' }, { token: server.token() }]) {
      const files = Object.entries({ ...texts, ca: server.ca }).map(([name, text]) => [name, save(text)]);
      expect(await mounted(Object.fromEntries(files)).destination.folders()).toEqual([]);
    }
  });

  it('reads no AWS variable that configures the SDK or locates ~/.aws', async () => {
    const { env } = process;
    const read = new Set<string>();
    const get = (_: object, name: string) => {
      read.add(name);
      // Keep the SDK from contacting a metadata service even if this test fails.
      return name === 'AWS_EC2_METADATA_DISABLED' ? 'true' : name.startsWith('AWS_') ? undefined : env[name];
    };
    process.env = new Proxy<NodeJS.ProcessEnv>(env, { get });
    onTestFinished(() => {
      process.env = env;
    });
    for (const files of [server.keys, { token: server.token() }]) {
      const { destination } = mounted({ ...files });
      await destination.putText('b/x', 'x');
      expect(await list(destination)).toEqual([]);
    }
    // These affect a trace header, a warning, and a default that our timeout overrides.
    const harmless = [
      'AWS_LAMBDA_FUNCTION_NAME',
      'AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED',
      'AWS_ENABLE_DEFAULT_SOCKET_TIMEOUT_2026',
    ];
    expect(read).toContain(harmless[0]);
    expect([...read].filter((name) => name.startsWith('AWS_') && !harmless.includes(name))).toEqual([]);
  });

  describe('with a web identity', () => {
    const tokenOf = ({ body }: Exchange) => new URLSearchParams(body.toString()).get('WebIdentityToken');
    const isStsRequest = ({ method, url }: Exchange) => method === 'POST' && url.pathname === '/';

    it('stores, lists and removes backups with one STS session', async () => {
      const { endpoint, requests } = await proxy();
      await expectBackupLifecycle(mounted({ token: server.token() }, { endpoint }).destination);
      expect(requests.filter(isStsRequest)).toHaveLength(1);
    });

    it('renews credentials that are about to expire during an upload', async () => {
      const { endpoint, requests } = await proxy();
      const parts = () => requests.filter(({ method }) => method === 'PUT');
      // SeaweedFS ends a session when its token expires, and the SDK renews within the last minute.
      const readToken = () => server.token(parts().length === 0 ? { exp: Math.floor(Date.now() / 1000) + 55 } : {});
      const credentials = { roleArn: ROLE_ARN, stsEndpoint: endpoint, sessionName: 'test', readToken };
      const destination = bucket({ ...IN_PARTS, endpoint, credentials });
      await destination.putFile(ARCHIVE, archiveFile, archive.length);
      expect(new Set(parts().map(({ headers }) => headers['x-amz-security-token'])).size).toBe(2);
      expect(await holdsArchive(destination)).toBe(true);
    });

    it('renews credentials that S3 reports as expired, from the current file', async () => {
      let expired: unknown;
      const { endpoint, requests } = await proxy(({ headers }, forward) =>
        expired && headers['x-amz-security-token'] === expired ? errorReply(400, 'ExpiredToken') : forward(),
      );
      const tokens = [server.token(), server.token()];
      const { destination, tokenFile } = mounted({ token: tokens[0]! }, { endpoint });
      await destination.putText('b/x', 'x');
      expired = requests.at(-1)!.headers['x-amz-security-token'];
      writeFileSync(tokenFile, tokens[1]!);
      expect(await destination.getText('b/x')).toBe('x');
      expect(requests.filter(isStsRequest).map(tokenOf)).toEqual(tokens);
    });

    it('retries an STS request after a 503', async () => {
      const { endpoint } = await proxy(twice(() => ({ status: 503, body: '' })));
      const credentials = { roleArn: ROLE_ARN, stsEndpoint: endpoint, sessionName: 'test', readToken: server.token };
      expect(await bucket({ credentials }).folders()).toEqual([]);
    });

    it.each([
      ['another subject', { sub: 'system:serviceaccount:demo-alpha:default' }],
      ['another audience', { aud: ['https://kubernetes.default.svc'] }],
      ['an expired token', { exp: 1 }],
    ])('%s is reported as an STS refusal, not as a missing permission', async (_, claims) => {
      const token = server.token(claims);
      const error = await mounted({ token })
        .destination.folders()
        .catch((thrown: unknown) => thrown);
      const message = expect.stringMatching(/^STS.*localhost.*role\/quorum-backup.*trust policy/);
      expect(error).toMatchObject({ reason: 'DestinationRefused', message });
      expect(error).not.toBeInstanceOf(AccessDeniedError);
      expect(inspect(error, { depth: 9 })).not.toContain(token);
    });

    it('a missing permission names the role', async () => {
      const denied = mounted({ token: server.token() }, { bucket: 'locked' }).destination.putText('b/x', 'x');
      await expect(denied).rejects.toBeInstanceOf(AccessDeniedError);
      await expect(denied).rejects.toThrow(ROLE_ARN);
    });

    it('does not send a token file that contains no JWT', async () => {
      const { endpoint, requests } = await proxy();
      const { destination, tokenFile } = mounted({ token: 'AGE-SECRET-KEY-1EXAMPLE' }, { endpoint });
      await expect(destination.folders()).rejects.toThrow(new RegExp(`${tokenFile}.*JWT`));
      expect(requests).toEqual([]);
    });
  });
});
