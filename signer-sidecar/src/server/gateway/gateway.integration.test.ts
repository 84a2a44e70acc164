import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer as createHttp, type Server } from 'node:http';
import { Agent } from 'node:https';
import { buffer } from 'node:stream/consumers';
import { type TLSSocket, connect as tlsConnect } from 'node:tls';
import type { GatewayConfigInput } from '@quorum-operator/common/contracts/gateway-config.ts';
import { verifyAudit } from '@quorum-operator/common/formats/audit/verify.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { Transaction, Wallet } from 'ethers';
import fc from 'fast-check';
import { UnsecuredJWT } from 'jose';
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { MemoryHsm } from '../../../test/accounts/memory-hsm-fixture.ts';
import {
  AUDIENCE,
  CHAIN_ID,
  ISSUER,
  makeIssuer,
  nodeUri,
  OPERATOR_URI,
  post,
  rpc,
  TestPki,
  type TokenMaker,
  testConfig,
} from '../../../test/gateway/gateway-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { defaultRepair } from '../../features/repair/repair.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';

const HOUR_MS = 3_600_000;
const log = pino({ level: 'silent' });
const hsm = new MemoryHsm(4711);

/** Stand-in for geth that records its calls. */
class RecordingNode {
  readonly calls: { method: string; params: unknown }[] = [];
  readonly server: Server = createHttp(async (request, response) => {
    if (request.method === 'GET') {
      response.writeHead(200).end('chain_head_block 7\n');
      return;
    }
    const body = JSON.parse((await buffer(request)).toString());
    const rpcResponse = (call: { id: unknown; method: string; params: unknown }) => {
      this.calls.push({ method: call.method, params: call.params });
      return { jsonrpc: '2.0', id: call.id, ...this.answer(call.method) };
    };
    const reply = Array.isArray(body) ? body.map(rpcResponse) : rpcResponse(body);
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(reply));
  });

  answer(method: string): object {
    const enode = `enode://${'ab'.repeat(64)}@10.0.0.1:30303`;
    const results: Record<string, unknown> = {
      eth_blockNumber: '0x7',
      eth_getTransactionCount: '0x0',
      eth_gasPrice: '0x0',
      eth_getBlockByNumber: { number: '0x7', timestamp: '0x65', hash: '0xbeef', gasLimit: '0x1c9c380' },
      eth_estimateGas: '0x5208',
      eth_sendRawTransaction: '0x01',
      eth_chainId: '0x1450a',
      eth_syncing: false,
      admin_peers: [{ enode }],
      admin_nodeInfo: { enode },
      istanbul_getValidators: [`0x${'AA'.repeat(20)}`],
      istanbul_nodeAddress: `0x${'aa'.repeat(20)}`,
      istanbul_status: { numBlocks: 7, sealerActivity: { [`0x${'AA'.repeat(20)}`]: 7 } },
      istanbul_propose: null,
    };
    return method in results ? { result: results[method] } : { error: { code: -32601, message: `no ${method}` } };
  }
}

let pki: TestPki;
let token: TokenMaker;
let gateway: RunningGateway;
let node: RecordingNode;
let good: string;
let issuers: GatewayConfigInput['issuers'];
let store: EmbeddedStore;

async function open(changes: Partial<GatewayConfigInput> = {}, signing = true): Promise<RunningGateway> {
  const origin = `http://127.0.0.1:${(node.server.address() as { port: number }).port}`;
  const { name, address, keyId } = hsm.account;
  const options = { modulePath: 'x', tokenLabel: 'x', tokenSerial: 'x' };
  const database = { kind: 'embedded' as const, directory: 'memory://' };
  const signer = { name: 'alpha-signer', accounts: [{ name, address, keyId }], hsm: options, database };
  const config = testConfig(pki, {
    issuers,
    upstream: { http: origin, metrics: `${origin}/debug/metrics/prometheus` },
    cors: { origins: ['https://app.example'] },
    limits: { requestsPerSecond: 100_000, burst: 100_000, maxBodyBytes: 20_000, maxBatch: 10 },
    ...(signing ? { signer } : {}),
    ...changes,
  });
  // The gateway's own polling would show up in the recorded calls, so each loop runs only once.
  const repair = { ...defaultRepair, intervalMs: HOUR_MS };
  return startGateway(config, log, { hsm, store, tlsPollMs: 100, pollMs: HOUR_MS, repair, ledger: false });
}

