/** e2e/src/goquorum/gateway-memory measures the process under load. */

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { makeIssuer, post, type Reply, rpc, TestPki, testConfig } from '../../../test/gateway/gateway-fixture.ts';
import { SENT_HASH, SizedNode } from '../../../test/gateway/sized-node-fixture.ts';
import { READ_LIMITS } from '../../adapters/geth/read-queue.ts';
import { responseMemory } from '../../base/response-budget.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';

const MIB = 1024 * 1024;
const node = new SizedNode();
let pki: TestPki;
let gateway: RunningGateway;
/** A gateway without a node, which forwards to `gateway`. */
let forwarder: RunningGateway;
let [alice, bob]: string[] = [];

beforeAll(async () => {
  const issuer = await makeIssuer();
  pki = await TestPki.create();
  [alice, bob] = await Promise.all(['alice', 'bob'].map((user) => issuer.token(user, 'rpc://*_*')));
  const limits = { requestsPerSecond: 100_000, burst: 100_000, concurrency: 1_000 };
  const start = (changes: object) =>
    startGateway(testConfig(pki, { issuers: issuer.config, limits, ...changes }), pino({ level: 'silent' }), {
      ledger: false,
    });
  gateway = await start({ upstream: await node.start() });
  const gatewaysFile = pki.file('doors.json');
  writeFileSync(
    gatewaysFile,
    JSON.stringify({ doors: [{ name: 'one', url: `https://localhost:${gateway.ports.door}` }] }),
  );
  forwarder = await start({ upstream: null, doorsFile: gatewaysFile });
});
afterAll(async () => {
  await forwarder?.stop();
  await gateway?.stop();
  node.stop();
  pki.remove();
});

const sockets: WebSocket[] = [];
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.terminate();
  await until(async () => (await gauge('websockets')) === 0 && (await gauge('buffered_bytes')) === 0);
});

async function gauge(name: string, of = gateway): Promise<number> {
  return (await of.metrics.registry.getSingleMetric(`quorum_door_${name}`)!.get()).values[0]!.value;
}

const logs = (bytes: number) => rpc('eth_getLogs', [{ topics: [{ bytes }] }]);
const send = rpc('eth_sendRawTransaction', ['0x00']);
const http = (body: unknown, token = alice!, to = gateway) => post(to.ports.door, pki, body, { token });
const outcomes = (body: Reply['body']): string[] => [body].flat().map(({ error }) => error?.data.reason ?? 'ok');
const count = (body: Reply['body']) =>
  Object.fromEntries(Object.entries(Object.groupBy(outcomes(body), String)).map(([kind, all]) => [kind, all!.length]));

async function connect(token = alice!) {
  const options = { ca: pki.organization.certificatePem, headers: { authorization: `Bearer ${token}` } };
  const socket = new WebSocket(`wss://localhost:${gateway.ports.door}`, options).on('error', () => undefined);
  const messages: Reply['body'][] = [];
  socket.on('message', (text) => messages.push(JSON.parse(`${text}`)));
  sockets.push(socket);
  await once(socket, 'open');
  const next = async (length: number) => {
    await until(() => messages.length >= length || socket.readyState === WebSocket.CLOSED);
    return messages.splice(0, length);
  };
  const exchange = (...bodies: unknown[]) => {
    for (const body of bodies) socket.send(JSON.stringify(body));
    return next(bodies.length);
  };
  return { socket, exchange, next };
}

/** Fills the response memory pool up to its reserve. Returns a function that releases it. */
function fillPool(): () => void {
  const charge = responseMemory.open('others');
  charge.force(66 * MIB);
  return () => charge.release();
}

