/** Decides whether a failed request to an OpenID provider is worth repeating. */
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import * as client from 'openid-client';
import { parseRetryAfter } from '../base/http.ts';

/** A request that got no complete response. A TypeError, as from fetch, so that openid-client passes it on unchanged. */
export class ConnectionError extends TypeError {
  override name = 'ConnectionError';
  readonly code: string | undefined;

  constructor(cause: NodeJS.ErrnoException) {
    super(cause.message || cause.code);
    this.code = cause.code;
  }
}

/**
 * - `refusal`: the provider has decided, and repeating the request changes nothing.
 * - `outage`: the provider is unreachable or busy.
 * - `unclear`: a server error, or a page that is not OAuth. Dex answers 500 both when its storage is down and when its
 *   upstream provider no longer accepts the user.
 */
export type FailureKind = 'refusal' | 'outage' | 'unclear';

const BUSY_STATUSES = [408, 429, 502, 503, 504];
/** RFC 6749, section 4.1.2.1, and RFC 8628, section 3.5. */
const BUSY_ERRORS = ['temporarily_unavailable', 'slow_down'];

/** Lists no refusal codes, because providers differ: Dex says `invalid_request`, and Entra `interaction_required`. */
export function kindOf(error: unknown): FailureKind {
  const code = oauthCodeOf(error);
  const response = responseOf(error);
  if (error instanceof ConnectionError || BUSY_STATUSES.includes(response?.status ?? 0)) return 'outage';
  if (code !== undefined)
    return BUSY_ERRORS.includes(code) ? 'outage' : code === 'server_error' ? 'unclear' : 'refusal';
  return response === undefined || error instanceof client.WWWAuthenticateChallengeError ? 'refusal' : 'unclear';
}

/** The `error` field of a 4xx response. */
export const oauthCodeOf = (error: unknown): string | undefined =>
  error instanceof client.ResponseBodyError ? error.error : undefined;

/** The delay that a Retry-After header asks for, or 0. `now` is Unix time in milliseconds. */
export function retryAfterMs(error: unknown, now: number): number {
  return parseRetryAfter(responseOf(error)?.headers.get('retry-after'), now);
}

export function describe(error: unknown): string {
  if (error instanceof client.ResponseBodyError)
    return [error.error, error.error_description].filter(Boolean).join(': ').replace(/\s+/g, ' ');
  const { cause } = error as { cause?: unknown };
  const status = responseOf(error)?.status;
  if (status !== undefined) return `${messageOf(error)} (HTTP ${status})`;
  return cause instanceof Error ? `${messageOf(error)} (${cause.message})` : messageOf(error);
}

function responseOf(error: unknown): Response | undefined {
  const { response, cause } = error as { response?: unknown; cause?: unknown };
  return [response, cause].find((value): value is Response => value instanceof Response);
}
