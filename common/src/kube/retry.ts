import { backoff } from '../base/backoff.ts';
import { KubeApiError, KubeConnectionError } from './errors.ts';
import type { Method } from './transport.ts';

export const MAX_ATTEMPTS = 5;

/** Upper bound for Retry-After within one call. Longer waits are left to the controller's backoff. */
const MAX_RETRY_AFTER_MS = 10_000;

/** The connection was never established, so the request had no effect. */
const NOT_SENT = new Set(['ECONNREFUSED', 'UND_ERR_CONNECT_TIMEOUT', 'ENOTFOUND', 'EAI_AGAIN', 'EHOSTUNREACH']);

/** The connection broke; whether the request had an effect is unknown. */
const BROKEN = new Set(['ECONNRESET', 'EPIPE', 'UND_ERR_SOCKET', 'UND_ERR_CLOSED']);

/**
 * Returns the delay in ms before a retry, or undefined if the request must not be retried.
 *
 * Any method is retried after 429, or 5xx with Retry-After, because the server did not act. A POST is not retried after
 * a broken connection: if it had arrived, the retry would fail.
 * @param attempt number of failed attempts, starting at 1
 */
export function retryDelay(error: unknown, method: Method, attempt: number, random = Math.random): number | undefined {
  if (attempt >= MAX_ATTEMPTS) {
    return undefined;
  }
  const delay = backoff(attempt - 1, 100) * (0.5 + random());
  if (error instanceof KubeApiError) {
    const retryAfter = error.retryAfterSeconds;
    if (error.code === 429) {
      return retryAfter === undefined ? delay : Math.min(retryAfter * 1000, MAX_RETRY_AFTER_MS) + delay;
    }
    return error.code >= 500 && retryAfter !== undefined
      ? Math.min(retryAfter * 1000, MAX_RETRY_AFTER_MS) + delay
      : undefined;
  }
  if (error instanceof KubeConnectionError) {
    const code = errorCode(error.cause);
    if (NOT_SENT.has(code) || (BROKEN.has(code) && method !== 'POST')) {
      return delay;
    }
  }
  return undefined;
}

function errorCode(error: unknown): string {
  if (error instanceof AggregateError && error.errors.length > 0) {
    return errorCode(error.errors[0]);
  }
  if (error instanceof Error) {
    const code = (error as { code?: unknown }).code;
    return typeof code === 'string' ? code : errorCode(error.cause);
  }
  return '';
}
