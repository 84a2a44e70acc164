/** A real S3 server with Object Lock and STS, on loopback. */
import { spawn } from 'node:child_process';
import { generateKeyPairSync, randomBytes, randomUUID, sign } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { S3 } from '@aws-sdk/client-s3';
import { createS3Client } from '../src/formats/backup/s3-client.ts';
import { createCa, issueCertificate } from '../src/formats/x509.ts';
import { freePort } from './programs/free-port.ts';
import { poll } from './until.ts';

export const ROLE_ARN = 'arn:aws:iam::111122223333:role/quorum-backup';
/** The only subject that the role trusts. */
export const TRUSTED_SUBJECT = 'system:serviceaccount:demo-alpha:nightly.backup-token';
const AUDIENCE = 'sts.amazonaws.com';
const SERVICES = ['master', 'volume', 'filer', 's3'] as const;

export interface SeaweedFs {
  /** URL of S3 and STS. */
  readonly endpoint: string;
  readonly ca: string;
  /** Certificate for additional test servers on localhost and its subdomains. */
  readonly tls: { readonly cert: string; readonly key: string };
  /** Access keys with full permissions. */
  readonly keys: { readonly accessKeyId: string; readonly secretAccessKey: string };
  readonly admin: S3;
  /** Signs a token as a Kubernetes API server would. By default the role accepts it. */
  token(claims?: object): string;
  stop(): Promise<void>;
}

/**
 * Starts with the buckets `backups`, which the role may use, and `locked`, which has a default Object Lock retention.
 * Uploads block until the server has run for 15 seconds.
 */
