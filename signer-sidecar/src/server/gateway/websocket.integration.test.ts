import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { rpc } from '../../../test/gateway/gateway-fixture.ts';
import { InFlight } from '../../base/limits.ts';
import { responseMemory } from '../../base/response-budget.ts';
import { Scopes } from '../../base/scopes.ts';
import { EventFeed } from './event-feed.ts';
import { bodyMemory } from './request-body.ts';
import { WebSocketSession } from './websocket.ts';

let node: WebSocketServer;
let front: WebSocketServer;
let client: WebSocket;
/** The gateway's end of the client's WebSocket. */
let accepted: WebSocket;
/** The two ends of the gateway's WebSocket to the node. */
let upstream: WebSocket;
let atNode: WebSocket[];
let isResponding: boolean;
let inFlight: number;
let open: boolean;

const url = (server: WebSocketServer) => `ws://127.0.0.1:${(server.address() as AddressInfo).port}`;
const subscribe = (id: number) => client.send(JSON.stringify(rpc('eth_subscribe', ['newHeads'], id)));
const nextResponse = async () => JSON.parse(String((await once(client, 'message'))[0]));

async function connect(
  times: { responseTimeoutMs?: number; pingMs?: number } = {},
  withdrawn?: AbortSignal,
): Promise<void> {
  client = new WebSocket(url(front));
  let request: IncomingMessage;
  [accepted, request] = (await once(front, 'connection')) as [WebSocket, IncomingMessage];
  open = true;
  new WebSocketSession({
    client: accepted,
    socket: request.socket,
    reader: { user: 's', hasSent: false },
    shared: {
      bodies: bodyMemory(),
      responses: responseMemory,
      subscriptions: new InFlight(100),
      feed: new EventFeed(responseMemory),
    },
    identity: {
      kind: 'token',
      issuer: 'i',
      subject: 's',
      scopes: new Scopes([]),
      expiresAt: Date.now() + 600_000,
      withdrawn,
    },
    toFirst: () => ({
      own: false,
      connect: () => {
        upstream = new WebSocket(url(node));
        return upstream;
      },
    }),
    log: pino({ level: 'silent' }),
    handleMessage: async (text, subscriptions) => {
      inFlight += 1;
      const response = await subscriptions.call(JSON.parse(text));
      inFlight -= 1;
      return JSON.stringify(response);
    },
    onClose: () => {
      open = false;
    },
    ...times,
  });
  if (client.readyState !== WebSocket.OPEN) await once(client, 'open');
}

beforeEach(async () => {
  [isResponding, inFlight, atNode] = [true, 0, []];
  [node, front] = [1, 2].map(() => new WebSocketServer({ host: '127.0.0.1', port: 0 })) as [
    WebSocketServer,
    WebSocketServer,
  ];
  node.on('connection', (socket) => {
    atNode.push(socket);
    socket.on('message', (frame) => {
      if (isResponding)
        socket.send(JSON.stringify({ jsonrpc: '2.0', id: JSON.parse(String(frame)).id, result: '0x1' }));
    });
  });
  await Promise.all([node, front].map((server) => server.address() ?? once(server, 'listening')));
});
afterEach(() => {
  for (const server of [node, front]) {
    for (const socket of server.clients) socket.terminate();
    server.close();
  }
});

test("closes a WebSocket when its token's key is withdrawn", async () => {
  const trust = new AbortController();
  await connect({}, trust.signal);
  trust.abort();
  const [code, reason] = await once(client, 'close');
  expect([code, String(reason)]).toEqual([1008, expect.stringContaining('connect again')]);
});

test('leaves no call pending when a client keeps sending after the node is gone', async () => {
  await connect();
  subscribe(1);
  expect(await nextResponse()).toEqual({ jsonrpc: '2.0', id: 1, result: '0x1' });
  client.pause(); // The client does not see the close frame.
  atNode[0]!.terminate();
  await until(() => accepted.readyState !== WebSocket.OPEN);
  for (let id = 2; id < 20; id += 1) subscribe(id);
  await until(() => !open);
  expect(inFlight).toBe(0);
});

test("refuses calls immediately while the node's WebSocket is closing", async () => {
  await connect();
  subscribe(1);
  await nextResponse();
  atNode[0]!.pause(); // The node never completes the close handshake.
  atNode[0]!.close();
  await until(() => upstream.readyState === WebSocket.CLOSING);
  subscribe(2);
  expect(await nextResponse()).toMatchObject({ id: 2, error: { data: { reason: 'node_unavailable' } } });
});

test('closes with 1013 when the node does not respond', async () => {
  isResponding = false;
  await connect({ responseTimeoutMs: 100 });
  subscribe(1);
  expect((await once(client, 'close'))[0]).toBe(1013);
  expect(inFlight).toBe(0);
});

test('settles pending calls when the client disconnects', async () => {
  isResponding = false;
  await connect();
  subscribe(1);
  await until(() => inFlight === 1 && atNode.length === 1);
  client.terminate();
  await until(() => !open);
  await until(() => inFlight === 0, undefined, 15_000); // Well before the node's response timeout.
});

test('closes with 1013 when the node stops answering pings', async () => {
  await connect({ pingMs: 200 });
  subscribe(1);
  await nextResponse();
  const closed = once(client, 'close', { signal: AbortSignal.timeout(10_000) });
  atNode[0]!.pause();
  expect((await closed)[0]).toBe(1013);
});
