import { type ChildProcess, execFile, spawn } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { uids } from '@quorum-operator/common/base/names.ts';
import { type Ca, createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { signer } from '../../../../test/hsm-signer/fixtures.ts';
import { parentOf } from '../parent.ts';
import { postgresStatefulSet } from './postgres.ts';
import { databaseCommonName, postgresConfigMap, postgresPaths } from './postgres-config.ts';

const run = promisify(execFile);

const versions = existsSync('/usr/lib/postgresql') ? readdirSync('/usr/lib/postgresql').sort() : [];
const binaries = versions.length > 0 ? `/usr/lib/postgresql/${versions.at(-1)}/bin` : undefined;
/** The pod's uid. As in the official image, it has no passwd entry. */
const user = { uid: uids.postgres, gid: uids.postgres };
const runnable =
  binaries !== undefined &&
  existsSync(join(binaries, 'initdb')) &&
  globSync('/usr/lib/*/libnss_wrapper.so').length > 0 &&
  process.getuid!() === 0;
const asInPod = { ...user, cwd: '/', env: { PATH: `${binaries}:/usr/bin:/bin` } };

interface Caller {
  /** Common name of the client certificate. */
  readonly certificate: string;
  readonly issuer?: 'own' | 'other';
  readonly role?: string;
  readonly database?: string;
  readonly mode?: 'verify-full' | 'disable';
}

const own: Caller = { certificate: databaseCommonName('alpha-signer') };

describe.runIf(runnable)("the signer database, started by its pod's script", () => {
  let folder: string;
  let server: ChildProcess;
  let output = '';
  let port: number;
  let query: (sql: string, caller: Caller) => Promise<string>;
  let trust: Ca;

  function localPath(path: string): string {
    return join(folder, path.slice(1));
  }

  const script = (): string => localPath(`${postgresPaths.config}/start.sh`);

  async function startAndWait(): Promise<void> {
    output = '';
    server = start();
    await vi.waitFor(() => expect(output).toMatch(/ready to accept connections/), { timeout: 60_000, interval: 100 });
  }

  async function refusal(): Promise<string> {
    await expect(run('/bin/sh', [script()], asInPod)).rejects.toMatchObject({ code: 1 });
    return readFileSync(localPath(postgresPaths.terminationMessage), 'utf8');
  }

  function start(): ChildProcess {
    const child = spawn('/bin/sh', [script()], { ...asInPod, stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [child.stdout!, child.stderr!]) stream.on('data', (chunk) => (output += chunk));
    return child;
  }

  async function stop(child: ChildProcess): Promise<void> {
    const ended = new Promise((resolve) => child.once('exit', resolve));
    child.kill('SIGINT');
    await ended;
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'postgres-'));
    chmodSync(folder, 0o755);
    port = await freePort();
    const now = new Date();
    const ca = await createCa({ commonName: 'alpha', now, days: 1 });
    trust = ca;
    const otherCa = await createCa({ commonName: 'bravo', now, days: 1 });
    const tls = await issueCertificate({
      ca,
      now,
      days: 1,
      commonName: 'db',
      dnsNames: ['localhost'],
      usages: ['server'],
    });
    const config = postgresConfigMap(parentOf(signer())).data!;
    const moved = (text: string) =>
      Object.values(postgresPaths)
        .sort((a, b) => b.length - a.length)
        .reduce((all, path) => all.replaceAll(new RegExp(`(?<![\\w/])${path}`, 'g'), localPath(path)), text)
        .replace('port = 5432', `port = ${port}`)
        .replace('sleep 30', 'sleep 1');
    const files: Record<string, string> = {
      ...Object.fromEntries(
        Object.entries(config).map(([name, text]) => [`${postgresPaths.config}/${name}`, moved(text)]),
      ),
      [`${postgresPaths.tls}/tls.crt`]: tls.certificatePem,
      [`${postgresPaths.tls}/tls.key`]: tls.keyPem,
      [`${postgresPaths.organizationCa}/ca.crt`]: ca.certificatePem,
    };
    for (const path of [postgresPaths.config, postgresPaths.tls, postgresPaths.organizationCa]) {
      mkdirSync(localPath(path), { recursive: true });
    }
    for (const path of [postgresPaths.volume, postgresPaths.run, dirname(postgresPaths.terminationMessage)]) {
      mkdirSync(localPath(path), { recursive: true });
      chownSync(localPath(path), user.uid, user.gid);
    }
    // In a stored PVC, containerd can have left the root-owned mount point of the official image's VOLUME.
    mkdirSync(localPath(postgresPaths.data));
    for (const [path, text] of Object.entries(files)) writeFileSync(localPath(path), text);
    // Like the kubelet, make the Secret's file owned by root and readable by the pod's group.
    chownSync(localPath(`${postgresPaths.tls}/tls.key`), 0, user.gid);
    chmodSync(localPath(`${postgresPaths.tls}/tls.key`), 0o440);

    writeFileSync(join(folder, 'ca.crt'), ca.certificatePem);
    query = async (
      sql,
      { certificate, issuer = 'own', role = 'signer', database = 'signer', mode = 'verify-full' },
    ) => {
      const leaf = await issueCertificate({
        ca: issuer === 'own' ? ca : otherCa,
        now,
        days: 1,
        commonName: certificate,
        usages: ['client'],
      });
      writeFileSync(join(folder, 'client.crt'), leaf.certificatePem);
      writeFileSync(join(folder, 'client.key'), leaf.keyPem, { mode: 0o600 });
      const target = `host=localhost port=${port} user=${role} dbname=${database} sslmode=${mode}`;
      const tls = ['sslcert=client.crt', 'sslkey=client.key', 'sslrootcert=ca.crt'].join(' ');
      const args = [
        '--no-psqlrc',
        '--tuples-only',
        '--no-align',
        '--quiet',
        '--dbname',
        `${target} ${tls}`,
        '--command',
        sql,
      ];
      const { stdout } = await run(join(binaries!, 'psql'), args, { cwd: folder, env: {} });
      return stdout.trim();
    };
    await startAndWait();
  });

  afterAll(async () => {
    await stop(server);
    rmSync(folder, { recursive: true, force: true });
  });

  it("accepts the signer's certificate over TLS 1.3 and lets it create tables as a non-superuser", async () => {
    await query('CREATE TABLE kept (value int); INSERT INTO kept VALUES (42)', own);
    expect(await query('SELECT version FROM pg_stat_ssl WHERE pid = pg_backend_pid()', own)).toBe('TLSv1.3');
    expect(await query('SELECT rolsuper FROM pg_roles WHERE rolname = current_user', own)).toBe('f');
  });

  it('passes its probes without a passwd entry, and logs no error for them', async () => {
    await expect(run('id', ['-un'], asInPod)).rejects.toThrow(/cannot find name for user ID/);
    const plan = { image: 'postgres:15', storage: { size: '1Gi' }, regions: [] } as const;
    const [container] = postgresStatefulSet(parentOf(signer()), plan).spec.template.spec.containers;
    const here: Record<string, string> = { [postgresPaths.run]: localPath(postgresPaths.run), 5432: String(port) };
    for (const probe of ['startupProbe', 'readinessProbe', 'livenessProbe'] as const) {
      const [program, ...args] = container![probe]!.exec!.command!.map((arg) => here[arg] ?? arg);
      await expect(run(program!, args, asInPod)).resolves.toEqual({ stdout: '', stderr: '' });
    }
    await query("DO $$ BEGIN RAISE LOG 'after the probes'; END $$", own);
    await expect.poll(() => output).toContain('after the probes');
    expect(output).not.toMatch(/FATAL|ERROR/);
  });

  it.each(['', 'signer'])('refuses a login through the socket with password "%s"', async (password) => {
    const args = ['--no-password', '--host', localPath(postgresPaths.run), '--port', String(port), '-U', 'signer'];
    const env = { ...asInPod.env, PGPASSWORD: password };
    await expect(run('psql', [...args, '--command', 'SELECT 1'], { ...asInPod, env })).rejects.toThrow(
      /no password supplied|password authentication failed/,
    );
  });

  it.each<[string, Caller]>([
    ["a node's certificate from the same CA, even if the node is named signer", { certificate: 'signer' }],
    ["another signer's certificate", { certificate: databaseCommonName('bravo-signer') }],
    ['a certificate from another CA', { ...own, issuer: 'other' }],
    ['the right certificate as superuser', { ...own, role: 'postgres', database: 'postgres' }],
    ['a connection without TLS', { ...own, mode: 'disable' }],
  ])('refuses %s', async (_, caller) => {
    await expect(query('SELECT 1', caller)).rejects.toThrow(/FATAL|certificate|alert/);
  });

  it('reloads its certificate and CA without dropping an open connection', async () => {
    const now = new Date();
    const fresh = await createCa({ commonName: 'alpha', unit: 'since now', now, days: 1 });
    const issue = (ca: Ca, commonName: string, usage: 'server' | 'client') =>
      issueCertificate({ ca, now, days: 1, commonName, dnsNames: ['localhost'], usages: [usage] });
    const caller = async (name: string, ca: Ca, trusted: Ca): Promise<string[]> => {
      const { certificatePem, keyPem } = await issue(ca, own.certificate, 'client');
      writeFileSync(join(folder, `${name}.crt`), certificatePem);
      writeFileSync(join(folder, `${name}.key`), keyPem, { mode: 0o600 });
      writeFileSync(join(folder, `${name}-ca.crt`), trusted.certificatePem);
      const files = `sslcert=${name}.crt sslkey=${name}.key sslrootcert=${name}-ca.crt`;
      const target = `host=localhost port=${port} user=signer dbname=signer sslmode=verify-full ${files}`;
      return ['--no-psqlrc', '--tuples-only', '--no-align', '--quiet', '--dbname', target];
    };
    const once = (args: string[]) =>
      run(join(binaries!, 'psql'), [...args, '--command', 'SELECT 1'], { cwd: folder, env: {} });
    const before = await caller('before', trust, trust);
    const after = await caller('after', fresh, fresh);

    const kept = spawn(join(binaries!, 'psql'), before, { cwd: folder, env: {}, stdio: ['pipe', 'pipe', 'inherit'] });
    let received = '';
    kept.stdout.on('data', (chunk) => (received += chunk));
    const queryBackendPid = async (lines: number) => {
      kept.stdin.write('SELECT pg_backend_pid();\n');
      await vi.waitFor(() => expect(received.match(/\n/g)).toHaveLength(lines), { timeout: 30_000 });
    };
    await queryBackendPid(1);
    await expect(once(after)).rejects.toThrow(/certificate verify failed/);

    // As in a CA rotation: trust both CAs, then renew the server certificate.
    writeFileSync(localPath(`${postgresPaths.organizationCa}/ca.crt`), fresh.certificatePem + trust.certificatePem);
    const renewed = await issue(fresh, 'db', 'server');
    writeFileSync(localPath(`${postgresPaths.tls}/tls.key`), renewed.keyPem);
    writeFileSync(localPath(`${postgresPaths.tls}/tls.crt`), renewed.certificatePem);
    await vi.waitFor(() => once(after), { timeout: 30_000, interval: 200 });
    // A client that trusts only the old CA cannot connect, but the open connection survives.
    await expect(once(before)).rejects.toThrow(/certificate/);
    await queryBackendPid(2);
    expect(new Set(received.trim().split('\n')).size).toBe(1);
    kept.stdin.end();
    writeFileSync(join(folder, 'ca.crt'), fresh.certificatePem);
  });

  it('refuses a volume of another major version or without PG_VERSION, and keeps the data', async () => {
    await stop(server);
    const versionFile = localPath(`${postgresPaths.data}/PG_VERSION`);
    const version = readFileSync(versionFile, 'utf8');
    writeFileSync(versionFile, '11\n');
    expect(await refusal()).toMatch(new RegExp(`PostgreSQL 11\\b.*PostgreSQL ${version.trim()}\\b.*postgres:11`));
    writeFileSync(versionFile, version);

    renameSync(versionFile, `${versionFile}.away`);
    expect(await refusal()).toContain('PG_VERSION');
    renameSync(`${versionFile}.away`, versionFile);

    await startAndWait();
    expect(await query('SELECT value FROM kept', own)).toBe('42');
  });

  it('starts with its data after the kubelet applies fsGroup to the volume', async () => {
    await stop(server);
    await run('chmod', ['-R', 'g+rwX', localPath(postgresPaths.volume)]);
    await startAndWait();
    expect(await query('SELECT value FROM kept', own)).toBe('42');
  });
});
