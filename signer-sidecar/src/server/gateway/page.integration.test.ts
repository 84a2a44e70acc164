import { rmSync } from 'node:fs';
import { Agent } from 'node:https';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import {
  makeIssuer,
  nodeUri,
  post,
  rpc,
  type Send,
  TestPki,
  testConfig,
  tokenSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import { makeTestToken } from '../../../test/token/softhsm-fixture.ts';
import { createLogger } from '../../base/log.ts';
import { startGateway } from '../../programs/gateway.ts';

const page = { issuer: 'https://login.example/realms/alpha', clientId: 'page', tokenOrigin: 'https://tokens.example' };
const OWN = { host: 'signer.example', origin: 'https://signer.example' };
const stack = new AsyncDisposableStack();
const issuer = await makeIssuer();
let pki: TestPki;
let port: number;

async function start(changes: Parameters<typeof testConfig>[1]): Promise<number> {
  const config = testConfig(pki, { issuers: issuer.config, upstream: null, ...changes });
  const gateway = await startGateway(config, createLogger('silent', 'door'), { ledger: false });
  stack.defer(() => gateway.stop());
  return gateway.ports.door;
}

beforeAll(async () => {
  pki = stack.adopt(await TestPki.create(), (made) => made.remove());
  const hsm = stack.adopt(await makeTestToken(), ({ directory }) => rmSync(directory, { recursive: true }));
  port = await start({ page, signer: tokenSigner(hsm), cors: { origins: ['https://listed.example'] } });
});
afterAll(() => stack.disposeAsync());

const get = (path: string, send: Send = {}, at = port) => post(at, pki, '', { method: 'GET', path, ...send });

test('by default, serves no page and refuses its own origin', async () => {
  const plain = await start({});
  expect((await get('/page/', {}, plain)).status).toBe(404);
  expect((await get('/v1/accounts', { headers: OWN }, plain)).body.reason).toBe('origin');
});

test('the whole download is under 100 kB compressed', async () => {
  const linked = [...(await get('/page/')).text.matchAll(/(?:src|href)="(.+?)"/g)].map(([, name]) => name);
  expect(linked).toEqual(['icon.svg', 'style.css', 'main.js']);
  let bytes = 0;
  for (const name of ['', 'settings.json', ...linked]) {
    const { status, headers } = await get(`/page/${name}`, { headers: { 'accept-encoding': 'gzip' } });
    expect(status).toBe(200);
    bytes += Number(headers['content-length']);
  }
  expect(bytes).toBeLessThan(100_000);
});

test('the page may run only its own files, call only the gateway and the provider, and not be framed', async () => {
  const { headers } = await get('/page/?code=1');
  expect(String(headers['content-security-policy']).split('; ')).toEqual(
    expect.arrayContaining([
      "default-src 'none'",
      "script-src 'self'",
      "style-src 'self'",
      "frame-ancestors 'none'",
      "connect-src 'self' https://login.example https://tokens.example",
    ]),
  );
});

test.each([
  ['GET', '/page', 308],
  ['GET', '/page/main.tsx', 404],
  ['GET', '/page/constructor', 404],
  ['GET', '/pages', 404],
  ['POST', '/page/', 405],
])('%s %s returns %i', async (method, path, status) => {
  expect((await get(path, { method })).status).toBe(status);
});

test.each([
  [OWN.origin, undefined],
  ['http://signer.example', 'origin'],
  ['https://signer.example:8443', 'origin'],
  ['null', 'origin'],
])('a token from the origin %s gets the refusal %s', async (origin, reason) => {
  const token = await issuer.token('paula', 'rpc://eth_*');
  expect((await get('/v1/accounts', { token, headers: { ...OWN, origin } })).body.reason).toBe(reason);
});

test('a client certificate authenticates nothing that the page can send, also on a connection that used it', async () => {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  onTestFinished(() => agent.destroy());
  const send = { agent, client: await pki.issue(pki.organization, nodeUri('node')) };
  const call = (headers = {}) => post(port, pki, rpc('eth_chainId'), { ...send, headers });
  expect([401, 403]).not.toContain((await call()).status);
  expect((await call(OWN)).body.error.data.reason).toBe('missing_token');
  expect((await get('/v1/balances', send)).body.reason).toBe('missing_token');
  const upgrade = { connection: 'upgrade', upgrade: 'websocket', 'sec-websocket-version': '13' };
  const refusal = async (headers: object) =>
    (await get('/', { ...send, headers: { ...upgrade, ...headers } })).body.error.data.reason;
  expect(await refusal(OWN)).toBe('origin');
  expect(await refusal({ host: 'listed.example', origin: 'https://listed.example' })).toBe('missing_token');
});

test('GET /v1/me expands wildcards, and omits signer:admin for a user who is no administrator', async () => {
  const token = await issuer.token('paula', 'rpc://*_accounts signer:admin profile', { roles: ['payer'] });
  await expect
    .poll(async () => (await get('/v1/me', { token })).body)
    .toMatchObject({ subject: 'paula', roles: ['payer'], scopes: ['rpc://eth_accounts'], enrolled: false });
});