export async function startSeaweedFs(weed: string): Promise<SeaweedFs> {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-seaweedfs-'));
  const { ca, tls } = await certificates();
  const issuer = await issuerStandIn();
  const keys = { accessKeyId: 'tester', secretAccessKey: randomBytes(16).toString('hex') };
  const credentials = [{ accessKey: keys.accessKeyId, secretKey: keys.secretAccessKey }];
  const files = {
    's3.cert.file': tls.cert,
    's3.key.file': tls.key,
    's3.config': JSON.stringify({ identities: [{ name: 'tester', credentials, actions: ['Admin'] }] }),
    's3.iam.config': JSON.stringify(iamConfig(issuer.url)),
  };
  const flags: Record<string, string | number> = {
    ip: '127.0.0.1',
    'ip.bind': '127.0.0.1',
    'master.telemetry': 'false',
    dir: folder,
    'master.peers': 'none',
    'master.volumeSizeLimitMB': 64,
    'volume.max': 64,
    'volume.minFreeSpace': '100MiB',
    'filer.localSocket': join(folder, 'filer.sock'),
    s3: 'true',
    's3.localSocket': join(folder, 's3.sock'),
    's3.port.iceberg': 0,
    's3.domainName': 's3.localhost',
  };
  for (const [flag, content] of Object.entries(files)) {
    flags[flag] = join(folder, flag);
    writeFileSync(join(folder, flag), content);
  }
  for (const service of SERVICES)
    for (const flag of [`${service}.port`, `${service}.port.grpc`]) flags[flag] = await freePort();
  const args = Object.entries(flags).map(([flag, value]) => `-${flag}=${value}`);
  const server = spawn(weed, ['-logtostderr', 'server', ...args], {
    cwd: folder,
    env: { HOME: folder, TMPDIR: folder },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let log = '';
  server.stderr.on('data', (chunk) => (log = `${log}${chunk}`.slice(-4000)));
  const exited = once(server, 'exit');
  const endpoint = `https://localhost:${flags['s3.port']}`;
  const admin = await createS3Client({ endpoint, region: 'us-east-1', credentials: keys, ca, retryDelayMs: 10 });
  const stop = async (): Promise<void> => {
    admin.destroy();
    issuer.close();
    server.kill('SIGKILL');
    await exited;
    rmSync(folder, { recursive: true, force: true });
    // No flag changes the location of these sockets.
    for (const service of SERVICES)
      rmSync(`/tmp/seaweedfs-${service}-grpc-${flags[`${service}.port.grpc`]}.sock`, { force: true });
  };
  try {
    const isUp = async () => server.exitCode !== null || Boolean(await admin.listBuckets());
    await poll(isUp, { timeoutMs: 100_000, what: 'SeaweedFS' });
    await createBuckets(admin);
  } catch (error) {
    await stop();
    throw new Error(`SeaweedFS did not start: ${(error as Error).message}\n${log}`);
  }
  return { endpoint, ca, tls, keys, admin, token: issuer.token, stop };
}

async function createBuckets(admin: S3): Promise<void> {
  await admin.createBucket({ Bucket: 'backups' });
  await admin.createBucket({ Bucket: 'locked', ObjectLockEnabledForBucket: true });
  await admin.putObjectLockConfiguration({
    Bucket: 'locked',
    ObjectLockConfiguration: {
      ObjectLockEnabled: 'Enabled',
      Rule: { DefaultRetention: { Mode: 'COMPLIANCE', Days: 1 } },
    },
  });
}

async function certificates(): Promise<Pick<SeaweedFs, 'ca' | 'tls'>> {
  const now = new Date();
  const ca = await createCa({ commonName: 'storage', now, days: 1 });
  const names = { commonName: 'localhost', dnsNames: ['localhost', 'backups.s3.localhost'] };
  const { certificatePem, keyPem } = await issueCertificate({ ca, now, days: 1, ...names, usages: ['server'] });
  return { ca: ca.certificatePem, tls: { cert: certificatePem, key: keyPem } };
}

/** Stands in for the OIDC issuer of a cluster: it publishes one key and signs with it. */
async function issuerStandIn(): Promise<{ url: string; token: SeaweedFs['token']; close(): void }> {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const header = { alg: 'RS256', kid: 'test' };
  const jwks = JSON.stringify({ keys: [{ ...publicKey.export({ format: 'jwk' }), ...header, use: 'sig' }] });
  const server = createServer((_, response) => response.end(jwks)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const token = (claims: object = {}): string => {
    const iat = Math.floor(Date.now() / 1000);
    const payload = { iss: url, sub: TRUSTED_SUBJECT, aud: [AUDIENCE], iat, exp: iat + 3600, jti: randomUUID() };
    const parts = [header, { ...payload, ...claims }];
    const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    return `${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}`;
  };
  return { url, token, close: () => server.close().closeAllConnections() };
}

function iamConfig(issuer: string): object {
  const policy = (...Statement: object[]) => ({ Version: '2012-10-17', Statement });
  const signingKey = randomBytes(32).toString('base64');
  return {
    sts: { tokenDuration: '1h', maxSessionLength: '12h', issuer: 'seaweedfs-sts', signingKey },
    providers: [{ name: 'cluster', type: 'oidc', config: { issuer, clientId: AUDIENCE, jwksUri: `${issuer}/jwks` } }],
    policy: { defaultEffect: 'Deny' },
    roles: [
      {
        roleName: 'quorum-backup',
        roleArn: ROLE_ARN,
        attachedPolicies: ['backups'],
        trustPolicy: policy({
          Effect: 'Allow',
          Principal: { Federated: 'cluster' },
          Action: ['sts:AssumeRoleWithWebIdentity'],
          Condition: { StringEquals: { 'oidc:sub': TRUSTED_SUBJECT } },
        }),
      },
    ],
    policies: [
      {
        name: 'backups',
        document: policy({
          Effect: 'Allow',
          Action: [
            ...['s3:PutObject', 's3:GetObject', 's3:DeleteObject', 's3:AbortMultipartUpload', 's3:ListBucket'],
            // Amazon S3 counts these as s3:PutObject.
            ...['s3:CreateMultipartUpload', 's3:UploadPart', 's3:CompleteMultipartUpload'],
          ],
          Resource: ['arn:aws:s3:::backups', 'arn:aws:s3:::backups/*'],
        }),
      },
    ],
  };
}