describe.each<[string, (body: unknown) => Promise<Reply['body']>]>([
  ['HTTP', async (body) => (await http(body)).body],
  ['a WebSocket', async (body) => (await (await connect()).exchange(body))[0]],
])('memory limits over %s', (_, exchange) => {
  test('limits all steps of a batch to 32 MiB in total', async () => {
    const steps = Array.from({ length: 5 }, () => [logs(10 * MIB), rpc('eth_accounts')]).flat();
    expect(count(await exchange([send, ...steps]))).toEqual({ ok: 9, answer_too_large: 2 });
  });

  test('preserves non-ASCII text and large IDs in a large response', async () => {
    const text = 'é€😀'.repeat(100_000);
    const [response, other] = await exchange([
      rpc('eth_getLogs', [{ topics: [{ text }] }], '€'),
      rpc('eth_accounts', [], 2 ** 60),
    ]);
    expect([response.id, response.result === text, other.id]).toEqual(['€', true, 2 ** 60]);
  });

  test('returns the result of a send when a read in the same batch is too large', async () => {
    const responses = await exchange([send, logs(33 * MIB), send]);
    expect(outcomes(responses)).toEqual(['ok', 'answer_too_large', 'ok']);
    expect([responses[0].result, responses[2].result]).toEqual([SENT_HASH, SENT_HASH]);
  });

  test('refuses a large read as retryable while the pool is full, and serves small reads and large sends', async () => {
    const release = fillPool();
    const large = rpc('eth_sendRawTransaction', [`0x${'00'.repeat(MIB)}`]);
    const responses = await exchange([logs(MIB), large, logs(100_000)]).finally(release);
    expect(outcomes(responses)).toEqual(['memory_exhausted', 'ok', 'ok']);
    expect(responses[0].error.data.retryable).toBe(true);
  });

  test('refuses a body with too many JSON values before parsing it', async () => {
    expect(outcomes(await exchange(rpc('eth_accounts', Array(1_000_000).fill({}))))).toEqual(['too_large']);
  });

  test("counts bodies in flight against their user's share", async () => {
    const gate = Promise.withResolvers<void>();
    [node.gate, node.held] = [gate.promise, 0];
    const body = rpc('txpool_status', [{ held: true }, 'x'.repeat(4.5 * MIB)]);
    const held = Array.from({ length: 2 }, () => http(body));
    await until(() => node.held === 2);
    const complex = rpc('eth_accounts', Array(30_000).fill({}), 7);
    const [refused, other] = [await exchange(complex), await http(complex, bob)];
    const unread = await http(body).finally(gate.resolve);
    expect(outcomes([refused, other.body, unread.body])).toEqual(['memory_exhausted', 'ok', 'memory_exhausted']);
    await Promise.all(held);
  });
});

test("passes on another gateway's memory refusal without marking its node as down", async () => {
  const release = fillPool();
  const replies = await Promise.all([logs(MIB), [logs(MIB)], send].map((body) => http(body, alice, forwarder)));
  release();
  expect(replies.flatMap(({ body }) => outcomes(body))).toEqual(['memory_exhausted', 'memory_exhausted', 'ok']);
  expect([replies[0]!.status, replies[0]!.headers['retry-after']]).toEqual([503, '1']);
});

test('does not queue a send behind reads that occupy all slots of their caller', async () => {
  const gate = Promise.withResolvers<void>();
  [node.gate, node.held] = [gate.promise, 0];
  const { exchange } = await connect();
  const reads = exchange(...Array(70).fill(rpc('txpool_status', [{ held: true }])));
  await until(() => node.held === READ_LIMITS.perCaller);
  expect((await http(send).finally(gate.resolve)).body.result).toBe(SENT_HASH);
  expect(count(await reads)).toEqual({ ok: 70 });
});

test('charges the private payloads of a batch one by one', async () => {
  const { body } = await http(Array(3).fill(rpc('eth_getQuorumPayload', [{ bytes: 12 * MIB }])));
  expect(outcomes(body)).toEqual(['ok', 'ok', 'answer_too_large']);
});

test("stops forwarding a batch's log queries once its budget is spent", async () => {
  [node.gate, node.held] = [Promise.resolve(), 0];
  const { body } = await http(Array(20).fill(rpc('eth_getLogs', [{ topics: [{ bytes: 12 * MIB, held: true }] }])));
  expect([count(body), node.held]).toEqual([{ answer_too_large: 20 }, 3]);
});

test('charges an unfinished body or WebSocket message until the client disconnects', async () => {
  const options = { ca: pki.organization.certificatePem, headers: { authorization: `Bearer ${alice}` } };
  const upload = request(`https://localhost:${gateway.ports.door}`, { ...options, method: 'POST', agent: false });
  upload.on('error', () => undefined).write(Buffer.alloc(2 * MIB, ' '));
  (await connect()).socket.send(Buffer.alloc(2 * MIB, ' '), { fin: false });
  await until(async () => (await gauge('buffered_bytes')) >= 4 * MIB);
  upload.destroy();
});

test("closes a WebSocket with 1013 when its unfinished message exceeds the user's share", async () => {
  const clients = await Promise.all(Array.from({ length: 4 }, () => connect()));
  for (const { socket } of clients) socket.send(Buffer.alloc(4 * MIB, ' '), { fin: false });
  expect(await Promise.race(clients.map(async ({ socket }) => (await once(socket, 'close'))[0]))).toBe(1013);
});

