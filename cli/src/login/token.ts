/** Parses JWTs and decides when to renew them. The gateway verifies a token; the plugin only reads its claims. */

import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';

/**
 * Provides the token for each request.
 * @param refused a token that the gateway has just refused; the source returns a different token if it can
 * @throws Error with a remedy
 */
export type TokenSource = (refused?: string) => Promise<string>;

export type Log = (line: string) => void;

/** Retry delay after a source failed or returned the same token. */
export const RETRY_MS = 2_000;

export const isJwt = (text: unknown): text is string =>
  typeof text === 'string' && /^[\w-]+\.[\w-]+\.[\w-]+$/.test(text);

/**
 * Extracts a token that is bare, follows `Bearer`, or is in an ExecCredential or an OAuth token response.
 * @param isToken by default, accepts only a JWT
 */
export function tokenIn(text: string, isToken: (value: string) => boolean = isJwt): string | undefined {
  const json = parseJson(text) as { status?: { token?: unknown }; access_token?: unknown } | undefined;
  const bare = text.replace(/^(Authorization:\s*)?Bearer\s+/i, '').replace(/\r?\n/g, '');
  return [json, json?.status?.token, json?.access_token, bare].find(
    (value): value is string => typeof value === 'string' && isToken(value),
  );
}

/** Returns a JWT's claims without verifying them. Empty if the token is not a JWT. */
export function claimsOf(token: string): Record<string, unknown> {
  return (parseJson(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) ?? {}) as Record<string, unknown>;
}

/** Returns the `exp` claim in Unix milliseconds, or infinity if it is absent. */
export function expiryOf(token: string): number {
  const { exp } = claimsOf(token);
  return typeof exp === 'number' ? exp * 1000 : Number.POSITIVE_INFINITY;
}

/** In Unix milliseconds: a minute before expiry, or halfway for a short-lived token or session. */
export function renewalTime(expiresAt: number, now: number): number {
  return expiresAt - Math.min(60_000, Math.max(expiresAt - now, 0) / 2);
}

/** Requests wait for a new token only if the current one has expired or was refused. */
export function cachedTokens(fetchToken: () => Promise<string>, log: Log, now: () => number = Date.now): TokenSource {
  let current: string | undefined;
  let renewAt = 0;
  let fetching: Promise<string> | undefined;
  let latest: Promise<string> | undefined;
  let retryAt = 0;

  const fetchOnce = async (): Promise<string> => {
    try {
      const token = await fetchToken();
      if (token === current) retryAt = now() + RETRY_MS;
      else renewAt = Math.max(renewalTime(expiryOf(token), now()), now() + RETRY_MS);
      current = token;
      return token;
    } catch (error) {
      retryAt = now() + RETRY_MS;
      if (current !== undefined) log(`Cannot renew the token: ${messageOf(error)}`);
      throw error;
    }
  };
  const renew = (): Promise<string> => {
    if (latest !== undefined && now() < retryAt) return latest;
    fetching ??= fetchOnce().finally(() => {
      fetching = undefined;
    });
    latest = fetching;
    return latest;
  };

  return async (refused) => {
    if (current === undefined || current === refused) return renew();
    if (now() < renewAt) return current;
    if (now() >= expiryOf(current)) return renew();
    renew().catch(() => undefined);
    return current;
  };
}
