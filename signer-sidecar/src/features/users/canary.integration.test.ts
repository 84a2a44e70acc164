/**
 * Searches logs, the database, files, environments and arguments for passwords and PINs after a user's whole lifecycle
 * at two gateway processes. Planted secrets prove that the search works.
 */

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, unlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { searchBytes, searchFiles, searchProcesses } from '../../../test/credentials/canary-fixture.ts';
import { makeIssuer, post, rpc, TestChain, TestPki, testConfig } from '../../../test/gateway/gateway-fixture.ts';
import { postgresBinaries, TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { makeTestToken, type TestToken } from '../../../test/token/softhsm-fixture.ts';

const program = fileURLToPath(new URL('../../main.ts', import.meta.url));
const random = () => Math.random().toString(36).slice(2, 12).padEnd(10, 'x');
const PASSWORD = `canary password ${random()} é`;
const NEXT_PASSWORD = `canary afterwards ${random()}`;
const ADMIN_PASSWORD = `canary administrator ${random()}`;
const PIN = `pin-${random()}`;
const NEXT_PIN = `nip-${random()}`;
const secrets = [PASSWORD, NEXT_PASSWORD, ADMIN_PASSWORD, PIN, NEXT_PIN];

describe.skipIf(postgresBinaries() === undefined)('secret leaks', () => {
  let pki: TestPki;
  let postgres: TestPostgres;
  let chain: TestChain;
  let token: TestToken;
  let issuer: Awaited<ReturnType<typeof makeIssuer>>;
  const gateways: { port: number; process: ChildProcess }[] = [];
  /** Working, home and temporary directory of the gateways. Catches files written to default locations. */
  let home: string;
  let output = '';
  /** Session secrets and invitation codes issued to the client. The gateways must not retain them either. */
  const held: string[] = [];

  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'quorum-doors-'));
    [pki, postgres, chain, token, issuer] = await Promise.all([
      TestPki.create(),
      TestPostgres.start({ migrated: true }),
      TestChain.start('istanbul'),
      makeTestToken(['default'], PIN),
      makeIssuer(),
    ]);
    unlinkSync(token.pinFile); // The fixture writes the PIN only to this file.
    for (const name of ['alpha-validator', 'alpha-member']) gateways.push(await startGatewayProcess(name));
  });

  afterAll(async () => {
    for (const { process } of gateways) process.kill('SIGKILL');
    await Promise.all([chain?.stop(), postgres?.stop()]);
    pki?.remove();
    if (token !== undefined) rmSync(token.directory, { recursive: true, force: true });
    rmSync(home, { recursive: true, force: true });
  });

  async function startGatewayProcess(name: string): Promise<{ port: number; process: ChildProcess }> {
    const port = await freePort();
    const key = token.record.keys[0]!;
    const { pinFile: _, softhsm, ...hsm } = token.options;
    const config = testConfig(pki, {
      node: { name, namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo', role: 'Member' },
      issuers: issuer.config,
      listen: { door: { host: '127.0.0.1', port }, ops: { port: 0 }, probes: { host: '127.0.0.1', port: 0 } },
      upstream: { http: chain.url },
      logging: { level: 'trace' },
      signer: {
        name: 'alpha-signer',
        accounts: [{ name: 'default', address: key.address, keyId: key.id }],
        hsm: { ...hsm, softhsm: { ...softhsm!, directory: join(token.directory, name) } },
        database: postgres.config,
      },
    });
    const file = pki.file(`${name}.json`);
    writeFileSync(file, JSON.stringify(config));
    const gateway = spawn(process.execPath, [program, 'door', '--config', file], {
      stdio: ['ignore', 'pipe', 'pipe'],
      cwd: home,
      env: { ...process.env, HOME: home, TMPDIR: home },
    });
    for (const stream of [gateway.stdout, gateway.stderr]) stream.on('data', (chunk) => (output += chunk));
    return { port, process: gateway };
  }

  async function request(user: string, at: number, method: string, path: string, body?: object, headers = {}) {
    const scope = user === 'admin' ? 'rpc://eth_* signer:admin' : 'rpc://eth_*';
    const send = { path, method, token: await issuer.token(user, scope), headers };
    const reply = await post(gateways[at]!.port, pki, body ?? '', send);
    return { status: reply.status, body: reply.body };
  }

  const transact = async (user: string, at: number, headers: Record<string, string>) => {
    const fields = { from: token.record.keys[0]!.address, to: `0x${'33'.repeat(20)}` };
    return request(user, at, 'POST', '/', rpc('eth_sendTransaction', [fields]), headers);
  };

  test('serves enrollment, signing, a transfer, a PIN change and a password change', async () => {
    await until(
      async () => {
        const bootstrapped = await request('admin', 0, 'POST', '/v1/bootstrap', {
          pin: PIN,
          password: ADMIN_PASSWORD,
        }).catch(() => undefined);
        return bootstrapped?.status === 201;
      },
      undefined,
      60_000,
    );
    // The second gateway may still be starting: it then refuses the connection, or answers 503.
    const login = () => request('admin', 1, 'POST', '/v1/sessions', { password: ADMIN_PASSWORD });
    await until(async () => (await login().catch(() => ({ status: 503 }))).status !== 503, undefined, 60_000);
    const admin = await login();
    expect(admin.status, JSON.stringify(admin.body)).toBe(201);
    const adminSession = { 'quorum-session': admin.body.secret };
    const invitation = { issuer: 'https://login.alpha.example', subject: 'alice' };
    const invited = await request('admin', 1, 'POST', '/v1/users', invitation, adminSession);
    const { code } = invited.body;
    expect((await request('alice', 0, 'POST', '/v1/enrolments', { code, password: PASSWORD })).status).toBe(201);
    const opened = await request('alice', 0, 'POST', '/v1/sessions', { password: PASSWORD });
    held.push(admin.body.secret, code, opened.body.secret);
    const session = { 'quorum-session': opened.body.secret };
    for (const at of [0, 1]) expect((await transact('alice', at, session)).body.result).toMatch(/^0x/);
    const header = { 'quorum-password': encodeURIComponent(PASSWORD) };
    expect((await transact('alice', 1, header)).body.result).toMatch(/^0x/);
    await chain.rpc('anvil_setBalance', [token.record.keys[0]!.address, '0x1']);
    const transfer = { amount: '1', receiver: `0x${'33'.repeat(20)}`, password: PASSWORD };
    let transferred: Awaited<ReturnType<typeof request>> | undefined;
    // A busy host may return 503. The idempotency key makes the retry safe.
    await until(async () => {
      transferred = await request('alice', 0, 'POST', '/v1/transfers', transfer, { 'idempotency-key': 'once' });
      return transferred.status !== 503;
    });
    expect(transferred?.body).toMatchObject({ amount: '1' });
    // Failure paths: another user's password, a misspelt field and malformed JSON.
    expect((await request('bob', 1, 'POST', '/v1/sessions', { password: PASSWORD })).status).toBe(401);
    expect((await request('alice', 0, 'POST', '/v1/sessions', { pasword: PASSWORD })).status).toBe(400);
    const broken = await post(gateways[0]!.port, pki, `{"password":"${PASSWORD}"`, {
      path: '/v1/sessions',
      token: await issuer.token('alice', 'rpc://eth_*'),
    });
    expect(broken.status).toBe(400);
    expect(broken.text).not.toContain(PASSWORD);
    const rotated = await request('admin', 0, 'POST', '/v1/pin', { pin: NEXT_PIN }, adminSession);
    expect(rotated).toMatchObject({ status: 200, body: { version: 2 } });
    for (const at of [0, 1]) expect((await transact('alice', at, session)).body.result).toMatch(/^0x/);
    const change = { password: PASSWORD, newPassword: NEXT_PASSWORD };
    expect((await request('alice', 1, 'POST', '/v1/password', change)).status).toBe(204);
    expect((await transact('alice', 1, session)).body.error.data.reason).toBe('session_invalid');
    expect((await request('alice', 0, 'POST', '/v1/sessions', { password: NEXT_PASSWORD })).status).toBe(201);
  });

  test('leaves no secret in logs, the database, files or processes, and finds planted secrets', async () => {
    const all = [...secrets, ...held];
    const folders = [pki.directory, token.directory, postgres.directory, home];
    const dump = () => pgDump(postgres);
    const clean = await searchEverywhere(all, folders, dump, () => output);
    expect(clean.found).toEqual([]);
    // Make sure that the search covered real content.
    expect(clean.files.reduce((sum, count) => sum + count)).toBeGreaterThan(100);
    expect(folders.filter((folder, index) => folder !== home && clean.files[index] === 0)).toEqual([]);
    expect(clean.processes).toBeGreaterThan(2);
    expect(dump().includes('wrapped_keys') && dump().includes('alice')).toBe(true);
    expect(output.length).toBeGreaterThan(1_000);
    await expectPlantedFound(folders, dump);
  });

  async function expectPlantedFound(folders: string[], dump: () => Buffer): Promise<void> {
    const planted = mkdtempSync(join(tmpdir(), 'quorum-planted-'));
    const file = join(pki.directory, 'planted');
    writeFileSync(file, Buffer.from(`xx${PASSWORD}`).toString('base64'));
    const bystander = spawn('sleep', ['60'], { env: { HIDDEN: PASSWORD }, argv0: `sleep ${PIN}`, stdio: 'ignore' });
    await once(bystander, 'spawn');
    psql(postgres, `CREATE TABLE planted AS SELECT '${Buffer.from(NEXT_PIN).toString('hex')}' AS text`);
    const log = () => `${output}{"msg":"${encodeURIComponent(PASSWORD)}"}`;
    try {
      const { found } = await searchEverywhere(secrets, [...folders, planted], dump, log);
      const locations = new Set(found.map(({ location }) => location));
      for (const place of [file, 'log', 'dump', `/proc/${bystander.pid}/environ`, `/proc/${bystander.pid}/cmdline`]) {
        expect(locations).toContain(place);
      }
    } finally {
      bystander.kill();
      rmSync(planted, { recursive: true });
    }
  }
});

