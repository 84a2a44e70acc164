/** A stand-in for a gateway, for faults and timing that a real gateway cannot produce on demand. */
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { RpcError } from '@quorum-operator/signer-sidecar/base/errors.ts';
import { nodeUri, type TestPki } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { type WebSocket, WebSocketServer } from 'ws';

export interface RecordedRequest {
  /** Such as `POST /geth`. */
  readonly target: string;
  readonly session: unknown;
  readonly body: string;
}

export function reply(response: ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}

export function refuse(response: ServerResponse, { httpStatus, code, message, data }: RpcError): void {
  reply(response, httpStatus, { jsonrpc: '2.0', id: null, error: { code, message, data } });
}

export async function startStandInGateway(pki: TestPki) {
  const { certificatePem: cert, keyPem: key } = await pki.issue(pki.organization, nodeUri('node'));
  const server = createServer({ cert, key });
  const standIn = {
    url: '',
    ca: pki.organization.certificatePem,
    requests: [] as RecordedRequest[],
    /** Open WebSockets. Each responds to every call with `id-N`, where N is its index. */
    sockets: [] as WebSocket[],
    /** Handlers for the next requests, one per request. */
    next: [] as ((response: ServerResponse) => void)[],
    close(): void {
      server.close().closeAllConnections();
      for (const socket of standIn.sockets) socket.terminate();
    },
  };
  let sessions = 0;
  server.on('request', async (request, response) => {
    const target = `${request.method} ${request.url}`;
    standIn.requests.push({ target, session: request.headers['quorum-session'], body: await text(request) });
    const special = standIn.next.shift();
    if (special !== undefined) return special(response);
    if (target !== 'POST /v1/sessions') return reply(response, 200, { jsonrpc: '2.0', id: 1, result: 'ok' });
    sessions += 1;
    // The gateway's clock is years behind this host's.
    response.setHeader('date', 'Sat, 01 Jan 2000 00:00:00 GMT');
    reply(response, 201, { secret: `session-${sessions}`, expiresAt: '2000-01-01T00:15:00Z' });
  });
  new WebSocketServer({ server }).on('connection', (socket) => {
    const result = `id-${standIn.sockets.push(socket) - 1}`;
    socket.on('message', (frame) => {
      standIn.requests.push({ target: 'WebSocket', session: undefined, body: frame.toString() });
      socket.send(JSON.stringify({ jsonrpc: '2.0', id: JSON.parse(frame.toString()).id, result }));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  standIn.url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return standIn;
}
