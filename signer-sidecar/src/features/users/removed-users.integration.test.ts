import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { Wallet } from 'ethers';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { TEST_PIN } from '../../../test/credentials/credentials-fixture.ts';
import {
  bootstrapAndOpenSession,
  CHAIN_ID,
  ISSUER,
  makeIssuer,
  post,
  type Reply,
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

const PASSWORD = 'correct horse battery staple';
const ADDRESS = `0x${'33'.repeat(20)}`;
/** Valid bodies, so that a request reaches the check of its user. */
const BODIES: Record<string, object> = {
  'POST /v1/quorum': { required: 2 },
  'POST /v1/transfers': { receiver: ADDRESS, amount: '1', dryRun: true },
  'POST /v1/calls': { to: ADDRESS, signature: 'pause()', dryRun: true },
  'POST /v1/payment-files': {
    rows: [{ recipient: ADDRESS, amount: '1', reference: 'r' }],
    token: 'native',
    dryRun: true,
  },
  'POST /v1/payee-proposals': { payees: [{ name: 'Acme', address: ADDRESS }], dryRun: true },
  'POST /v1/transactions/{id}/settle': { paid: true, reason: 'statement' },
  'POST /v1/statement/acknowledge': { block: 1, reason: 'interest' },
  'POST /v1/users/{id}/rename': { name: 'A' },
  'POST /v1/reports/sign': { sha256: '0'.repeat(64) },
  'POST /v1/ledger/rescans': { from: 0, to: 0 },
};
let pki: TestPki;
let chain: TestChain;
let token: TestToken;
let issuer: Awaited<ReturnType<typeof makeIssuer>>;
const gateways: RunningGateway[] = [];
let session: string;
const ids: Record<string, string> = {};

/** Every user's JWT has every scope, so that only the signer's own records decide. */
const jwt = (user: string) => issuer.token(user, 'rpc://*_* signer:admin ledger:read');

async function request(user: string, route: string, body?: object, headers = {}, at = 0): Promise<Reply> {
  const [method, path] = route.split(' ') as [string, string];
  return post(gateways[at]!.ports.door, pki, body ?? '', { method, path, token: await jwt(user), headers });
}

const withSession = (route: string) => request('adele', route, undefined, { 'quorum-session': session });

const outcome = ({ status, body }: Reply) => body?.reason ?? body?.error?.data?.reason ?? status;

async function enrol(subject: string, role: string): Promise<void> {
  const invited = await request(
    'adele',
    'POST /v1/users',
    { issuer: ISSUER, subject, role },
    { 'quorum-session': session },
  );
  ids[subject] = invited.body.user.id;
  expect(outcome(await request(subject, 'POST /v1/enrolments', { code: invited.body.code, password: PASSWORD }))).toBe(
    201,
  );
}

async function subscribed(user: string, at: number): Promise<WebSocket> {
  const socket = new WebSocket(`wss://localhost:${gateways[at]!.ports.door}/`, {
    ca: pki.organization.certificatePem,
    headers: { authorization: `Bearer ${await jwt(user)}` },
  });
  onTestFinished(() => socket.terminate());
  await once(socket, 'open');
  socket.send(JSON.stringify(rpc('eth_subscribe', ['logs', {}])));
  return socket;
}

const nextMessage = async (socket: WebSocket) => JSON.parse(String((await once(socket, 'message'))[0]));

beforeAll(async () => {
  [pki, chain, token, issuer] = await Promise.all([
    TestPki.create(),
    TestChain.start('istanbul'),
    makeTestToken(),
    makeIssuer(),
  ]);
  const log = createLogger('silent', 'door');
  const store = new EmbeddedStore('memory://', log);
  for (const name of ['first', 'second']) {
    const softhsm = { ...token.options.softhsm!, directory: join(token.directory, name) };
    const config = testConfig(pki, {
      issuers: issuer.config,
      limits: { requestsPerSecond: 1_000, burst: 1_000 },
      upstream: { http: chain.url, ws: chain.url.replace('http', 'ws') },
      signer: tokenSigner({ ...token, options: { ...token.options, softhsm } }),
    });
    gateways.push(await startGateway(config, log, { store, ledger: false, hsmTuning: { passwordIterations: 1_000 } }));
  }
  session = await bootstrapAndOpenSession(gateways[0]!.ports.door, pki, await jwt('adele'), TEST_PIN);
  ids.adele = (await request('adele', 'GET /v1/users')).body.users[0].id;
  await enrol('alice', 'user');
  for (const name of ['deleted', 'disabled']) await enrol(name, 'administrator');
  await withSession(`DELETE /v1/users/${ids.deleted}`);
  await request('adele', `POST /v1/users/${ids.disabled}/disable`);
  const invited = { issuer: ISSUER, subject: 'invited', role: 'administrator' };
  await request('adele', 'POST /v1/users', invited, { 'quorum-session': session });
});

afterAll(async () => {
  await Promise.all(gateways.map((gateway) => gateway.stop()));
  await chain?.stop();
  pki?.remove();
  if (token !== undefined) rmSync(token.directory, { recursive: true, force: true });
});

test.each([
  ['deleted', 'administrator_required', 'user_deleted'],
  ['invited', 'administrator_required', 'session_invalid'],
  ['unknown', 'administrator_required', 'session_invalid'],
  ['alice', 'administrator_required', 'session_invalid'],
  ['disabled', 'user_disabled', 'user_disabled'],
])('refuses administration to the user "%s" despite the scope signer:admin', async (user, reason, revocation) => {
  const before = (await request('adele', 'GET /v1/users')).body;
  for (const route of [
    `POST /v1/users/${ids.disabled}/enable`,
    `POST /v1/users/${ids.alice}/disable`,
    `DELETE /v1/users/${ids.adele}?force=true`,
    'GET /v1/users',
    'GET /v1/sessions?all=true',
    'GET /v1/transactions?all=true',
  ]) {
    expect([route, outcome(await request(user, route, undefined, {}, 1))]).toEqual([route, reason]);
  }
  const [{ id }] = (await request('adele', 'GET /v1/sessions')).body.sessions;
  expect(outcome(await request(user, `DELETE /v1/sessions/${id}`))).toBe(revocation);
  const proof = { 'quorum-password': PASSWORD };
  const unproven = user === 'alice' ? 'administrator_required' : 'wrong_password';
  expect(outcome(await request(user, 'POST /v1/pin', {}, proof))).toBe(unproven);
  expect(outcome(await request(user, 'POST /v1/users', { issuer: ISSUER, subject: 'new' }, proof))).toBe(unproven);
  expect((await request('adele', 'GET /v1/users')).body).toEqual(before);
});

test("only an active administrator reads another user's transaction", async () => {
  const from = token.record.keys[0]!.address;
  await chain.rpc('anvil_setBalance', [from, '0xffffffffffffffff']);
  const send = rpc('eth_sendTransaction', [{ from, to: ADDRESS }]);
  const hash = (await request('alice', 'POST /', send, { 'quorum-password': PASSWORD })).body.result;
  const read = async (user: string) => (await request(user, `GET /v1/transactions/${hash}`)).status;
  expect(await Promise.all(['alice', 'adele', 'deleted', 'disabled'].map(read))).toEqual([200, 200, 403, 403]);
});

/** Calls every route that takes no password, code or PIN, and returns the outcomes by route. */
async function callAllRoutes(user: string, scopes: string): Promise<[string, string | number][]> {
  const { paths } = (await request('adele', 'GET /v1/openapi.json')).body;
  const bearer = await issuer.token(user, scopes);
  const outcomes: [string, string | number][] = [];
  for (const [pattern, operations] of Object.entries<object>(paths)) {
    for (const method of Object.keys(operations).map((name) => name.toUpperCase())) {
      const route = `${method} ${pattern}`;
      if (/^POST .v1.(bootstrap|enrolments|password|pin|sessions|users)$|sessions.current/.test(route)) continue;
      const path = pattern.replace('{account}', 'default').replace(/\{\w+\}/, ids.alice!);
      const reply = await post(gateways[0]!.ports.door, pki, BODIES[route] ?? '', { method, path, token: bearer });
      outcomes.push([route, outcome(reply)]);
    }
  }
  expect(outcomes.length).toBeGreaterThan(20);
  return outcomes;
}

test.each([
  ['deleted', ['user_deleted', 'administrator_required']],
  ['disabled', ['user_disabled']],
])('refuses a %s user on every route, whatever scopes the JWT has', async (user, reasons) => {
  const scopes = 'rpc://*_* signer:payments:read audit:read ledger:read ledger:admin reports:sign';
  for (const more of ['', ' signer:admin']) {
    const refusals: unknown[] = more === '' ? [reasons[0], 'missing_scope'] : reasons;
    expect((await callAllRoutes(user, scopes + more)).filter(([, reason]) => !refusals.includes(reason))).toEqual([]);
  }
});

test('opens only the routes that read payments to the scope signer:payments:read', async () => {
  const outcomes = await callAllRoutes('accountant', 'signer:payments:read');
  expect(Object.fromEntries(outcomes.filter(([, reason]) => reason !== 'missing_scope'))).toEqual({
    'GET /v1/transactions': 200,
    'GET /v1/transactions/{id}': 'not_found',
    'GET /v1/events': 200,
    'GET /v1/statement': 200,
    'GET /v1/me': 200,
    'GET /v1/assets': 200,
    'GET /v1/payees': 200,
    'GET /v1/payee-proposals': 200,
    'GET /v1/approvals': 200,
    'GET /v1/approvals/{id}': 'not_found',
  });
});

test("closes a deleted user's WebSocket, and refuses private reads until the user enrolls again", async () => {
  await enrol('leaver', 'user');
  const closed = once(await subscribed('leaver', 0), 'close');
  const read = async () => outcome(await request('leaver', 'POST /', rpc('eth_call', [{ to: ADDRESS }, 'latest'])));
  await withSession(`DELETE /v1/users/${ids.leaver}`);
  expect((await closed)[0]).toBe(1008);
  await request('adele', 'POST /v1/users', { issuer: ISSUER, subject: 'leaver' }, { 'quorum-session': session });
  expect(await read()).toBe('user_deleted');
  await enrol('leaver', 'user');
  expect(await read()).toBe(200);
});

test("refuses a disabled user's sends and private reads at every gateway, until enabled", async () => {
  const sockets = [await subscribed('alice', 0), await subscribed('alice', 1)];
  const closed = Promise.all(sockets.map(async (socket) => (await once(socket, 'close'))[0]));
  const reader = await subscribed('unknown', 1);
  expect(await nextMessage(reader)).toHaveProperty('result');
  const filter = (await request('alice', 'POST /', rpc('eth_newFilter', [{}]))).body.result;
  const raw = await Wallet.createRandom().signTransaction({
    to: ADDRESS,
    chainId: CHAIN_ID,
    gasLimit: 21_000,
    type: 0,
  });
  const denied = [
    rpc('eth_sendRawTransaction', [raw]),
    rpc('eth_sendRawPrivateTransaction', [raw, {}]),
    rpc('eth_getQuorumPayload', [`0x${'ab'.repeat(64)}`]),
    rpc('eth_call', [{ to: ADDRESS }, 'latest']),
    rpc('eth_getLogs', [{}]),
    rpc('eth_getFilterChanges', [filter]),
  ];
  const reasons = async (user: string, at: number) =>
    (await request(user, 'POST /', denied, {}, at)).body.map((body: object) => outcome({ body } as Reply));

  await request('adele', `POST /v1/users/${ids.alice}/disable`);
  expect(await reasons('alice', 0)).toEqual(denied.map(() => 'user_disabled'));
  expect(await closed).toEqual([1008, 1008]);
  expect(await reasons('alice', 1)).toEqual(denied.map(() => 'user_disabled'));
  expect((await nextMessage(await subscribed('alice', 1))).error.data.reason).toBe('user_disabled');
  expect(outcome(await request('alice', 'GET /v1/ledger/accounts'))).toBe('user_disabled');
  expect(outcome(await request('alice', 'POST /', rpc('eth_chainId')))).toBe(200);
  expect(await reasons('unknown', 1)).not.toContain('user_disabled');
  expect(reader.readyState).toBe(WebSocket.OPEN);

  await withSession(`POST /v1/users/${ids.alice}/enable`);
  expect(await reasons('alice', 0)).not.toContain('user_disabled');
  await expect.poll(() => reasons('alice', 1), { timeout: 30_000 }).not.toContain('user_disabled');
});

test('answers an h2c upgrade in HTTP/1.1, and accepts a ticket only in a WebSocket handshake', async () => {
  const h2c = { connection: 'Upgrade', upgrade: 'h2c' };
  expect((await request('alice', 'POST /', rpc('eth_chainId'), h2c)).body.result).toBe('0x1450a');
  const { url } = (await request('alice', 'POST /v1/websocket-tickets')).body;
  for (const headers of [h2c, { upgrade: 'websocket' }]) {
    const path = `/${new URL(url).search}`;
    expect((await post(gateways[0]!.ports.door, pki, rpc('eth_chainId'), { path, headers })).status).toBe(401);
  }
});

test('after its sessions have ended, the JWT of an administrator can stop things, but neither resume nor destroy them', async () => {
  await enrol('robbed', 'administrator');
  const { id, secret } = (await request('robbed', 'POST /v1/sessions', { password: PASSWORD })).body;
  const ended = { 'quorum-session': secret };
  // The second gateway now has the session in its cache.
  expect(outcome(await request('robbed', `POST /v1/users/${ids.alice}/enable`, undefined, ended, 1))).toBe(200);
  expect(outcome(await request('adele', `DELETE /v1/sessions/${id}`))).toBe(204);
  expect(outcome(await request('robbed', `DELETE /v1/users/${ids.alice}`, undefined, ended, 1))).toBe(
    'session_invalid',
  );

  const wrong = { password: 'not the right password' };
  const bodies: Record<string, object> = {
    ...BODIES,
    'POST /v1/users': { issuer: ISSUER, subject: 'new' },
    'POST /v1/pin': {},
    'POST /v1/bootstrap': { pin: TEST_PIN, force: true, ...wrong },
    'POST /v1/enrolments': { code: 'a'.repeat(43), ...wrong },
    'POST /v1/sessions': wrong,
    'POST /v1/password': { ...wrong, newPassword: wrong.password },
  };
  const bearer = await issuer.token('robbed', 'rpc://*_* signer:admin ledger:admin reports:sign');
  const { paths } = (await request('adele', 'GET /v1/openapi.json')).body;
  const outcomes: Record<string, string | number> = {};
  for (const [pattern, operations] of Object.entries<object>(paths)) {
    for (const method of Object.keys(operations).map((name) => name.toUpperCase())) {
      const route = `${method} ${pattern}`;
      if (method === 'GET') continue;
      const path = pattern.replace('{account}', 'default').replace('{id}', crypto.randomUUID());
      const body = bodies[route] ? { ...bodies[route], dryRun: undefined } : '';
      const result = outcome(await post(gateways[0]!.ports.door, pki, body, { method, path, token: bearer }));
      if (result !== 'session_required') outcomes[route] = result;
    }
  }
  // Every other route that writes has asked for the session.
  expect(outcomes).toEqual({
    // These stop something, or are harmless.
    'POST /v1/accounts/freeze': 200,
    'POST /v1/accounts/{account}/freeze': 200,
    'POST /v1/users/{id}/disable': 'no_such_user',
    'DELETE /v1/sessions/{id}': 'session_invalid',
    'POST /v1/approvals/{id}/reject': 'not_found',
    'POST /v1/approvals/{id}/withdraw': 'not_found',
    'POST /v1/payee-proposals/{id}/withdraw': 'not_found',
    'POST /v1/websocket-tickets': 201,
    'DELETE /v1/websocket-tickets': 204,
    'POST /v1/ledger/rescans': 202,
    // These have another secret in their body.
    'POST /v1/bootstrap': 'has_administrator',
    'POST /v1/enrolments': 'invitation_invalid',
    'POST /v1/password': 'wrong_password',
    'POST /v1/sessions': 'wrong_password',
    // These look for their record first. The tests of each feature cover the session.
    'POST /v1/approvals/{id}/approve': 'not_found',
    'POST /v1/transactions/{id}/replace': 'not_found',
    'POST /v1/changes/{id}/reject': 'not_found',
    'POST /v1/quorum/recovery': 'change_refused',
  });
  expect(outcome(await request('adele', `POST /v1/users/${ids.robbed}/disable`))).toBe(200);
  expect(outcome(await withSession('POST /v1/accounts/default/unfreeze'))).toBe(200);
});

test('lets the only administrator replace a lost password with the PIN, and keeps the old one if the PIN is wrong', async () => {
  const init = async (user: string, more: object) =>
    outcome(await request(user, 'POST /v1/bootstrap', { pin: TEST_PIN, password: 'a password to remember', ...more }));
  const logIn = async (password: string) => outcome(await request('adele', 'POST /v1/sessions', { password }));
  expect([await init('adele', {}), await init('alice', { force: true })]).toEqual(Array(2).fill('has_administrator'));
  expect([await init('adele', { force: true, pin: '00000000' }), await logIn(PASSWORD)]).toEqual(['wrong_pin', 201]);
  // The initial PIN still opens a SoftHSM token.
  expect(outcome(await request('adele', 'POST /v1/pin', {}, { 'quorum-session': session }))).toBe(200);
  expect(await init('adele', { force: true })).toBe(201);
  expect(outcome(await withSession(`DELETE /v1/users/${ids.alice}`))).toBe('session_invalid');
  expect([await logIn(PASSWORD), await logIn('a password to remember')]).toEqual(['wrong_password', 201]);
  session = (await request('adele', 'POST /v1/sessions', { password: 'a password to remember' })).body.secret;
});

test.each(['DELETE /v1/users/ID?force=true', 'POST /v1/users/ID/disable?force=true'])(
  'after the last administrator ran %s, only init with the PIN restores administration',
  async (route) => {
    expect(outcome(await request('adele', route.replace('ID', ids.adele!)))).toBe('session_required');
    expect((await withSession(route.replace('ID', ids.adele!))).status).toBeLessThan(300);
    for (const user of ['adele', 'unknown']) {
      expect((await request(user, `POST /v1/users/${ids.disabled}/enable`)).status).toBe(403);
    }
    expect(outcome(await request('unknown', 'GET /v1/users'))).toBe(200);
    const profile = async () => (await request('unknown', 'GET /v1/me')).body;
    const bootstraps = async () => (await request('unknown', 'GET /v1/setup', undefined, {}, 1)).body.bootstraps;
    const earlier = await bootstraps();
    expect(earlier[0].user).toEqual({ issuer: ISSUER, subject: 'adele' });
    expect(await profile()).toMatchObject({ hasAdminScope: true, signerHasAdministrator: false });
    session = await bootstrapAndOpenSession(gateways[0]!.ports.door, pki, await jwt('adele'), TEST_PIN);
    expect(await bootstraps()).toEqual([...earlier, { user: earlier[0].user, at: expect.any(String) }]);
    expect(await profile()).toMatchObject({
      signerHasAdministrator: true,
      scopes: expect.not.arrayContaining(['signer:admin']),
    });
    const { users } = (await request('adele', 'GET /v1/users')).body as { users: { id: string; subject: string }[] };
    ids.adele = users.find(({ subject }) => subject === 'adele')!.id;
    await enrol('alice', 'user');
  },
);