/** Counts signatures, excluding those of timer-driven audit checkpoints. */
const signedForUsers = async () => {
  // Query first: it waits for a checkpoint that is being signed and stored.
  const checkpoints = await store.query('SELECT number FROM audit_checkpoints');
  return hsm.signed - checkpoints.length;
};

beforeAll(async () => {
  pki = await TestPki.create();
  const issuer = await makeIssuer();
  token = issuer.token;
  issuers = issuer.config;
  node = new RecordingNode();
  node.server.listen(0, '127.0.0.1');
  await once(node.server, 'listening');
  store = new EmbeddedStore('memory://', log);
  await store.whenReady();
  gateway = await open();
  good = await token('alice', 'rpc://eth_* rpc://net_* rpc://admin_* rpc://personal_* rpc://debug_* rpc://istanbul_*');
  await until(
    async () =>
      (await send(rpc('eth_sign', [hsm.account.address, '0x00']), { token: await token('a', 'rpc://eth_sign') }))
        .status === 200,
  );
  // The repair loop sets this gauge at the end of its only pass.
  await until(async () => /^quorum_signer_nonce_gap\{/m.test(await gateway.metrics.registry.metrics()));
});
afterAll(async () => {
  await gateway.stop();
  node.server.closeAllConnections();
  node.server.close();
  pki.remove();
});
beforeEach(() => {
  node.calls.length = 0;
});

const send = (body: unknown, options: Parameters<typeof post>[3] = {}) => post(gateway.ports.door, pki, body, options);

describe('authentication and authorization', () => {
  test('returns 401 with advice for a request without a token', async () => {
    const reply = await send(rpc('eth_blockNumber'));
    expect(reply.status).toBe(401);
    expect(reply.headers['www-authenticate']).toBe('Bearer');
    expect(reply.body).toMatchObject({ id: null, error: { code: -32001, data: { reason: 'missing_token' } } });
    expect(reply.body.error.data.action).toContain('Authorization');
  });

  test.each([
    [
      'a token with alg none',
      () => new UnsecuredJWT({ iss: ISSUER, aud: AUDIENCE, sub: 'x', exp: 9e9, scope: 'rpc://eth_*' }).encode(),
    ],
    ['a token for another organization', () => token('x', 'rpc://eth_*', { aud: 'quorum-operator:demo:bravo' })],
    ['a token of another issuer', () => token('x', 'rpc://eth_*', { iss: 'https://login.bravo.example' })],
    ['an expired token', () => token('x', 'rpc://eth_*', { exp: 1 })],
    ['a token that is not yet valid', () => token('x', 'rpc://eth_*', { nbf: 9e9 })],
    ['a malformed token', () => 'a.b.c'],
  ])('returns 401 for %s without calling the node', async (_, make) => {
    const reply = await send(rpc('eth_blockNumber'), { token: await make() });
    expect(reply.status).toBe(401);
    expect(reply.body.error.code).toBe(-32001);
    expect(node.calls).toEqual([]);
  });

  test('returns 403 and names the missing scope', async () => {
    const reply = await send(rpc('eth_blockNumber', [], 9), { token: await token('bob', 'rpc://eth_call') });
    expect(reply.status).toBe(403);
    expect(reply.body).toMatchObject({
      id: 9,
      error: {
        code: -32001,
        message: expect.stringContaining('rpc://eth_blockNumber'),
        data: { reason: 'missing_scope' },
      },
    });
  });

  test.each([
    'admin_addPeer',
    'admin_peers',
    'debug_setHead',
    'miner_stop',
    'personal_sendTransaction',
    'personal_unlockAccount',
    'istanbul_propose',
    'eth_fillTransaction',
    'eth_sendTransactionAsync',
    'eth_sendRawPrivateTransaction',
    'nonsense_method',
  ])("never forwards %s, whatever the token's scopes", async (method) => {
    const reply = await send(rpc(method), { token: good });
    expect(reply.body.error.data.action).toBeTypeOf('string');
    expect(node.calls).toEqual([]);
  });

  test.each([
    ['node', { eth_blockNumber: 200, eth_sendTransaction: 403 }],
    ['monitoring', { eth_blockNumber: 200, eth_sendRawTransaction: 403 }],
    ['tessera', { eth_blockNumber: 403, eth_accounts: 403 }],
  ])('answers a certificate with the role %s with the statuses %j', async (role, expected) => {
    const client = await pki.issue(pki.organization, nodeUri(role));
    for (const [method, status] of Object.entries(expected)) {
      expect((await send(rpc(method), { client })).status).toBe(status);
    }
  });

  test('refuses certificates with a wrong role, organization or CA', async () => {
    const untrustedPki = await TestPki.create();
    for (const [issuingCa, uri, message] of [
      [pki.organization, OPERATOR_URI, 'role operator'],
      [pki.organization, nodeUri('node', 'bravo'), 'another organization'],
      [pki.operator, nodeUri('node'), 'roles operator'],
      [untrustedPki.organization, nodeUri('node'), 'trusted CA'],
    ] as const) {
      const reply = await send(rpc('eth_blockNumber'), { client: await pki.issue(issuingCa, uri) });
      expect(reply.status).toBe(401);
      expect(reply.body.error.data.reason).toBe('invalid_certificate');
      expect(reply.body.error.message).toContain(message);
    }
    untrustedPki.remove();
  });
});

describe('forwarding', () => {
  test("returns the node's results unchanged and adds advice to its errors, also in batches", async () => {
    expect((await send(rpc('eth_blockNumber', [], 'x'), { token: good })).body).toEqual({
      jsonrpc: '2.0',
      id: 'x',
      result: '0x7',
    });
    const reply = await send(rpc('eth_getLogs', [{}]), { token: good });
    expect(reply.status).toBe(200);
    const data = { reason: 'node', method: 'eth_getLogs', action: expect.any(String), retryable: false };
    expect(reply.body.error).toEqual({ code: -32601, message: 'no eth_getLogs', data });
    const batch = await send([rpc('eth_getLogs', [{}], 1), rpc('eth_blockNumber', [], 2)], { token: good });
    expect(batch.body).toEqual([
      { ...reply.body, id: 1 },
      { jsonrpc: '2.0', id: 2, result: '0x7' },
    ]);
  });

  test('refuses a duplicate JSON key, which could smuggle in another method', async () => {
    const body = '{"jsonrpc":"2.0","id":1,"method":"admin_addPeer","method":"eth_blockNumber","params":[]}';
    const reply = await send(body, { token: good });
    expect(reply.body.error).toMatchObject({ code: -32700, message: expect.stringContaining('duplicate key') });
    expect(node.calls).toEqual([]);
  });

  test.each([
    [rpc('eth_call', [{ input: '0x01', privateFor: ['x'] }, 'latest']), 'private_refused'],
    [rpc('eth_estimateGas', [{ data: '0x01', PRIVATEFROM: 'x' }]), 'private_refused'],
    [rpc('eth_estimateGas', [{ data: '0x01', isPrivate: true }]), 'private_refused'],
    [rpc('eth_estimateGas', [{ data: '0x01', privacyGroupId: 'x' }]), 'private_refused'],
    [rpc('eth_estimateGas', [{ data: '0x01', privateFor: [] }]), 'private_not_available'],
    [rpc('eth_call', [[{ a: { mandatoryFor: [] } }]]), 'private_refused'],
    [rpc('eth_sendTransaction', [{ from: hsm.account.address, input: '0x01', PrivateFor: [] }]), 'invalid_params'],
    [rpc('eth_sendTransaction', [{ from: hsm.account.address, input: '0x01', privacyFlag: 1 }]), 'invalid_params'],
    [
      rpc('eth_sendTransaction', [{ from: hsm.account.address, input: '0x01', privateFor: [] }]),
      'private_not_available',
    ],
    [
      rpc('eth_sendTransaction', [{ from: hsm.account.address, input: '0x01', data: '0x01', privateFor: [] }]),
      'private_not_available',
    ],
    [
      rpc('eth_signTransaction', [{ from: hsm.account.address, data: '0x01', nonce: '0x0', privateFor: [] }]),
      'private_not_available',
    ],
    [rpc('eth_sendRawPrivateTransaction', ['0xf801', { privateFor: [] }]), 'private_refused'],
    [rpc('door_storePayload', ['c2VjcmV0']), 'method_not_exposed'],
  ])('does not forward the private call %j', async (call, reason) => {
    const signed = await signedForUsers();
    const all = await token('alice', 'rpc://*_*');
    const { error } = (await send(call, { token: all })).body;
    expect(error.data.reason).toBe(reason);
    expect(error.data.action).toBeTypeOf('string');
    expect(node.calls).toEqual([]);
    expect(await signedForUsers()).toBe(signed);
  });

  test('refuses a raw transaction that GoQuorum treats as private, and forwards others', async () => {
    const wallet = new Wallet(`0x${'77'.repeat(32)}`);
    const fields = {
      to: hsm.account.address,
      gasLimit: 21000,
      gasPrice: 0,
      nonce: 0,
      type: 0,
      data: `0x${'ab'.repeat(99)}`,
    };
    const [privateRaw, raw, typed] = await Promise.all([
      wallet.signTransaction({ ...fields, chainId: 1 }),
      wallet.signTransaction({ ...fields, chainId: CHAIN_ID }),
      wallet.signTransaction({ ...fields, chainId: CHAIN_ID, type: 1 }),
    ]);
    expect(Transaction.from(privateRaw).signature?.networkV).toBeOneOf([37n, 38n]);
    expect((await send(rpc('eth_sendRawTransaction', [privateRaw]), { token: good })).body.error.code).toBe(-32602);
    expect((await send(rpc('eth_sendRawTransaction', ['nonsense']), { token: good })).body.error.code).toBe(-32602);
    expect(node.calls).toEqual([]);
    for (const fine of [raw, typed]) {
      expect((await send(rpc('eth_sendRawTransaction', [fine]), { token: good })).body.result).toBe('0x01');
    }
  });

  test("lists the signer's accounts, and none on a gateway without a signer", async () => {
    expect((await send(rpc('eth_accounts'), { token: good })).body.result).toEqual([hsm.account.address]);
    const plain = await open({}, false);
    const request = async (method: string) => (await post(plain.ports.door, pki, rpc(method), { token: good })).body;
    expect((await request('eth_accounts')).result).toEqual([]);
    expect((await request('eth_sendTransaction')).error).toMatchObject({ code: -32601 });
    await plain.stop();
  });
});

describe('limits', () => {
  test.each([
    ['an oversized body', rpc('eth_call', ['x'.repeat(20_000)]), 413, -32600],
    ['an oversized batch', Array.from({ length: 11 }, () => rpc('eth_chainId')), 413, -32600],
    ['malformed JSON', '{', 400, -32700],
    ['invalid UTF-8', Buffer.from([0x22, 0xff, 0x22]), 400, -32700],
    ['an invalid JSON-RPC request', {}, 400, -32600],
  ] as const)('refuses %s', async (_, body, status, code) => {
    const reply = await send(body, { token: good });
    expect(reply.status).toBe(status);
    expect(reply.body.error.code).toBe(code);
  });

  test.each([
    [{ path: '/rpc' }, 404],
    [{ method: 'GET' }, 405],
    [{ method: 'PUT' }, 405],
    [{ headers: { 'content-type': 'text/plain' } }, 415],
    [{ headers: { 'content-encoding': 'gzip' } }, 415],
    [{ headers: { 'idempotency-key': 'two words' } }, 400],
  ])('refuses the request options %j with status %i', async (options, status) => {
    expect((await send(rpc('eth_chainId'), { token: good, ...options })).status).toBe(status);
  });

  test('cuts off a chunked body at the size limit', async () => {
    const reply = await send('x'.repeat(3_000_000), { token: good, headers: { 'transfer-encoding': 'chunked' } }).catch(
      (error: Error) => ({ status: error.message, body: undefined }),
    );
    expect(reply.status === 413 || /EPIPE|ECONNRESET|hang up/.test(String(reply.status))).toBe(true);
    expect((await send(rpc('eth_chainId'), { token: good })).status).toBe(200);
  });

  test('frees the request slot when a client disconnects in the middle of its body', async () => {
    const inFlight = async () => {
      const text = await gateway.metrics.registry.getSingleMetricAsString('quorum_door_in_flight');
      return Number(text.split('\n').at(-1)!.split(' ').at(-1));
    };
    const socket = tlsConnect({
      port: gateway.ports.door,
      ca: pki.organization.certificatePem,
      servername: 'localhost',
    });
    await once(socket, 'secureConnect');
    socket.write(`POST / HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer ${good}\r\ncontent-length: 100\r\n\r\n{`);
    await until(async () => (await inFlight()) === 1);
    socket.destroy();
    await until(async () => (await inFlight()) === 0);
  });

  test('serves other users while one user withholds request bodies', async () => {
    const small = await open({ limits: { concurrency: 8 } }, false);
    const metric = async () => {
      const text = await small.metrics.registry.getSingleMetricAsString('quorum_door_in_flight');
      return Number(text.split('\n').at(-1)!.split(' ').at(-1));
    };
    const mallory = await token('mallory', '');
    const held = Array.from({ length: 12 }, () => {
      const ca = pki.organization.certificatePem;
      const socket = tlsConnect({ port: small.ports.door, ca, servername: 'localhost' });
      socket.write(`POST / HTTP/1.1\r\nhost: x\r\nauthorization: Bearer ${mallory}\r\ncontent-length: 9\r\n\r\n`);
      return socket;
    });
    const refusals = await Promise.race(held.map(async (socket) => String((await once(socket, 'data'))[0])));
    expect(refusals).toMatch(/^HTTP\/1.1 429 /);
    expect(refusals).toContain('"reason":"over_share"');
    expect(await metric()).toBe(6);
    expect((await post(small.ports.door, pki, rpc('eth_chainId'), { token: good })).status).toBe(200);
    for (const socket of held) socket.destroy();
    await until(async () => (await metric()) === 0);
    await small.stop();
  });

  test('refuses a user who leaves large responses unread, and still serves others', async () => {
    // Only the log query gets the large response, because a health check can run meanwhile.
    const [answer, large] = [node.answer.bind(node), { result: 'x'.repeat(30 * 1024 * 1024) }];
    const rpcResponse = vi
      .spyOn(node, 'answer')
      .mockImplementation((...call) => (JSON.stringify(call).includes('eth_getLogs') ? large : answer(...call)));
    const mallory = await token('mallory', 'rpc://eth_*');
    const query = rpc('eth_getLogs', [{ blockHash: `0x${'ab'.repeat(32)}` }]);
    const body = JSON.stringify(query);
    const head = `POST / HTTP/1.1\r\nhost: x\r\nauthorization: Bearer ${mallory}\r\ncontent-length: ${body.length}\r\n\r\n`;
    const unread: TLSSocket[] = [];
    for (let sent = 0; sent < 4; sent += 1) {
      const ca = pki.organization.certificatePem;
      const socket = tlsConnect({ port: gateway.ports.door, ca, servername: 'localhost' });
      socket.on('error', () => undefined);
      socket.write(head + body);
      unread.push(socket);
      // Read only the start of the response.
      await once(socket, 'readable');
    }
    expect(unread.map((socket) => String(socket.read()).split(' ')[1])).toEqual(['200', '503', '503', '503']);
    expect((await send(query, { token: good })).text.length).toBeGreaterThan(30 * 1024 * 1024);
    for (const socket of unread) socket.destroy();
    rpcResponse.mockRestore();
  });

  test("caps one user's WebSockets, admits other users and frees the slots on close", async () => {
    const connect = async (bearer: string) => {
      const ca = pki.organization.certificatePem;
      const headers = { authorization: `Bearer ${bearer}` };
      const socket = new WebSocket(`wss://localhost:${gateway.ports.door}/`, { ca, headers });
      const refused = new Promise<number>((resolve) => {
        socket.on('unexpected-response', (_, reply) => resolve(reply.destroy().statusCode!));
      });
      return Promise.race([refused, once(socket, 'open').then(() => socket)]);
    };
    const mallory = await token('mallory', '');
    const open: WebSocket[] = [];
    let status: number | undefined;
    while (status === undefined) {
      for (const result of await Promise.all(Array.from({ length: 32 }, () => connect(mallory)))) {
        if (typeof result === 'number') status = result;
        else open.push(result);
      }
    }
    expect([status, open.length]).toEqual([429, 768]);
    const other = await connect(good);
    expect(other).toBeInstanceOf(WebSocket);
    for (const socket of [...open, other as WebSocket]) socket.terminate();
    await until(async () => {
      const again = await connect(mallory);
      if (typeof again !== 'number') again.terminate();
      return typeof again !== 'number';
    });
  });

  test('rate-limits each user separately, and unauthenticated clients by address', async () => {
    const limited = await open({ limits: { requestsPerSecond: 1, burst: 3, maxBatch: 10 } }, false);
    const request = (bearer: string | undefined, count = 1) =>
      post(
        limited.ports.door,
        pki,
        Array.from({ length: count }, (_, id) => rpc('eth_chainId', [], id)),
        {
          ...(bearer === undefined ? {} : { token: bearer }),
        },
      );
    const [alice, bob] = await Promise.all([token('alice', 'rpc://eth_*'), token('bob', 'rpc://eth_*')]);
    expect((await request(alice, 3)).status).toBe(200);
    let refused = await request(alice, 3);
    while (refused.status !== 429) refused = await request(alice, 3); // On a busy host, the allowance may refill between requests.
    expect(refused.body.error.code).toBe(-32005);
    expect(Number(refused.headers['retry-after'])).toBeGreaterThan(0);
    const agent = new Agent({ keepAlive: true, maxSockets: 4 });
    const flood = Array.from({ length: 400 }, () => post(limited.ports.door, pki, rpc('eth_chainId'), { agent }));
    const statuses = (await Promise.all(flood)).map(({ status }) => status);
    agent.destroy();
    expect(new Set(statuses)).toEqual(new Set([401, 429]));
    // A new token from the flooded address gets in as the allowance refills.
    await until(async () => (await request(bob)).status === 200);
    await limited.stop();
  });

  test('allows only exactly matching CORS origins', async () => {
    const request = (origin: string, method = 'POST') =>
      send(rpc('eth_chainId'), { token: good, method, headers: { origin } });
    const allowed = await request('https://app.example');
    expect(allowed.status).toBe(200);
    expect(allowed.headers['access-control-allow-origin']).toBe('https://app.example');
    expect((await request('https://app.example', 'OPTIONS')).status).toBe(204);
    for (const origin of ['https://app.example.evil', 'http://app.example', 'null', '*']) {
      expect((await request(origin)).status).toBe(403);
      expect((await request(origin, 'OPTIONS')).headers['access-control-allow-origin']).toBeUndefined();
    }
  });

  test('returns a retryable error and fails readiness while the node is down', async () => {
    const withoutNode = await open({ upstream: { http: 'http://127.0.0.1:9' } }, false);
    const reply = await post(withoutNode.ports.door, pki, rpc('eth_blockNumber'), { token: good });
    expect(reply.status).toBe(502);
    expect(reply.body.error).toMatchObject({ code: -32603, data: { reason: 'node_unavailable', retryable: true } });
    const probe = async (path: string) => (await fetch(`http://127.0.0.1:${withoutNode.ports.probes}${path}`)).status;
    expect([await probe('/livez'), await probe('/readyz'), await probe('/livez/geth')]).toEqual([200, 503, 503]);
    await withoutNode.stop();
  });
});

describe('TLS', () => {
  test('reloads a renewed certificate, and ignores an invalid one', async () => {
    const serial = () =>
      new Promise<string>((resolve, reject) => {
        const socket = tlsConnect(
          { port: gateway.ports.door, host: '127.0.0.1', servername: 'localhost', ca: pki.organization.certificatePem },
          () => {
            resolve(socket.getPeerCertificate().serialNumber);
            socket.end();
          },
        );
        socket.on('error', reject);
      });
    const before = await serial();
    await pki.renewServer();
    await until(async () => (await serial()) !== before);
    const renewed = await serial();
    const intact = readFileSync(pki.file('tls.key'), 'utf8');
    writeFileSync(pki.file('tls.key'), 'nonsense');
    await new Promise((resolve) => setTimeout(resolve, 300));
    expect(await serial()).toBe(renewed);
    writeFileSync(pki.file('tls.key'), intact);
  });

  test('refuses TLS 1.1', async () => {
    const options = {
      port: gateway.ports.door,
      host: '127.0.0.1',
      servername: 'localhost',
      ca: pki.organization.certificatePem,
    };
    const socket = tlsConnect({
      ...options,
      minVersion: 'TLSv1',
      maxVersion: 'TLSv1.1',
      ciphers: 'DEFAULT@SECLEVEL=0',
    });
    await expect(once(socket, 'secureConnect')).rejects.toMatchObject({ code: 'ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION' });
  });
});

describe('the ops port', () => {
  const ops = async (path: string, role: 'operator' | 'monitoring' | 'node', body?: unknown) => {
    const client = await (role === 'operator'
      ? pki.issue(pki.operator, OPERATOR_URI)
      : pki.issue(pki.organization, nodeUri(role)));
    return post(gateway.ports.ops, pki, body ?? '', { path, client, method: body === undefined ? 'GET' : 'POST' });
  };

  test('requires an operator or monitoring certificate, and ignores tokens', async () => {
    await expect(
      post(gateway.ports.ops, pki, '', { method: 'GET', path: '/status', token: good }),
    ).rejects.toMatchObject({ code: 'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED' });
    const forged = await pki.issue(pki.organization, OPERATOR_URI);
    expect((await post(gateway.ports.ops, pki, '', { method: 'GET', path: '/status', client: forged })).status).toBe(
      401,
    );
    expect((await ops('/status', 'node')).status).toBe(403);
  });

  test("reports the node's and the signer's status", async () => {
    expect((await ops('/status', 'monitoring')).body).toMatchObject({
      reachable: true,
      blockNumber: 7,
      blockTime: 101,
      peers: 1,
      peerIds: ['ab'.repeat(64)],
      validators: [`0x${'aa'.repeat(20)}`],
      isValidator: true,
      address: `0x${'aa'.repeat(20)}`,
      enodeId: 'ab'.repeat(64),
      chainId: CHAIN_ID,
      syncing: false,
      configHash: 'config',
      sealers: { [`0x${'aa'.repeat(20)}`]: 7 },
      signer: { ready: true, accounts: [{ address: hsm.account.address, ready: true }] },
    });
  });

  test("serves the gateway's and geth's metrics, without client-controlled labels", async () => {
    await send(rpc('eth_madeUp123'), { token: good });
    const { text } = await ops('/metrics', 'monitoring');
    expect(text).toContain('chain_head_block 7');
    expect(text).toMatch(/quorum_door_requests_total\{method="eth_chainId",result="ok"\} \d+/);
    expect(text).toContain('quorum_signer_hsm_ready 1');
    expect(text).not.toContain('madeUp');
  });

  test('allows only the listed consensus calls, and only for the operator', async () => {
    const propose = { method: 'istanbul_propose', params: ['0x1', true] };
    expect((await ops('/consensus', 'operator', propose)).body).toEqual({ result: null });
    expect(node.calls).toEqual([{ method: 'istanbul_propose', params: ['0x1', true] }]);
    expect((await ops('/consensus', 'monitoring', propose)).status).toBe(403);
    expect((await ops('/consensus', 'operator', { method: 'debug_setHead', params: [] })).status).toBe(400);
    expect((await ops('/consensus', 'operator', '{')).status).toBe(400);
  });

  test('exports a verifiable audit log to the operator and monitoring roles', async () => {
    const transaction = { from: hsm.account.address, to: `0x${'33'.repeat(20)}`, nonce: '0x0', gas: '0x5208' };
    const bearer = await token('audited', 'rpc://eth_*');
    expect((await send(rpc('eth_signTransaction', [transaction]), { token: bearer })).body.result).toMatch(/^0x/);
    const { status, headers, text } = await ops('/audit?tail=true', 'monitoring');
    expect([status, headers['content-type']]).toEqual([200, 'application/x-ndjson']);
    const lines = text.trimEnd().split('\n');
    const entries = lines.map((line) => JSON.parse(line).entry).filter((entry) => entry !== undefined);
    expect(entries.filter(({ who }) => who.subject === 'audited')).toMatchObject([
      {
        method: 'eth_signTransaction',
        verdict: { result: 'allowed', rules: ['scope rpc://eth_*', 'no policy names account default'] },
        node: 'alpha-member',
      },
    ]);
    await until(async () => (await ops('/audit', 'operator')).text !== ''); // Wait for the first checkpoint.
    const covered = (await ops('/audit?after=0&limit=1', 'operator')).text.trimEnd().split('\n');
    expect(await verifyAudit(covered, { publicKey: hsm.keys()[0]!.publicKey })).toMatchObject({ ok: true, faults: [] });
    expect((await ops('/metrics', 'operator')).text).toMatch(
      /quorum_signer_audit_entries_total\{kind="transaction"\} [1-9]/,
    );
    expect((await ops('/audit', 'node')).status).toBe(403);
    expect((await ops('/audit?after=-1', 'operator')).status).toBe(400);
    expect((await ops('/audit?after=1000', 'operator')).status).toBe(404);
  });

  test('serves evidence to the operator', async () => {
    expect((await ops('/evidence', 'operator')).body).toMatchObject({ own: { uid: process.getuid!() }, processes: [] });
  });
});

test('answers 1000 malformed requests with JSON-RPC errors and signs nothing', async () => {
  const agent = new Agent({ keepAlive: true, maxSockets: 8 });
  const signed = await signedForUsers();
  const methods = fc.constantFrom(
    'eth_sendTransaction',
    'eth_signTransaction',
    'eth_sign',
    'personal_sign',
    'eth_signTypedData_v4',
  );
  const hexish = fc.stringMatching(/^(0x|0X|-0x)?[0-9a-fA-Fg]{0,70}$/);
  const odd = fc.oneof(
    hexish,
    fc.integer(),
    fc.double(),
    fc.boolean(),
    fc.constant(null),
    fc.jsonValue({ maxDepth: 2 }),
  );
  const names = fc.constantFrom(
    'to',
    'gas',
    'value',
    'nonce',
    'data',
    'input',
    'type',
    'accessList',
    'gasPrice',
    'x',
    '__proto__',
  );
  const transaction = fc.dictionary(names, odd, { minKeys: 1, noNullPrototype: true }).map((fields) => ({
    from: hsm.account.address,
    ...fields,
    chainId: '0x1', // Always the wrong chain, so that no random transaction is signed.
  }));
  const params = fc.oneof(fc.array(transaction, { maxLength: 2 }), fc.array(odd, { maxLength: 3 }), odd);
  const call = fc.record({ jsonrpc: fc.constant('2.0'), id: fc.oneof(fc.nat(), odd), method: methods, params });
  const text = fc.oneof(
    { weight: 6, arbitrary: call.map((value) => JSON.stringify(value)) },
    { weight: 2, arbitrary: fc.json() },
    { weight: 1, arbitrary: fc.string() },
    { weight: 1, arbitrary: fc.array(call, { maxLength: 12 }).map((value) => JSON.stringify(value)) },
    { weight: 1, arbitrary: call.map((value) => JSON.stringify(value).slice(0, -3)) },
  );
  const bearer = await token('mallory', 'rpc://eth_* rpc://eth_sign rpc://personal_sign rpc://eth_signTypedData_v4');
  await fc.assert(
    fc.asyncProperty(text, async (body) => {
      const reply = await send(body, { token: bearer, agent });
      for (const rpcResponse of Array.isArray(reply.body) ? reply.body : [reply.body]) {
        expect(rpcResponse.jsonrpc).toBe('2.0');
        expect(rpcResponse.error.code).toBeTypeOf('number');
        expect(rpcResponse.error.message).not.toBe('');
        expect(rpcResponse.error.data.reason).not.toBe('internal');
        expect(rpcResponse.error.data.action).not.toBe('');
      }
    }),
    { numRuns: 1000 },
  );
  expect(await signedForUsers()).toBe(signed);
  expect((await send(rpc('eth_chainId'), { token: good })).status).toBe(200);
  agent.destroy();
});
