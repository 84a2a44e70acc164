/** The proxy in front of a real gateway, with SoftHSM and anvil. */

import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '@quorum-operator/common/test/until.ts';
import { createLogger } from '@quorum-operator/signer-sidecar/base/log.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import {
  bootstrapAndOpenSession,
  makeIssuer,
  post,
  rpc,
  TestChain,
  TestPki,
  testConfig,
  tokenSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { makeTestToken, type TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { ProxyProcess, sendRequest, TestSocket } from '../../test/proxy/clients.ts';
import { type ProxyOptions, startProxy } from './start.ts';

const PASSWORD = 'correct horse battery staple';
const SCOPES = 'rpc://*_* signer:admin';
const folder = mkdtempSync(join(tmpdir(), 'quorum-proxy-'));
let pki: TestPki;
let hsm: TestToken;
let chain: TestChain;
let runningGateway: RunningGateway;
let issuer: Awaited<ReturnType<typeof makeIssuer>>;
let token: string;
let from: string;

const tokenFor = (seconds: number) => issuer.token('alice', SCOPES, { exp: Math.floor(Date.now() / 1000) + seconds });
const payment = (id = 1) => rpc('eth_sendTransaction', [{ from, to: `0x${'11'.repeat(20)}` }], id);
const HASH = expect.stringMatching(/^0x[0-9a-f]{64}$/);
const rest = (method: string, path: string) => post(runningGateway.ports.door, pki, '', { method, path, token });
const sessions = async (): Promise<{ id: string }[]> => (await rest('GET', '/v1/sessions')).body.sessions;

async function endSessions(): Promise<void> {
  for (const { id } of await sessions()) await rest('DELETE', `/v1/sessions/${id}`);
}

async function started(options: Partial<ProxyOptions> = {}) {
  const gateway = { url: `https://127.0.0.1:${runningGateway.ports.door}`, ca: pki.organization.certificatePem };
  const proxy = await startProxy({ gateway, token: async () => token, password: PASSWORD, ...options });
  onTestFinished(proxy.close);
  return proxy;
}

beforeAll(async () => {
  [pki, hsm, issuer, chain] = await Promise.all([
    TestPki.create(),
    makeTestToken(),
    makeIssuer(),
    TestChain.start('istanbul', ['--no-mining']),
  ]);
  const upstream = { http: chain.url, ws: chain.url.replace('http', 'ws') };
  runningGateway = await startGateway(
    testConfig(pki, { issuers: issuer.config, upstream, signer: tokenSigner(hsm) }),
    createLogger('silent', 'door'),
  );
  token = await tokenFor(3_600);
  from = hsm.record.keys[0]!.address;
  await chain.rpc('anvil_setBalance', [from, '0xffff']);
  const session = await bootstrapAndOpenSession(
    runningGateway.ports.door,
    pki,
    token,
    readFileSync(hsm.options.pinFile, 'utf8').trim(),
  );
  const headers = { 'quorum-session': session };
  await until(async () => (await post(runningGateway.ports.door, pki, payment(), { token, headers })).status === 200);
  await endSessions();
}, 180_000);

afterAll(async () => {
  await runningGateway?.stop();
  await chain?.stop();
  pki?.remove();
  for (const each of [folder, hsm?.directory]) if (each) rmSync(each, { recursive: true, force: true });
});

test('the command prints one URL that signs, and ends its session on SIGTERM', async () => {
  const file = (name: string): string => join(folder, name);
  writeFileSync(file('token'), `\uFEFF${token}\r\n`);
  writeFileSync(file('password'), `\uFEFF${PASSWORD}\r\n`);
  const proxy = new ProxyProcess([
    ...[
      '--url',
      `https://127.0.0.1:${runningGateway.ports.door}`,
      '--ca-file',
      pki.file('organization-ca.crt'),
      '--port',
      '0',
    ],
    ...['token', 'password', 'secret', 'url'].flatMap((name) => [`--${name}-file`, file(name)]),
  ]);
  onTestFinished(async () => void (await proxy.stop('SIGKILL')));
  const url = await proxy.url;
  const secret = readFileSync(file('secret'), 'utf8').trim();
  expect(url).toMatch(new RegExp(`^http://127\\.0\\.0\\.1:\\d+/${secret}$`));
  expect(readFileSync(file('url'), 'utf8')).toBe(`${url}\n`);
  expect(['secret', 'url'].map((name) => statSync(file(name)).mode & 0o777)).toEqual([0o600, 0o600]);
  expect((await sendRequest(url, payment())).json).toEqual({ jsonrpc: '2.0', id: 1, result: HASH });

  writeFileSync(file('token'), await issuer.token('alice', 'rpc://net_*'));
  expect((await sendRequest(url, payment())).json.error.message).toContain('scope rpc://eth_sendTransaction');
  writeFileSync(file('token'), token);

  const client = await TestSocket.open(url.replace('http', 'ws'));
  expect(await sessions()).toHaveLength(1);
  expect(await proxy.stop()).toBe(0);
  expect([await client.closed, await sessions(), existsSync(file('url'))]).toEqual([1001, [], false]);
  expect(proxy.stdout).toBe(`${url}\n`);
  expect(proxy.stderr).not.toBe('');
  for (const hidden of [secret, token, PASSWORD]) expect(proxy.stderr).not.toContain(hidden);
}, 120_000);

test('serves the page without a sign-in, behind the same checks as every other path', async () => {
  const { url } = await started();
  const { origin, pathname, port } = new URL(url);
  const get = (at: string, headers = {}) => sendRequest(at, '', { method: 'GET', headers });
  expect((await get(url, { 'sec-fetch-dest': 'document' })).headers.location).toBe(`${pathname}/page/`);
  const page = await fetch(`${url}/page`);
  expect([page.url, await page.text()]).toEqual([`${url}/page/`, expect.stringContaining('src="main.js"')]);
  expect(page.headers.get('content-security-policy')).toMatch(/frame-ancestors 'none'.*connect-src 'self'$/);
  expect(page.headers.get('set-cookie')).toBeNull();
  expect((await get(`${url}/page/settings.json`)).json).toEqual({ readOnly: false });

  for (const [at, headers, cause] of [
    [`${origin}/`, { 'sec-fetch-dest': 'document' }, 'secret'],
    [`${origin}/page/`, {}, 'secret'],
    [`${origin}/v1/accounts`, { origin, referer: `${url}/page/` }, 'secret'],
    [`${url}/page/`, { origin: 'https://other.example' }, 'Origin'],
    [`${url}/page/`, { host: `other.example:${port}` }, 'Host'],
  ] as const) {
    const refused = await get(at, headers);
    expect([refused.status, refused.text]).toEqual([403, expect.stringContaining(cause)]);
    expect(JSON.stringify(refused)).not.toContain(pathname);
  }
});

test.each([{ readOnly: true }, { password: undefined }])(
  'the page of a proxy with %o is read-only',
  async (options) => {
    const { url } = await started(options);
    expect(await (await fetch(`${url}/page/settings.json`)).json()).toEqual({ readOnly: true });
  },
);

test('passes on a statement as CSV', async () => {
  const response = await fetch(`${(await started()).url}/v1/statement?format=csv`);
  expect([response.status, await response.text()]).toEqual([200, expect.stringMatching(/^row,time,/)]);
});

test('responds in HTTP/1.1 to a client that offers h2c', async () => {
  const { url } = await started();
  const headers = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': '' };
  expect((await sendRequest(url, rpc('eth_chainId'), { headers })).json.result).toBe('0x1450a');
});

test('concurrent HTTP, WebSocket and REST requests share one replacement session and each run once', async () => {
  const proxy = await started();
  const client = await TestSocket.open(proxy.wsUrl);
  const count = async () => Number(await chain.rpc('eth_getTransactionCount', [from, 'pending']));
  const before = await count();
  await endSessions();
  const [batch, overSocket, transfer] = await Promise.all([
    sendRequest(proxy.url, [rpc('eth_chainId', [], 'a'), payment(2)]),
    client.call('eth_sendTransaction', payment().params as unknown[]),
    sendRequest(`${proxy.url}/v1/transfers`, { amount: '1', receiver: `0x${'11'.repeat(20)}`, wait: 0 }),
  ]);
  expect(batch.json).toMatchObject([
    { id: 'a', result: '0x1450a' },
    { id: 2, result: HASH },
  ]);
  expect([overSocket.result, transfer.json.hash]).toEqual([HASH, HASH]);
  expect([await count(), (await sessions()).length]).toEqual([before + 3, 1]);
  const followed = await sendRequest(new URL(transfer.headers.location, proxy.url).href, '', { method: 'GET' });
  expect(followed.json.hash).toBe(transfer.json.hash);
});

test('transactions on a WebSocket get their nonces in the order sent', async () => {
  const client = await TestSocket.open((await started()).wsUrl);
  const sent = await Promise.all(
    [1, 2, 3, 4, 5].map(() => client.call('eth_sendTransaction', payment().params as unknown[])),
  );
  const found = await Promise.all(sent.map(({ result }) => client.call('eth_getTransactionByHash', [result])));
  const nonces = found.map(({ result }) => Number(result.nonce));
  expect(nonces.map((nonce) => nonce - nonces[0]!)).toEqual([0, 1, 2, 3, 4]);
});

test('a WebSocket keeps its subscription and signs after its token has expired', async () => {
  let current = token;
  const proxy = await started({ token: async (refused) => (refused === undefined ? current : token) });
  const client = await TestSocket.open(proxy.wsUrl);
  const exp = Math.floor(Date.now() / 1000) + 2;
  current = await issuer.token('alice', SCOPES, { exp });

  const { result: id } = await client.call('eth_subscribe', ['newHeads']);
  current = token;
  await until(() => Date.now() > exp * 1000 + 100);
  const eventCount = client.events(id).length;
  await until(async () => (await chain.rpc('evm_mine')) !== undefined && client.events(id).length > eventCount);
  expect((await client.call('eth_sendTransaction', payment().params as unknown[])).result).toEqual(HASH);
  expect((await client.call('eth_unsubscribe', [id])).result).toBe(true);
});

test("replaces a refused token, or returns the error under each call's id if there is no new token", async () => {
  const expired = await tokenFor(-600);
  let next = token;
  const proxy = await started({ token: async (refused) => (refused === undefined ? expired : next) });
  expect((await sendRequest(proxy.url, payment())).json.result).toEqual(HASH);
  next = expired;
  const { status, json } = await sendRequest(proxy.url, [payment(7), payment(8)]);
  const error = { code: -32001, message: expect.stringMatching(/expired\. \w.*\[invalid_token\]$/) };
  expect([status, json]).toEqual([200, [7, 8].map((id) => ({ jsonrpc: '2.0', id, error }))]);
  next = token;
});

test('runs read-only without a password and explains why it cannot sign', async () => {
  const lines: string[] = [];
  const { url } = await started({ password: undefined, log: (line) => lines.push(line) });
  expect(lines).toEqual([expect.stringMatching(/^Read-only: .*no password/)]);
  expect((await sendRequest(url, [rpc('eth_accounts'), payment(2)])).json).toMatchObject([
    { result: [from.toLowerCase()] },
    { error: { message: expect.stringMatching(/read-only.*--password-file/) } },
  ]);
  expect((await sendRequest(`${url}/v1/accounts`, '', { method: 'GET' })).status).toBe(200);
  expect(await sessions()).toEqual([]);
});

test('fails to start with a wrong password, token or CA', async () => {
  await expect(started({ password: 'not the password at all' })).rejects.toMatchObject({ reason: 'wrong_password' });
  await expect(started({ token: () => tokenFor(-600) })).rejects.toMatchObject({
    reason: 'invalid_token',
    message: expect.stringContaining('expired'),
  });
  const gateway = { url: `https://127.0.0.1:${runningGateway.ports.door}`, ca: pki.operator.certificatePem };
  await expect(started({ gateway })).rejects.toThrow(/not sent.*--ca-file/);
});

test("responds in geth's format unless the gateway format is selected", async () => {
  const sign = rpc('eth_signTransaction', [{ from, to: from, nonce: '0x99', gas: '0x5208', gasPrice: '0x0' }]);
  const both = [sign, rpc('admin_peers')];
  const [signed, refused] = (await sendRequest((await started()).url, both)).json;
  expect([Object.keys(signed.result), Object.keys(refused.error)]).toEqual([
    ['raw', 'tx'],
    ['code', 'message'],
  ]);
  expect((await sendRequest((await started({ shapes: 'gateway' })).url, both)).json).toMatchObject([
    { result: expect.stringMatching(/^0x/) },
    { error: { data: { reason: 'method_not_exposed' } } },
  ]);
});
