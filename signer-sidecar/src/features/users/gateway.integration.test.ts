import { rmSync } from 'node:fs';
import { Agent } from 'node:https';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { TEST_PIN } from '../../../test/credentials/credentials-fixture.ts';
import { externalListener, passthroughAgent, proxyLine } from '../../../test/gateway/external-fixture.ts';
import {
  bootstrapAndOpenSession,
  makeIssuer,
  post,
  provider,
  rpc,
  TestChain,
  TestPki,
  testConfig,
  tokenSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import { makeTestToken, type TestToken } from '../../../test/token/softhsm-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { createLogger } from '../../base/log.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';

const PROXIES = ['XForwardedFor', 'ProxyProtocol'] as const;

let pki: TestPki;
let chain: TestChain;
let token: TestToken;
let issuer: Awaited<ReturnType<typeof makeIssuer>>;
let gateway: RunningGateway;
let store: EmbeddedStore;
let admin: string;
let adminSession: string;
const bearers = new Map<string, string>();

beforeAll(async () => {
  [pki, chain, token, issuer] = await Promise.all([
    TestPki.create(),
    TestChain.start('istanbul'),
    makeTestToken(),
    makeIssuer(),
  ]);
  const log = createLogger('silent', 'door');
  store = new EmbeddedStore('memory://', log);
  const config = testConfig(pki, {
    issuers: issuer.config,
    upstream: { http: chain.url },
    external: PROXIES.map((clientAddress) => externalListener(pki, { proxies: { clientAddress } })),
    signer: tokenSigner(token, { sessions: { defaultSeconds: 60, maxSeconds: 600 } }),
  });
  gateway = await startGateway(config, log, { store });
  admin = await issuer.token('admin', 'rpc://eth_* rpc://personal_sign signer:admin');
  bearers.set('alice', await issuer.token('alice', 'rpc://eth_*'));
  adminSession = await bootstrapAndOpenSession(gateway.ports.door, pki, admin, TEST_PIN);
  const invited = await request(
    admin,
    'POST',
    '/v1/users',
    { issuer: 'https://login.alpha.example', subject: 'alice' },
    {
      'quorum-session': adminSession,
    },
  );
  const code = invited.body.code as string;
  await request(bearers.get('alice')!, 'POST', '/v1/enrolments', { code, password: 'the words of alice' });
});

afterAll(async () => {
  await gateway?.stop();
  await chain?.stop();
  pki?.remove();
  if (token !== undefined) rmSync(token.directory, { recursive: true, force: true });
});

const request = (bearer: string, method: string, path: string, body?: object, headers: Record<string, string> = {}) =>
  post(gateway.ports.door, pki, body ?? '', { method, path, token: bearer, headers });
const alice = () => bearers.get('alice')!;
const transaction = () => ({ from: token.record.keys[0]!.address, to: `0x${'33'.repeat(20)}`, nonce: '0x0' });
const sign = (headers: Record<string, string>, bearer = alice()) =>
  request(bearer, 'POST', '/', rpc('eth_signTransaction', [transaction()]), headers);

describe.each(PROXIES)('behind a proxy with %s', (proxy) => {
  const from = (address: string, path: string, body: object, bearer: string, headers = {}) =>
    post(gateway.externalPorts[PROXIES.indexOf(proxy)]!, pki, body, {
      path,
      token: bearer,
      headers: {
        ...headers,
        'x-forwarded-for': proxy === 'XForwardedFor' ? `2001:db8:2::1, ${address}` : '2001:db8:2::1',
      },
      ...(proxy === 'ProxyProtocol' && { agent: passthroughAgent(proxyLine(address)) }),
    });
  const logIn = (address: string) => from(address, '/v1/sessions', { password: 'correct horse battery staple' }, admin);

  test("wrong passwords block the client's /64 only, and audit entries name each client", async () => {
    onTestFinished(async () => void (await store.query('DELETE FROM credential_failures')));
    const [guesser, user] = [1, 2].map((network) => `2001:db8:${network}::a${PROXIES.indexOf(proxy)}`) as [
      string,
      string,
    ];
    const guess = async (number: number) =>
      from(
        guesser,
        '/v1/sessions',
        { password: 'not the right words' },
        await issuer.token(`${proxy}-${number}`, 'rpc://eth_*'),
      );
    expect((await guess(0)).body.reason).toBe('wrong_password');
    // Stands for many more guesses, each of which would cost a key derivation.
    await store.query('UPDATE credential_failures SET failures = 200 WHERE failures > 0');
    await guess(1);
    expect((await logIn('2001:db8:1::2')).body.reason).toBe('too_many_passwords');
    const session = { 'quorum-session': (await logIn(user)).body.secret };
    await from(user, '/', rpc('eth_signTransaction', [transaction()]), admin, session);
    const rows = await store.query<{ entry: string }>('SELECT entry FROM audit');
    const entries = rows.map(({ entry }) => JSON.parse(entry));
    const purposes = (address: string) =>
      entries
        .filter(({ clientAddress }) => clientAddress === address)
        .map(({ purpose }) => purpose.action ?? purpose.kind);
    expect(purposes(guesser)).toEqual(['wrong-password', 'wrong-password']);
    expect(purposes(user).sort()).toEqual(['session-open', 'transaction']);
  });
});

describe('JSON-RPC', () => {
  test('serves reads and eth_accounts without a session, and requires one for signing', async () => {
    expect((await request(alice(), 'POST', '/', rpc('eth_accounts'))).body.result).toHaveLength(1);
    expect((await request(alice(), 'POST', '/', rpc('eth_blockNumber'))).body.result).toMatch(/^0x/);
    const reply = await sign({});
    expect(reply.status).toBe(401);
    expect(reply.body.error).toMatchObject({ code: -32001, data: { reason: 'session_required', retryable: false } });
    expect(reply.body.error.data.action).toContain('POST /v1/sessions');
  });

  test('unmodified ethers signs and sends with a session in a header', async () => {
    const opened = await request(alice(), 'POST', '/v1/sessions', { password: 'the words of alice' });
    expect(opened.status).toBe(201);
    const user = provider(gateway.ports.door, pki, alice(), opened.body.secret);
    const sent = await (await user.getSigner()).sendTransaction({ to: `0x${'33'.repeat(20)}` });
    expect((await sent.wait())?.status).toBe(1);
    user.destroy();
  });

  test('accepts a percent-encoded password header, but not together with a session', async () => {
    expect((await sign({ 'quorum-password': encodeURIComponent('the words of alice') })).body.result).toMatch(/^0x/);
    const wrong = await sign({ 'quorum-password': 'something' });
    expect(wrong.status).toBe(401);
    expect(wrong.body.error).toMatchObject({ code: -32001, data: { reason: 'wrong_password' } });
    const both = await sign({ 'quorum-password': 'x', 'quorum-session': adminSession });
    expect(both.status).toBe(400);
  });

  test('refuses only the signing call of a batch without a session', async () => {
    const batch = [rpc('eth_signTransaction', [transaction()], 1), rpc('eth_chainId', [], 2)];
    const { status, body } = await request(alice(), 'POST', '/', batch);
    expect(status).toBe(200);
    expect(body[0].error.data.reason).toBe('session_required');
    expect(body[1].result).toBe('0x1450a');
  });

  test("refuses another user's session", async () => {
    expect((await sign({ 'quorum-session': adminSession })).body.error.data.reason).toBe('session_invalid');
  });

  test("reads a WebSocket's session from the subprotocol", async () => {
    const opened = await request(alice(), 'POST', '/v1/sessions', { password: 'the words of alice' });
    const responses: Record<string, { result?: string; error?: { data: { reason: string } } }> = {};
    for (const [name, protocols] of [
      ['with', ['quorum-rpc', `bearer.${alice()}`, `session.${opened.body.secret}`]],
      ['without', ['quorum-rpc', `bearer.${alice()}`]],
    ] as const) {
      const socket = new WebSocket(`wss://localhost:${gateway.ports.door}/`, [...protocols], {
        ca: pki.organization.certificatePem,
      });
      responses[name] = await new Promise((resolve, reject) => {
        socket.on('error', reject);
        socket.on('open', () => socket.send(JSON.stringify(rpc('eth_signTransaction', [transaction()]))));
        socket.on('message', (frame) => resolve(JSON.parse(String(frame))));
      });
      expect(socket.protocol).toBe('quorum-rpc');
      socket.close();
    }
    expect(responses.with?.result).toMatch(/^0x/);
    expect(responses.without?.error?.data.reason).toBe('session_required');
  });
});

describe('REST', () => {
  test('grants the requested session lifetime up to the maximum', async () => {
    for (const [seconds, expected] of [
      [undefined, 60],
      [120, 120],
      [86_400, 600],
    ] as const) {
      const body = { password: 'the words of alice', ...(seconds === undefined ? {} : { seconds }) };
      const opened = await request(alice(), 'POST', '/v1/sessions', body);
      const left = (Date.parse(opened.body.expiresAt) - Date.now()) / 1000;
      expect(left).toBeGreaterThan(expected - 30);
      expect(left).toBeLessThanOrEqual(expected);
    }
  });

  test("lists sessions without secrets, and lets only an administrator revoke another user's session", async () => {
    const { secret, id } = (await request(alice(), 'POST', '/v1/sessions', { password: 'the words of alice' })).body;
    expect((await request(alice(), 'GET', '/v1/sessions?all=true')).body.reason).toBe('administrator_required');
    const own = await request(alice(), 'GET', '/v1/sessions');
    expect(own.text).not.toContain(secret);
    expect(new Set(own.body.sessions.map(({ subject }: { subject: string }) => subject))).toEqual(new Set(['alice']));
    const all = await request(admin, 'GET', '/v1/sessions?all=true');
    const adminsId = all.body.sessions.find(({ subject }: { subject: string }) => subject === 'admin').id;
    expect((await request(alice(), 'DELETE', `/v1/sessions/${adminsId}`)).status).toBe(401);
    expect((await sign({ 'quorum-session': secret })).status).toBe(200);
    expect((await request(admin, 'DELETE', `/v1/sessions/${id}`)).status).toBe(204);
    expect((await sign({ 'quorum-session': secret })).status).toBe(401);
  });

  test('requires signer:admin to list users, and an administrator session to invite one', async () => {
    const mallory = { issuer: 'https://login.alpha.example', subject: 'mallory' };
    expect((await request(alice(), 'GET', '/v1/users')).status).toBe(403);
    expect((await request(admin, 'POST', '/v1/users', mallory)).body).toMatchObject({ reason: 'session_required' });
    const scopeAlone = await issuer.token('alice', 'rpc://eth_* signer:admin');
    const opened = await request(alice(), 'POST', '/v1/sessions', { password: 'the words of alice' });
    const asAlice = await request(scopeAlone, 'POST', '/v1/users', mallory, { 'quorum-session': opened.body.secret });
    expect(asAlice).toMatchObject({ status: 403, body: { reason: 'administrator_required' } });
    const users = (await request(admin, 'GET', '/v1/users')).body.users.map(
      ({ subject }: { subject: string }) => subject,
    );
    expect(users).toEqual(['admin', 'alice']);
  });

  test('names the invalid field without echoing its value', async () => {
    const cases: [string, object, string][] = [
      ['/v1/sessions', { password: 'canary-canary', seconds: 'canary-canary' }, 'seconds'],
      ['/v1/enrolments', { code: 'canary-canary', password: 'canary-canary' }, 'code'],
      ['/v1/enrolments', { code: 'x'.repeat(43), password: 'canary' }, 'at least 12'],
      ['/v1/password', { password: 'canary-canary', newPassword: 'short' }, 'at least 12'],
      ['/v1/pin', { changedAtToken: true }, 'changedAtToken'],
    ];
    for (const [path, body, expectedText] of cases) {
      const reply = await request(admin, 'POST', path, body);
      expect(reply.status).toBe(400);
      expect(reply.body.title).toContain(expectedText);
      expect(reply.text).not.toContain('canary');
    }
  });

  test('returns 429 with Retry-After after five wrong passwords', async () => {
    const bearer = await issuer.token('guessing', 'rpc://eth_*');
    const statuses: number[] = [];
    for (let attempt = 0; attempt < 7; attempt += 1) {
      const reply = await request(bearer, 'POST', '/v1/sessions', { password: `guess ${attempt}` });
      statuses.push(reply.status);
      if (reply.status !== 429) continue;
      expect(Number(reply.headers['retry-after'])).toBeGreaterThan(1);
      expect(reply.body).toMatchObject({ reason: 'too_many_passwords', retryable: true });
    }
    expect(statuses).toEqual([401, 401, 401, 401, 401, 429, 429]);
    // Another user at the same address is not blocked.
    expect((await request(alice(), 'POST', '/v1/sessions', { password: 'the words of alice' })).status).toBe(201);
  });

  test('refuses excess concurrent key derivations with a retryable 503', async () => {
    const tokens = await Promise.all(
      Array.from({ length: 50 }, (_, index) => issuer.token(`user ${index}`, 'rpc://eth_*')),
    );
    // Open the connections first, so that the requests arrive together even if handshakes are slower than derivations.
    const agent = new Agent({ keepAlive: true });
    const all = (body: object, path: string) =>
      Promise.all(tokens.map((bearer) => post(gateway.ports.door, pki, body, { path, token: bearer, agent })));
    await all(rpc('eth_accounts'), '/');
    const replies = await all({ password: 'whatever it is' }, '/v1/sessions');
    agent.destroy();
    const busy = replies.filter(({ body }) => body.reason === 'derivations_busy');
    expect(busy.length).toBeGreaterThan(0);
    expect(busy[0]).toMatchObject({ status: 503, body: { retryable: true }, headers: { 'retry-after': '1' } });
    // The rest fail on the password, or on the HSM process if it was starved of CPU and replaced.
    const others = replies.filter((reply) => !busy.includes(reply));
    for (const { status, body } of others)
      expect([status, body.reason]).toEqual(status === 401 ? [401, expect.any(String)] : [503, 'hsm_unavailable']);
    await store.query('DELETE FROM credential_failures');
  });
});
