/**
 * The plugin's HTTP client for every server except the API server. It uses node:http and not undici, because:
 * - Only an event of the request itself proves that a payment was not sent, and undici's `request` reports none.
 * - `ws` needs a node:http agent, and shares a route's connections and request limit with these requests.
 */

import type { IncomingMessage } from 'node:http';
import { readText } from '@quorum-operator/common/base/http.ts';
import { type OutboundOptions, outboundRequest } from './outbound.ts';

export interface HttpRequest extends OutboundOptions {
  /** JSON, unless `headers` has another content type. */
  readonly body?: string | Buffer | undefined;
  /** Longest silence on the connection, before the response or within its body. */
  readonly idleTimeoutMs?: number;
}

/** A failure after the request was given a connection. The server may have executed the request. */
export class ConnectionLostError extends Error {
  override name = 'ConnectionLostError';
  readonly code: string | undefined;

  constructor(cause: NodeJS.ErrnoException) {
    super(cause.message, { cause });
    this.code = cause.code;
  }
}

/**
 * Sends a request once, and follows no redirect. The response's body fails if it is cut off.
 * @throws ConnectionLostError. Any other error proves that the request was not sent.
 */
export function sendRequest(url: URL, { body, idleTimeoutMs, ...options }: HttpRequest): Promise<IncomingMessage> {
  const content = body?.length
    ? { 'content-type': 'application/json', 'content-length': `${Buffer.byteLength(body)}` }
    : undefined;
  return new Promise((resolve, reject) => {
    const request = outboundRequest(url, { ...options, headers: { ...content, ...options.headers } });
    let isConnected = false;
    request.on('socket', () => {
      isConnected = true;
    });
    request.on('error', (error) => reject(isConnected ? new ConnectionLostError(error) : error));
    request.on('response', (response) => {
      request.on('error', (error) => response.complete || response.destroy(error));
      resolve(response);
    });
    if (idleTimeoutMs !== undefined) {
      const message = `timed out after ${idleTimeoutMs / 1000} s`;
      request.setTimeout(idleTimeoutMs, () =>
        request.destroy(Object.assign(new Error(message), { code: 'ETIMEDOUT' })),
      );
    }
    request.end(body);
  });
}

/** @throws ConnectionLostError if the body is cut off, or with the code EMSGSIZE if it is too large */
export function readResponse(response: IncomingMessage, maxBytes = Number.POSITIVE_INFINITY): Promise<string> {
  return readText(response, maxBytes).catch((error: Error) => {
    throw new ConnectionLostError(error);
  });
}

/** Returns the milliseconds that a Retry-After header asks for, or 0. `now` is Unix time in milliseconds. */
export function parseRetryAfter(header: string | null | undefined, now: number): number {
  const value = header ?? '';
  return Math.max(0, /^\d+$/.test(value) ? Number(value) * 1000 : Date.parse(value) - now || 0);
}
