import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline, Readable } from 'node:stream';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { WebSocketServer } from 'ws';
import { MAX_RESPONSE_BYTES } from '../../base/response-budget.ts';
import { KnownNode, Nodes } from './forward/nodes.ts';
import { Upstream } from './upstream.ts';

const PIECE = Buffer.alloc(1024 * 1024, '0');
const MAX_PIECES = 200;

let server: Server;
let node: KnownNode;
let sent = 0;

function* responseChunks() {
  yield '{"jsonrpc":"2.0","id":1,"result":"';
  for (sent = 0; sent < MAX_PIECES; sent += 1) yield PIECE;
  yield '"}';
}

beforeAll(async () => {
  server = createServer((request, response) => {
    request.resume();
    pipeline(Readable.from(responseChunks()), response, () => undefined);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  node = new KnownNode('own', true, new Upstream(url), url);
});
afterAll(async () => {
  await node.upstream.close();
  server.close();
});

const call = { id: 1, method: 'eth_getLogs', params: [{ fromBlock: '0x0' }] };

test.each<[string, (upstream: Upstream) => Promise<unknown>]>([
  ['a call', (upstream) => upstream.pass(call)],
  ['a batch', (upstream) => upstream.passBatch([call])],
  ["the gateway's own batch", (upstream) => upstream.batch([call, call])],
])('stops reading an oversized response to %s and keeps the node marked up', async (_, send) => {
  await expect(node.request(send)).rejects.toMatchObject({ data: { reason: 'answer_too_large' } });
  expect(sent).toBeLessThan(MAX_PIECES);
  expect(node.up).toBe(true);
});

test('closes the WebSocket on an oversized message without crashing the gateway', async () => {
  const sockets = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  await once(sockets, 'listening');
  sockets.on('connection', (socket) => socket.send(Buffer.alloc(MAX_RESPONSE_BYTES + 1, '0')));
  const { port } = sockets.address() as AddressInfo;
  const own = { http: `http://127.0.0.1:${port}`, ws: `ws://127.0.0.1:${port}` };
  const nodes = new Nodes({ own, tls: () => ({}) as never, log: pino({ level: 'silent' }) });
  try {
    const [error] = await once(nodes.firstLink(true).connect(), 'error');
    expect(error).toMatchObject({ code: 'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH' });
  } finally {
    await nodes.close();
    sockets.close();
  }
});

test('reports node_unavailable for the empty response of a stopping geth', async () => {
  const stopping = createServer((_, response) => response.end()).listen(0, '127.0.0.1');
  await once(stopping, 'listening');
  const upstream = new Upstream(`http://127.0.0.1:${(stopping.address() as AddressInfo).port}`);
  try {
    await expect(upstream.pass(call)).rejects.toMatchObject({ data: { reason: 'node_unavailable' } });
  } finally {
    await upstream.close();
    stopping.close();
  }
});