describe('log ranges', () => {
  const all = rpc('eth_getLogs', [{ fromBlock: '0x1' }]);
  afterEach(() => {
    Object.assign(node, { head: 1, logBytes: 0, logQueries: 0, holdsLogs: false });
  });

  test('names the range that fits through another gateway, and only for its own call of a batch', async () => {
    Object.assign(node, { head: 9, logBytes: 11 * MIB, logQueries: 0 });
    const { body } = await http([rpc('eth_blockNumber'), all], alice, forwarder);
    expect(body.map(({ error }: Reply['body']) => error.data.range)).toEqual([
      undefined,
      { fromBlock: '0x1', toBlock: '0x2' },
    ]);
    expect(node.logQueries).toBe(3);
  });

  test.each(['eth_getFilterLogs', 'eth_getFilterChanges'])('%s reads its range in pieces', async (method) => {
    const { result: filter } = (await http(rpc('eth_newFilter', [{ fromBlock: '0x2' }]))).body;
    Object.assign(node, { head: 4, logBytes: 1, logQueries: 0 });
    expect([(await http(rpc(method, [filter]))).body.result.length, node.logQueries]).toEqual([3, 3]);
  });

  test("requests no further piece after the client's disconnect", async () => {
    const gate = Promise.withResolvers<void>();
    Object.assign(node, { head: 9, gate: gate.promise, held: 0, holdsLogs: true });
    const { socket } = await connect();
    socket.send(JSON.stringify(all));
    await until(() => node.held === 1);
    socket.terminate();
    await until(async () => (await gauge('websockets')) === 0).finally(gate.resolve);
    await until(async () => (await gauge('in_flight')) === 0);
    expect(node.held).toBe(1);
  });

  test('cancels a forwarded query when its HTTP client disconnects', async () => {
    const gate = Promise.withResolvers<void>();
    Object.assign(node, { head: 9, gate: gate.promise, held: 0, holdsLogs: true });
    const options = { ca: pki.organization.certificatePem, headers: { authorization: `Bearer ${alice}` } };
    const query = request(`https://localhost:${forwarder.ports.door}`, { ...options, method: 'POST', agent: false });
    query.on('error', () => undefined).end(JSON.stringify(all));
    await until(() => node.held === 1);
    query.destroy();
    await until(async () => (await gauge('in_flight', forwarder)) === 0).finally(gate.resolve);
    expect(await gauge('nodes_up', forwarder)).toBe(1);
  });
});

describe('subscription events', () => {
  /** `id` is the gateway's subscription at the node, and `own` is the client's. */
  async function subscriber(token?: string) {
    const client = await connect(token);
    const [{ result: own }] = await client.exchange(rpc('eth_subscribe', ['newHeads']));
    return { ...client, own: own as string, id: [...node.subscriptions.keys()].at(-1) as string };
  }

  test("shares the node's subscription and the memory of a large event, but not subscription IDs", async () => {
    const clients = [await subscriber(), await subscriber(bob), await subscriber(bob)] as const;
    expect(new Set(clients.map(({ id }) => id)).size).toBe(1);
    expect((await clients[1].exchange(rpc('eth_unsubscribe', [clients[0].own])))[0].result).toBe(false);
    const others = responseMemory.open('others');
    others.force(64.5 * MIB);
    node.emit(clients[0].id, MIB);
    const events = await Promise.all(clients.map(({ next }) => next(1))).finally(() => others.release());
    expect(events.flat().map(({ params }) => [params.subscription, params.result.length])).toEqual(
      clients.map(({ own }) => [own, MIB]),
    );
  });

  test('delivers subscription events after a 24 MiB response, and keeps the WebSocket open', async () => {
    const { socket, exchange, next, id } = await subscriber();
    socket.pause();
    socket.send(JSON.stringify(logs(24 * MIB)));
    await until(async () => responseMemory.bytes > 24 * MIB && (await gauge('in_flight')) === 0);
    const before = responseMemory.bytes;
    node.emit(id, 10_000);
    await until(() => responseMemory.bytes > before + 10_000);
    socket.resume();
    const [response, event] = await next(2);
    expect([response.result.length, event.params.result.length]).toEqual([24 * MIB, 10_000]);
    expect(outcomes(await exchange(send))).toEqual(['ok']);
  });

  test('closes the WebSocket above 32 MiB of unread events, after the response to a pending send', async () => {
    const { socket, next, id } = await subscriber();
    const gate = Promise.withResolvers<void>();
    [node.gate, node.held] = [gate.promise, 0];
    socket.send(JSON.stringify([send, rpc('txpool_status', [{ held: true }])]));
    await until(() => node.held === 1);
    socket.pause();
    for (let events = 0; events < 48; events += 1) node.emit(id, MIB);
    const upstream = node.subscriptions.get(id)!;
    upstream.ping();
    await once(upstream, 'pong');
    gate.resolve();
    socket.resume();
    expect((await once(socket, 'close'))[0]).toBe(1008);
    const messages = await next(49);
    expect(messages.length).toBeLessThan(49);
    expect(messages.at(-1)[0].result).toBe(SENT_HASH);
  });
});

