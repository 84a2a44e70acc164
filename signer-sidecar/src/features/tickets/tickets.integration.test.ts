import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { until } from '@quorum-operator/common/test/until.ts';
import { createPublicClient, webSocket } from 'viem';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { MemoryHsm, noCheckpoints } from '../../../test/accounts/memory-hsm-fixture.ts';
import { externalListener } from '../../../test/gateway/external-fixture.ts';
import {
  ISSUER,
  makeIssuer,
  post,
  rpc,
  TestChain,
  TestPki,
  type TokenMaker,
  testConfig,
  testSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import { secretHash } from '../../adapters/sealing/sealing.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { createLogger } from '../../base/log.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';
import { Authenticator } from '../../server/gateway/authenticate.ts';
import { TokenVerifier } from '../../server/gateway/tokens.ts';
import { deleteUser, insertUser, setUser } from '../users/rows.ts';
import { deleteSessions, insertSession } from '../users/session-rows.ts';
import { Tickets } from './tickets.ts';

const READS = 'rpc://eth_* rpc://net_*';
const hsm = new MemoryHsm(92_000);
const defaultCas = getCACertificates('default');
const logged: string[] = [];
const log = createLogger('trace', 'door', { write: (proxy) => logged.push(proxy) });

let pki: TestPki;
let chain: TestChain;
let token: TokenMaker;
let store: EmbeddedStore;
let gateways: RunningGateway[];

beforeAll(async () => {
  const issuer = await makeIssuer();
  token = issuer.token;
  [pki, chain] = await Promise.all([TestPki.create(), TestChain.start('istanbul')]);
  setDefaultCACertificates([...defaultCas, pki.organization.certificatePem]);
  store = new EmbeddedStore('memory://', log);
  await store.whenReady();
  const start = (name: string, signing = true) => {
    const config = testConfig(pki, {
      node: { name, namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo', role: 'Member' },
      issuers: issuer.config,
      external: [externalListener(pki, { proxies: { clientAddress: 'XForwardedFor' } })],
      upstream: { http: chain.url, ws: chain.url.replace('http', 'ws') },
      ...(signing
        ? {
            signer: testSigner(hsm.account),
          }
        : {}),
    });
    return startGateway(
      config,
      log,
      signing ? { hsm, store, ledger: false, checkpoints: noCheckpoints } : { ledger: false },
    );
  };
  gateways = [await start('one'), await start('two'), await start('without-signer', false)];
});
afterAll(async () => {
  for (const gateway of gateways ?? []) await gateway.stop();
  setDefaultCACertificates(defaultCas);
  await chain?.stop();
  pki?.remove();
});

const port = (gateway = 0) => gateways[gateway]!.ports.door;
const requestTickets = (method: string, bearer: string, query = '', headers: Record<string, string> = {}) =>
  post(port(), pki, '', { method, path: `/v1/websocket-tickets${query}`, token: bearer, headers });

async function ticketFor(bearer: string, query = '', headers: Record<string, string> = {}) {
  const { status, body } = await requestTickets('POST', bearer, query, headers);
  expect(status).toBe(201);
  return { url: body.url as string, expiresAt: Date.parse(body.expiresAt) };
}

interface TicketOrigin {
  bearer: string;
  session: string;
  user: string;
}

function at(url: string, other: number): string {
  const moved = new URL(url);
  moved.port = String(other);
  return moved.href;
}

async function open(url: string, protocols: string[] = []): Promise<WebSocket> {
  const socket = new WebSocket(url, protocols);
  await once(socket, 'open');
  return socket;
}

async function call(socket: WebSocket, method: string, params: unknown[] = []) {
  socket.send(JSON.stringify(rpc(method, params)));
  return JSON.parse(String((await once(socket, 'message'))[0]));
}

async function refusal(url: string): Promise<{ status: number; text: string }> {
  const socket = new WebSocket(url);
  socket.on('error', () => undefined);
  const [, response] = (await once(socket, 'unexpected-response')) as [unknown, IncomingMessage];
  return { status: response.statusCode!, text: (await buffer(response)).toString() };
}

class TcpProxy {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  accepted = 0;

  constructor(to: number) {
    this.#server = createServer((near) => {
      this.accepted += 1;
      const far = connect(to, '127.0.0.1');
      for (const socket of [near, far]) {
        this.#sockets.add(socket);
        socket.on('error', () => undefined).on('close', () => this.cut());
      }
      near.pipe(far).pipe(near);
    });
  }

  async listen(): Promise<number> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return (this.#server.address() as AddressInfo).port;
  }

  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#sockets.clear();
  }

  close(): void {
    this.cut();
    this.#server.close();
  }
}