async function searchEverywhere(
  secrets: readonly string[],
  folders: readonly string[],
  dump: () => Buffer,
  log: () => string,
) {
  const files = folders.map((folder) => searchFiles(folder, secrets));
  const processes = searchProcesses(secrets);
  return {
    found: [
      ...searchBytes('log', Buffer.from(log()), secrets),
      ...searchBytes('dump', dump(), secrets),
      ...files.flatMap(({ found }) => found),
      ...processes.found,
    ],
    files: files.map((each) => each.files),
    processes: processes.processes,
  };
}

function connection({ config }: TestPostgres) {
  const { host, port, database, user, caFile, certFile, keyFile } = config;
  const env = { PGSSLMODE: 'verify-full', PGSSLROOTCERT: caFile, PGSSLCERT: certFile, PGSSLKEY: keyFile };
  return { args: ['-h', host, '-p', String(port), '-U', user, '-d', database], env };
}

function pgDump(postgres: TestPostgres): Buffer {
  const { args, env } = connection(postgres);
  return execFileSync(join(postgresBinaries()!, 'pg_dump'), args, { env, maxBuffer: 256 * 1024 * 1024 });
}

function psql(postgres: TestPostgres, sql: string): void {
  const { args, env } = connection(postgres);
  execFileSync(join(postgresBinaries()!, 'psql'), [...args, '-q', '-c', sql], { env });
}

test('the search finds a secret in plain, hex, URL, JSON and base64 encodings', () => {
  const secret = 'canary é/+?';
  const bytes = Buffer.from(secret);
  for (const text of [
    `x${secret}x`,
    bytes.toString('hex'),
    encodeURIComponent(secret),
    JSON.stringify({ a: secret }),
    ...['', 'a', 'ab'].map((before) => Buffer.from(`${before}${secret} and more`).toString('base64')),
    Buffer.from(`a${secret}b`).toString('base64url'),
  ]) {
    expect(searchBytes('here', Buffer.from(text), [secret]).length).toBeGreaterThan(0);
  }
  expect(searchBytes('here', readFileSync(program), [secret])).toEqual([]);
});
