import type { ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { malformedHttp, type RpcError } from '../../base/errors.ts';
import { exactIds, failure, type ParsedBody } from '../../base/jsonrpc.ts';
import { type Dialect, inDialect } from './dialect.ts';
import type { HttpResponse } from './dispatch.ts';
import { lengthOf, partsOf, type Reader, type UnreadResponses } from './unread.ts';

function headersOf(error: RpcError | undefined): Record<string, string> {
  if (error === undefined) return {};
  const headers: Record<string, string> = {};
  if (error.httpStatus === 401) headers['www-authenticate'] = 'Bearer';

  if (error.httpStatus === 405) headers.allow = String(error.data.allow);
  if (error.httpStatus === 429) headers['retry-after'] = String(error.data.retryAfterSeconds ?? 1);
  if (error.httpStatus === 503) headers['retry-after'] = '1';
  return headers;
}

/**
 * A response is never cacheable, because it belongs to one user.
 * @param charged charges the body to the memory budget until it is read; absent for refusals, which are short
 */
export function write(
  response: ServerResponse,
  { status, body, error, headers }: HttpResponse,
  charged?: { unread: UnreadResponses; reader: Reader },
): void {
  const parts = partsOf(body);
  response.writeHead(status, {
    'content-type': 'application/json',
    'content-length': lengthOf(parts),
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    // The URL may contain a ticket.
    'referrer-policy': 'no-referrer',
    ...headersOf(error),
    ...headers,
  });
  if (charged === undefined) response.end(Buffer.concat(parts));
  else charged.unread.send(response, parts, charged.reader);
}

export function refusalText(error: RpcError, dialect: Dialect | undefined): string {
  return JSON.stringify(inDialect(dialect, failure(null, error)));
}

/** Refuses each call under its own ID, so that a WebSocket client can match the responses. */
export function refuseCalls(parsed: ParsedBody, error: RpcError, dialect?: Dialect): string {
  const responses = parsed.calls.map(({ id }) => inDialect(dialect, failure(id, error)));
  return exactIds(parsed, JSON.stringify(parsed.batch ? responses : responses[0]));
}

/**
 * Handles `clientError`: responds to malformed or timed-out HTTP. TLS and connection errors arrive here too and only
 * close the socket. A client would take a response for a final refusal of its valid request.
 */
export function refuseMalformed(error: Error & { code?: string }, socket: Duplex): void {
  const ofHttp = error.code?.startsWith('HPE_') || error.code === 'ERR_HTTP_REQUEST_TIMEOUT';
  if (ofHttp && socket.writable) refuseUpgrade(socket, malformedHttp(error.code));
  else socket.destroy();
}

/** Time for a refused client to read the response and close its end. */
const CLOSE_MS = 1_000;

export function refuseUpgrade(socket: Duplex, error: RpcError, dialect?: Dialect): void {
  const body = refusalText(error, dialect);
  const headers = {
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(body),
    ...headersOf(error),
  };
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
  socket.end(`HTTP/1.1 ${error.httpStatus} Refused\r\nconnection: close\r\n${lines.join('')}\r\n${body}`);
  // The HTTP server no longer tracks this socket. A client that keeps it open would otherwise block shutdown.
  setTimeout(() => socket.destroy(), CLOSE_MS).unref();
}