describe('unmodified viem', () => {
  test.each([0, 1])(
    'viem receives new heads through gateway %i, and again after its connection is cut',
    async (gateway) => {
      const { url } = await ticketFor(await token('alice', READS));
      const proxy = new TcpProxy(port(gateway));
      const transport = webSocket(at(url, await proxy.listen()), { reconnect: { delay: 50 } });
      const client = createPublicClient({ transport });
      const heads: bigint[] = [];
      const unwatch = client.watchBlocks({ onBlock: ({ number }) => heads.push(number!), onError: () => undefined });
      await until(() => heads.length >= 2);
      expect(await client.getBlockNumber()).toBeGreaterThanOrEqual(heads[0]!);
      proxy.cut();
      const before = heads.length;
      await until(() => heads.length >= before + 2);
      expect(proxy.accepted).toBe(2);
      unwatch();
      (await client.transport.getRpcClient()).close();
      proxy.close();
    },
  );

  test("disconnects viem when the ticket's JWT expires, and refuses its reconnect", async () => {
    const exp = Math.floor(Date.now() / 1000) + 10;
    const { url, expiresAt } = await ticketFor(await token('alice', READS, { exp }), '?seconds=3600');
    expect(expiresAt).toBe(exp * 1000);
    const errors = vi.spyOn(console, 'error').mockImplementation(() => undefined);
    const client = createPublicClient({ transport: webSocket(url, { reconnect: { delay: 50, attempts: 1 } }) });
    const lost: Error[] = [];
    client.watchBlocks({ onBlock: () => undefined, onError: (error) => lost.push(error) });
    const socket = await open(url);
    const [code, reason] = await once(socket, 'close');
    expect([code, String(reason)]).toEqual([1008, expect.stringMatching(/ticket .*revoked/)]);
    expect(Date.now()).toBeGreaterThanOrEqual(expiresAt);
    await until(() => lost.length > 0 && errors.mock.calls.length > 0);
    expect((await refusal(url)).status).toBe(401);
    (await client.transport.getRpcClient()).close();
    errors.mockRestore();
  });
});

describe('ticket revocation', () => {
  test.each([
    ['the user revokes the ticket', false, ({ bearer }: TicketOrigin) => requestTickets('DELETE', bearer)],
    ["the ticket's session is closed", true, ({ session }: TicketOrigin) => deleteSessions(store, 'id', session)],
    ['the user is disabled', false, ({ user }: TicketOrigin) => setUser(store as never, user, 'user', 'disabled')],
    ['the user is deleted', false, ({ user }: TicketOrigin) => deleteUser(store as never, user)],
  ])('closes the WebSockets at every gateway when %s', async (_, withSession, end) => {
    const [user, session, subject, secret] = [randomUUID(), randomUUID(), randomUUID(), randomUUID()];
    await store.query("INSERT INTO organizations (name, key_version) VALUES ('alpha', 1) ON CONFLICT DO NOTHING");
    const userRef = { organization: 'alpha', id: user, issuer: ISSUER, subject, role: 'user' as const };
    await insertUser(store as never, userRef, 'active');
    const expiresAt = Date.now() + 300_000;
    const sealed = { keyVersion: 1, credentialVersion: 1, sealed: '', resealing: '' };
    await insertSession(
      store,
      secretHash('session', secret),
      { id: session, user: userRef, expiresAt, ...sealed },
      'one',
    );
    const bearer = await token(subject, READS);
    const issued = await ticketFor(bearer, '', withSession ? { 'quorum-session': secret } : {});
    if (withSession) expect(issued.expiresAt).toBe(expiresAt);
    const sockets = [await open(issued.url), await open(at(issued.url, port(1)))];
    const other = await open((await ticketFor(await token('bob', READS))).url);
    const closed = sockets.map((socket) => once(socket, 'close'));
    await end({ bearer, session, user });
    for (const [code] of await Promise.all(closed)) expect(code).toBe(1008);
    expect((await refusal(issued.url)).status).toBe(401);
    expect((await call(other, 'eth_chainId')).result).toBe('0x1450a');
    other.close();
  });

  test('issues no ticket to a disabled user or with an invalid session', async () => {
    const [id, subject] = [randomUUID(), randomUUID()];
    await insertUser(store as never, { organization: 'alpha', id, issuer: ISSUER, subject, role: 'user' }, 'disabled');
    expect(await requestTickets('POST', await token(subject, READS))).toMatchObject({
      status: 403,
      body: { reason: 'user_disabled' },
    });
    const invalidSession = await requestTickets('POST', await token('bob', READS), '', {
      'quorum-session': randomUUID(),
    });
    expect(invalidSession).toMatchObject({ status: 401, body: { reason: 'session_invalid' } });
  });
});

