import { once } from 'node:events';
import { Agent, createServer, type IncomingMessage, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isWebSocketHandshake, WebSocketOnlyRequest } from './http-upgrade.ts';

const agent = new Agent({ keepAlive: true, maxSockets: 1 });
const server = createServer({ IncomingMessage: WebSocketOnlyRequest }, async (incoming, response) => {
  response.end(`request ${isWebSocketHandshake(incoming)} ${(await text(incoming)).length}`);
}).on('upgrade', (incoming, socket) => {
  socket.end(`HTTP/1.1 200 OK\r\nconnection: close\r\n\r\nupgrade ${isWebSocketHandshake(incoming)}`);
});

beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => {
  agent.destroy();
  server.close();
});

const h2c = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': 'AAEAAEAA' };

test.each([
  ['h2c with a body', h2c, 5, 'request false 5'],
  ['h2c with a large body', h2c, 1_000_000, 'request false 1000000'],
  ['h2c with a chunked body', { ...h2c, 'transfer-encoding': 'chunked' }, 200_000, 'request false 200000'],
  ['h2c without a body', h2c, 0, 'request false 0'],
  ['websocket without Connection: Upgrade', { upgrade: 'websocket' }, 0, 'request false 0'],
  ['WebSocket', { connection: 'keep-alive, Upgrade', upgrade: 'WebSocket' }, 0, 'upgrade true'],
])('an offer of %s reaches the right listener', async (_, headers, bytes, expected) => {
  const { port } = server.address() as AddressInfo;
  const outgoing = request({ host: '127.0.0.1', port, agent, method: bytes === 0 ? 'GET' : 'POST', headers });
  const [response] = (await once(outgoing.end('x'.repeat(bytes)), 'response')) as [IncomingMessage];
  expect(await text(response)).toBe(expected);
});