test('answers the latest of several pings', async () => {
  const { socket } = await connect();
  const pongs: string[] = [];
  socket.on('pong', (payload) => pongs.push(`${payload}`));
  for (const payload of ['a', 'b', 'c']) socket.ping(payload);
  await until(() => pongs.at(-1) === 'c');
});

test("shares a user's 8 pending filters between HTTP and WebSockets, and frees them on close", async () => {
  const pending = rpc('eth_newPendingTransactionFilter');
  const { result: overHttp } = (await http(pending)).body;
  onTestFinished(async () => void (await http(rpc('eth_uninstallFilter', [overHttp]))));
  const [first, second] = await Promise.all([connect(), connect()]);
  const responses = await Promise.all([
    first.exchange(...Array(30).fill(pending)),
    second.exchange(Array(30).fill(pending)),
  ]);
  expect(count(responses.flat(2))).toEqual({ ok: 7, too_many_filters: 53 });
  expect(outcomes((await http(pending)).body)).toEqual(['too_many_filters']);
  for (const { socket } of [first, second]) socket.close();
  await until(async () => (await gauge('websockets')) === 0);
  expect(count(await (await connect()).exchange(...Array(8).fill(pending)))).toEqual({ ok: 7, too_many_filters: 1 });
});

test('limits a WebSocket to 256 subscriptions, even with concurrent calls and batches', async () => {
  const subscribe = rpc('eth_subscribe', ['newHeads']);
  const { exchange } = await connect();
  const responses = (
    await exchange(...Array(300).fill(subscribe), ...Array(3).fill(Array(100).fill(subscribe)))
  ).flat();
  expect(count(responses)).toEqual({ ok: 256, too_many_subscriptions: 344 });
  const unsubscribe = rpc('eth_unsubscribe', [responses.find(({ result }) => result).result]);
  await exchange(unsubscribe, unsubscribe, rpc('eth_unsubscribe', ['0x0']));
  expect(count(await exchange(subscribe, subscribe))).toEqual({ ok: 1, too_many_subscriptions: 1 });
});

test("limits a user to three quarters of the gateway's 4,096 subscriptions, and frees them on close", async () => {
  const batch = Array(100).fill(rpc('eth_subscribe', ['newHeads']));
  const subscribe = async (token?: string) => (await (await connect(token)).exchange(batch, batch)).flat();
  const all = await Promise.all(Array.from({ length: 16 }, () => subscribe()));
  expect(count(all.flat())).toEqual({ ok: 3_072, too_many_subscriptions: 128 });
  expect(count(await subscribe(bob))).toEqual({ ok: 200 });
  for (const socket of sockets) socket.close();
  await until(async () => (await gauge('websockets')) === 0);
  expect(count(await subscribe())).toEqual({ ok: 200 });
});

test('refuses criteria above 64 KiB in filters and subscriptions', async () => {
  const criteria = { address: Array(1_500).fill(`0x${'11'.repeat(20)}`) };
  const responses = await (await connect()).exchange(
    rpc('eth_newFilter', [criteria]),
    rpc('eth_subscribe', ['logs', criteria]),
  );
  expect(outcomes(responses)).toEqual(['invalid_params', 'invalid_params']);
});

test('refuses a WebSocket call above the concurrency limit under its own ID', async () => {
  const gate = Promise.withResolvers<void>();
  node.gate = gate.promise;
  const { socket, next } = await connect();
  for (let id = 0; id <= 750; id += 1) socket.send(JSON.stringify(rpc('txpool_status', [{ held: true }], id)));
  const [refusal] = await next(1).finally(gate.resolve);
  expect([refusal.id, refusal.error.data.reason]).toEqual([750, 'over_share']);
  await next(750);
});