describe('ticket restrictions', () => {
  const transaction = { from: hsm.account.address, to: `0x${'11'.repeat(20)}`, nonce: '0x0', gas: '0x5208' };

  test.each([
    ['eth_sendTransaction', [transaction]],
    ['eth_signTransaction', [transaction]],
    ['eth_sign', [hsm.account.address, '0x00']],
    ['personal_sign', ['0x00', hsm.account.address]],
    ['eth_signTypedData_v4', [hsm.account.address, {}]],
    ['eth_sendRawTransaction', ['0x00']],
    ['eth_sendRawPrivateTransaction', ['0x00', { privateFor: [] }]],
    ['door_storePayload', ['0x00']],
  ])("refuses %s with a ticket, whatever the user's scopes", async (method, params) => {
    const everything = `${READS} rpc://*_* rpc://eth_sign rpc://personal_sign rpc://eth_signTypedData_v4`;
    const { url } = await ticketFor(await token('alice', everything));
    const socket = await open(url, ['quorum-rpc', `session.${randomUUID()}`]);
    const before = hsm.signed;
    const { error } = await call(socket, method, params);
    expect(error).toMatchObject({ code: -32001, data: { reason: 'ticket_reads', method } });
    const [inBatch] = await (async () => {
      socket.send(JSON.stringify([rpc(method, params)]));
      return JSON.parse(String((await once(socket, 'message'))[0]));
    })();
    expect(inBatch.error.data.reason).toBe('ticket_reads');
    expect((await call(socket, 'eth_accounts')).result).toEqual([expect.stringMatching(/^0x/)]);
    expect(hsm.signed).toBe(before);
    socket.close();
  });

  test("allows only the user's read scopes, and no HTTP request or further ticket", async () => {
    const { url } = await ticketFor(await token('carol', 'rpc://eth_subscribe rpc://eth_chainId signer:admin'));
    const socket = await open(url);
    expect((await call(socket, 'eth_chainId')).result).toBe('0x1450a');
    expect((await call(socket, 'eth_blockNumber')).error.data).toMatchObject({ reason: 'missing_scope' });
    socket.close();
    const { search } = new URL(url);
    for (const path of [`/${search}`, `/v1/websocket-tickets${search}`, `/v1/accounts${search}`]) {
      const method = path.startsWith('/v1/accounts') ? 'GET' : 'POST';
      const { status, body } = await post(port(), pki, rpc('eth_chainId'), { path, method });
      expect([status, body.reason ?? body.error.data.reason]).toEqual([401, 'missing_token']);
    }
  });

  test('issues no ticket to a certificate or a token without the scope', async () => {
    const client = await pki.issue(pki.organization, 'quorum-operator://demo/alpha/node/x');
    const path = '/v1/websocket-tickets';
    expect((await post(port(), pki, '', { path, client })).body).toMatchObject({ reason: 'missing_token' });
    expect((await requestTickets('POST', await token('dave', 'rpc://eth_call'))).body).toMatchObject({
      reason: 'missing_scope',
      scope: 'rpc://eth_subscribe',
    });
    expect((await requestTickets('POST', await token('dave', READS), '?seconds=100000')).status).toBe(400);
  });

  test('limits a user to 100 tickets', async () => {
    const bearer = await token('erin', READS);
    for (let count = 0; count < 100; count += 1) expect((await requestTickets('POST', bearer)).status).toBe(201);
    expect(await requestTickets('POST', bearer)).toMatchObject({ status: 429, body: { reason: 'too_many_tickets' } });
    expect((await requestTickets('DELETE', bearer)).status).toBe(204);
    expect((await requestTickets('POST', bearer)).status).toBe(201);
  });
});

test('keeps a ticket out of logs, metrics, refusals and the database', async () => {
  const { url } = await ticketFor(await token('alice', READS));
  const ticket = new URL(url).searchParams.get('ticket')!;
  expect(ticket).toMatch(/^[\w-]{43}$/);
  const socket = await open(url);
  await call(socket, 'eth_subscribe', ['newHeads']);
  socket.close();
  const refusals = await Promise.all([
    refusal(`${url}x`),
    refusal(at(url, port(2))),
    refusal(url.replace('/?', '/elsewhere?')),
    post(port(), pki, '', { method: 'GET', path: `/?ticket=${ticket}` }),
  ]);
  expect(refusals.map(({ status }) => status)).toEqual([401, 401, 404, 405]);
  // A browser that opens the URL would send it as the referrer when it fetches the favicon.
  expect(refusals[3].headers['referrer-policy']).toBe('no-referrer');
  const rows = await store.query('SELECT t::text FROM websocket_tickets AS t');
  expect(rows.length).toBeGreaterThan(0);
  const metrics = await Promise.all(gateways.map((gateway) => gateway.metrics.registry.metrics()));
  expect(logged).not.toEqual([]);
  expect(metrics).not.toContain('');
  const searched = JSON.stringify([logged, refusals.map(({ text }) => text), rows, metrics]);
  expect(searched).toContain('invalid_ticket');
  expect(searched).not.toContain(ticket);
});

