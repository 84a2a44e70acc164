import { once } from 'node:events';
import {
  createServer,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  type ServerResponse,
  STATUS_CODES,
} from 'node:http';
import type { AddressInfo } from 'node:net';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { WebSocketOnlyRequest } from '@quorum-operator/common/base/http-upgrade.ts';
import { PAGE_PATH } from '@quorum-operator/common/contracts/gateway-paths.ts';
import { isPagePath, servePage } from '@quorum-operator/page/serve.ts';
import { WebSocketServer } from 'ws';
import type { Log } from '../login/token.ts';
import { MAX_REQUEST_BYTES, readBody } from './body.ts';
import { forwardCalls, forwardRest, type Upstream } from './forward.ts';
import { type Access, admit } from './guard.ts';
import { failure, join, ProxyError, parseMessage } from './json-rpc.ts';
import { ClientWebSocket } from './websocket.ts';

/** Time for requests in flight when the proxy stops. */
const GRACE_MS = 10_000;

interface ProxyResponse {
  readonly status: number;
  readonly text: string;
  readonly headers?: OutgoingHttpHeaders;
}

export interface Listener {
  readonly port: number;
  close(): Promise<void>;
}

export async function listen(upstream: Upstream, requested: Access, log: Log): Promise<Listener> {
  const server = createServer({ IncomingMessage: WebSocketOnlyRequest, keepAliveTimeout: 120_000 });
  await once(server.listen(requested.port, '127.0.0.1'), 'listening');
  const access = { ...requested, port: (server.address() as AddressInfo).port };
  const sockets = new WebSocketServer({ noServer: true, maxPayload: MAX_REQUEST_BYTES });
  const clients = new Set<ClientWebSocket>();

  server.on('request', async (request, response) => {
    const result = await handleRequest(request, response, upstream, access).catch(refusal);
    if (result === 'answered') return;
    const { status, text, headers } = result;
    const all = {
      'content-type': 'application/json',
      'cache-control': 'no-store',
      'referrer-policy': 'no-referrer',
      'x-content-type-options': 'nosniff',
      ...(server.listening ? {} : { connection: 'close' }),
      ...headers,
    };
    for (const [name, value] of Object.entries(all)) if (value !== undefined) response.setHeader(name, value);
    response.statusCode = status;
    response.end(text);
  });
  server.on('upgrade', (request, socket, head) => {
    socket.on('error', () => socket.destroy());
    try {
      if (!isRpcPath(admit(request, access))) throw noSuchPath();
      sockets.handleUpgrade(request, socket, head, (opened) => {
        const client = new ClientWebSocket(opened, upstream, log);
        clients.add(client);
        opened.on('close', () => clients.delete(client));
      });
    } catch (error) {
      const { status, text } = refusal(error);
      const headers = `connection: close\r\ncontent-type: application/json\r\ncontent-length: ${Buffer.byteLength(text)}`;
      socket.end(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n${headers}\r\n\r\n${text}`, () => socket.destroy());
    }
  });

  const close = async (): Promise<void> => {
    const closed = new Promise((resolve) => server.close(resolve));
    for (const client of clients) client.closeWhenIdle(1001, 'the proxy is stopping');
    const late = setTimeout(() => {
      server.closeAllConnections();
      for (const socket of sockets.clients) socket.terminate();
    }, GRACE_MS);
    await closed;
    clearTimeout(late);
  };
  return { port: access.port, close };
}

async function handleRequest(
  request: IncomingMessage,
  response: ServerResponse,
  upstream: Upstream,
  access: Access,
): Promise<ProxyResponse | 'answered'> {
  const path = admit(request, access);
  if (isPagePath(path)) {
    await servePage(request, response, path, { readOnly: !upstream.session.canSign });
    return 'answered';
  }
  const { method = '', headers } = request;
  if (headers.origin !== undefined) response.setHeader('access-control-allow-origin', headers.origin);
  if (method === 'OPTIONS') {
    response.setHeader('access-control-allow-methods', 'GET, POST, PUT, DELETE');
    response.setHeader('access-control-allow-headers', headers['access-control-request-headers'] ?? 'content-type');
    return { status: 204, text: '' };
  }
  const idempotencyKey = headers['idempotency-key'] as string | undefined;
  if (path.startsWith('/v1/')) {
    return readBody(request, MAX_REQUEST_BYTES)
      .then((body) => forwardRest(upstream, { method, path, body, idempotencyKey }))
      .then(({ status, text, headers: { location, 'content-type': type, 'retry-after': retryAfter } }) => {
        const here = location?.startsWith('/') ? `/${access.secret}${location}` : location;
        return { status, text, headers: { location: here, 'content-type': type, 'retry-after': retryAfter } };
      }, problem);
  }
  if (!isRpcPath(path)) throw noSuchPath();
  // A browser that opens the printed URL gets the page.
  if (method === 'GET' && headers['sec-fetch-dest'] === 'document')
    return { status: 302, text: '', headers: { location: `/${access.secret}${PAGE_PATH}` } };
  if (method !== 'POST') {
    response.setHeader('allow', 'POST');
    throw new ProxyError('the proxy is running. Send JSON-RPC with POST.', { code: -32600, status: 405 });
  }
  const message = parseMessage(await readBody(request, MAX_REQUEST_BYTES));
  const { texts, retryAfter } = await forwardCalls(upstream, message, idempotencyKey);
  // Many tools hide the body of a non-200 response, or retry the request. That is appropriate only for a rate limit.
  const status = retryAfter === undefined ? 200 : 429;
  return { status, text: join(message.batch, texts), headers: { 'retry-after': retryAfter } };
}

const isRpcPath = (path: string): boolean => /^\/?(\?|$)/.test(path);

const noSuchPath = (): ProxyError =>
  new ProxyError(
    "no such path. JSON-RPC and WebSocket are at the proxy's URL, REST is under URL/v1/, and the page is at URL/page/.",
    {
      code: -32600,
      status: 404,
    },
  );

function refusal(error: unknown): ProxyResponse {
  return { status: error instanceof ProxyError ? error.status : 500, text: failure(undefined, error) };
}

/** Formats problem details (RFC 9457) like the gateway's REST API. */
function problem(error: unknown): ProxyResponse {
  const { message, status, code, reason } = error instanceof ProxyError ? error : new ProxyError(messageOf(error));
  const text = JSON.stringify({ type: `urn:quorum-operator:problem:${reason}`, title: message, status, code, reason });
  return { status, text, headers: { 'content-type': 'application/problem+json' } };
}
