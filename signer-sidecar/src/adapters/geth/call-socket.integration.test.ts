import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { type WebSocket, WebSocketServer } from 'ws';
import { MAX_RESPONSE_BYTES } from '../../base/response-budget.ts';
import { CallSocket } from './call-socket.ts';
import { Upstream } from './upstream.ts';

interface Call {
  id: unknown;
  params: string[];
}

const responseTo = ({ id, params }: Call, transport: string) =>
  JSON.stringify({ jsonrpc: '2.0', id, result: `${transport} ${params[0]}` });
const call = (name: string, method = 'eth_call') => ({ id: 'same', method, params: [name] });
const resultOf = async (text: Promise<string | undefined>) => JSON.parse((await text) ?? '{}').result;

/** Starts a geth stand-in whose results name the transport. WebSocket calls named `held` get no response. */
async function startNode() {
  const server = createServer(async (request, response) =>
    response.end(responseTo((await json(request)) as Call, 'http')),
  );
  const held: { socket: WebSocket; call: Call }[] = [];
  new WebSocketServer({ server }).on('connection', (socket) =>
    socket.on('message', (message) => {
      const call = JSON.parse(message.toString()) as Call;
      if (call.params[0] === 'held') held.push({ socket, call });
      else socket.send(responseTo(call, 'ws'));
    }),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { host: `127.0.0.1:${(server.address() as AddressInfo).port}`, held };
}

/** An upstream whose shared socket is open and has one held call, so that every further call is concurrent. */
async function busyUpstream() {
  const { host, held } = await startNode();
  const upstream = new Upstream(`http://${host}`, { webSocketUrl: `ws://${host}` });
  onTestFinished(() => upstream.close());
  const second = (name: string) => [upstream.pass(call('first')), upstream.pass(call(name))] as const;
  await vi.waitUntil(async () => (await Promise.all(second('x').map(resultOf)))[1] === 'ws x', 30_000);
  const [first, waiting] = second('held');
  expect(await resultOf(first)).toBe('http first');
  await vi.waitUntil(() => held.length === 1, 30_000);
  return { upstream, waiting, ...held[0]! };
}

test('matches responses to concurrent calls with the same id, without waiting for a slow call', async () => {
  const { upstream, waiting, socket, call: slow } = await busyUpstream();
  const responses = await Promise.all(['a', 'b'].map((name) => upstream.pass(call(name))));
  socket.send(responseTo(slow, 'ws'));
  expect([...responses, await waiting]).toEqual(['a', 'b', 'held'].map((name) => responseTo(call(name), 'ws')));
});

test('other methods and large calls stay on HTTP', async () => {
  const { upstream, waiting, socket } = await busyUpstream();
  const large = '0'.repeat(20_000);
  expect(await resultOf(upstream.pass(call('raw', 'eth_sendRawTransaction')))).toBe('http raw');
  expect(await resultOf(upstream.pass(call(large)))).toBe(`http ${large}`);
  socket.terminate();
  await waiting;
});

test.each<[string, (socket: WebSocket) => void]>([
  ['breaks', (socket) => socket.terminate()],
  ['carries something that is not JSON', (socket) => socket.send('<html>')],
  ['carries an oversized response', (socket) => socket.send(Buffer.alloc(MAX_RESPONSE_BYTES + 1, '0'))],
])('calls are repeated over HTTP when the socket %s', async (_, fault) => {
  const { waiting, socket } = await busyUpstream();
  fault(socket);
  expect(await resultOf(waiting)).toBe('http held');
});

test('fails with node_busy when a call times out', async () => {
  const socket = new CallSocket(`ws://${(await startNode()).host}`, { timeoutMs: 50, maxResponseBytes: 1_000 });
  onTestFinished(() => socket.close());
  const failure = await vi.waitUntil(() => socket.pass(call('held')).catch((error: unknown) => error), 30_000);
  expect(failure).toMatchObject({ data: { reason: 'node_busy' } });
});
