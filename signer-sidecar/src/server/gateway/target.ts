import type { IncomingMessage } from 'node:http';
import { GETH_PATH } from '@quorum-operator/common/contracts/gateway-paths.ts';
import { IDEMPOTENCY_KEY } from '@quorum-operator/common/contracts/payment-status.ts';
import { invalidRequest, wrongHttp } from '../../base/errors.ts';
import type { Dialect } from './dialect.ts';

export function path(request: IncomingMessage): string {
  return (request.url ?? '').split('?')[0] ?? '';
}

export function query(request: IncomingMessage): URLSearchParams {
  return new URLSearchParams((request.url ?? '').split('?')[1] ?? '');
}

export function isRest(request: IncomingMessage): boolean {
  return path(request).startsWith('/v1/');
}

export function dialectOf(request: IncomingMessage): Dialect | undefined {
  const requestPath = path(request);
  if (requestPath === '/') return 'gateway';
  return requestPath === GETH_PATH || requestPath === `${GETH_PATH}/` ? 'geth' : undefined;
}

/** @throws RpcError 404, 405 */
export function checkTarget(request: IncomingMessage): void {
  if (dialectOf(request) === undefined) throw wrongHttp(404);
  if (request.method !== 'POST') throw wrongHttp(405);
}

/** @throws RpcError if the header is malformed */
export function idempotencyKey(request: IncomingMessage): string | undefined {
  const key = request.headers['idempotency-key'];
  if (key === undefined) return undefined;
  if (typeof key === 'string' && IDEMPOTENCY_KEY.test(key)) return key;
  throw invalidRequest('Idempotency-Key must be 1 to 200 visible ASCII characters');
}