test('refuses an unknown ticket with an explanation', async () => {
  const url = `wss://localhost:${port()}/?ticket=${'x'.repeat(43)}`;
  const first = await refusal(url);
  expect(JSON.parse(first.text).error).toMatchObject({
    code: -32001,
    data: { reason: 'invalid_ticket', action: expect.stringContaining('POST /v1/websocket-tickets') },
  });
  const withoutSigner = JSON.parse((await refusal(at(url, port(2)))).text).error;
  expect(withoutSigner).toMatchObject({
    data: { reason: 'invalid_ticket' },
    message: expect.stringContaining('this gateway'),
  });
});

test.each([
  [{ host: 'signer.bank.example' }, 'wss://signer.bank.example'],
  [{ host: '[2001:db8::1]:30443' }, 'wss://[2001:db8::1]:30443'],
  [{ host: '10.0.0.7:8444', 'x-forwarded-host': 'signer.bank.example:8443' }, 'wss://signer.bank.example:8443'],
])('a ticket requested through a proxy with %j is for %s, and opens a WebSocket there', async (names, origin) => {
  const external = gateways[0]!.externalPorts[0]!;
  const headers = { 'x-forwarded-for': '192.0.2.1' };
  const send = {
    path: '/v1/websocket-tickets',
    token: await token('outside', READS),
    headers: { ...headers, ...names },
  };
  const url = new URL((await post(external, pki, '', send)).body.url);
  expect(url.origin).toBe(origin);
  const webSocket = new WebSocket(`wss://127.0.0.1:${external}/${url.search}`, { headers });
  await once(webSocket, 'open');
  webSocket.close();
});

test('stops querying the database for an address with too many invalid tickets', async () => {
  let lookups = 0;
  const query = async () => {
    lookups += 1;
    return [];
  };
  const { node } = testConfig(pki, {});
  const authenticator = new Authenticator(new TokenVerifier([]), new Tickets({ query }, 'alpha'), node, () => {
    throw new Error('no certificate was shown');
  });
  const request = { headers: { upgrade: 'websocket' }, url: '/?ticket=x' };
  const refusals = await Promise.all(
    Array.from({ length: 400 }, () =>
      authenticator.identify(request as never, '192.0.2.1', true).catch(({ httpStatus }) => httpStatus),
    ),
  );
  expect(new Set(refusals)).toEqual(new Set([401, 429]));
  expect(lookups).toBe(refusals.filter((status) => status === 401).length);
  expect(lookups).toBeLessThan(200);
  expect(authenticator.bans.isBanned('192.0.2.1')).toBe(true);
});

describe.each([
  ['200 group IDs', () => randomUUID()],
  ['200 group names of 100 characters', () => randomUUID().padEnd(100, 'x')],
])('a token with %s and the scope rpc://eth', (subject, group) => {
  const large = () => token(subject, 'rpc://eth', { groups: Array.from({ length: 200 }, group) });

  test('signs over HTTP with a large token', async () => {
    const send = rpc('eth_sendTransaction', [{ from: hsm.account.address, to: hsm.account.address }]);
    expect((await post(port(), pki, send, { token: await large() })).body).toMatchObject({
      result: expect.any(String),
    });
  });

  test('opens a WebSocket by header, by subprotocol and by ticket', async () => {
    const [bearer, url] = [await large(), `wss://localhost:${port()}/`];
    const byHeader = new WebSocket(url, { headers: { authorization: `Bearer ${bearer}` } });
    await once(byHeader, 'open');
    const byProtocol = await open(url, ['quorum-rpc', `bearer.${bearer}`]);
    for (const socket of [byHeader, byProtocol, await open((await ticketFor(bearer)).url)]) {
      expect((await call(socket, 'eth_blockNumber')).result).toMatch(/^0x/);
      expect((await call(socket, 'net_version')).error.data.reason).toBe('missing_scope');
      socket.close();
    }
  });
});
