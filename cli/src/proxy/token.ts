/** Reading a JWT, and deciding when to replace it. The gateway verifies it; the proxy only reads its expiry. */
import { jsonIn, messageOf } from './json-rpc.ts';

/**
 * Called for every request.
 * @param refused a token that the gateway has just refused; the source returns another one if it can
 * @throws Error that says what to do
 */
export type TokenSource = (refused?: string) => Promise<string>;

export type Log = (line: string) => void;

/** How long a source is left alone after it failed or returned the same token. */
export const RETRY_MS = 2_000;

export const isJwt = (text: unknown): text is string =>
  typeof text === 'string' && /^[\w-]+\.[\w-]+\.[\w-]+$/.test(text);

/**
 * The token in a text: by itself, after `Bearer`, in an ExecCredential, or in the response of an OAuth token endpoint.
 * @param isToken by default, only a JWT is a token
 */
export function tokenIn(text: string, isToken: (value: string) => boolean = isJwt): string | undefined {
  const json = jsonIn(text) as { status?: { token?: unknown }; access_token?: unknown } | undefined;
  const bare = text.replace(/^(Authorization:\s*)?Bearer\s+/i, '').replace(/\r?\n/g, '');
  return [json, json?.status?.token, json?.access_token, bare].find(
    (value): value is string => typeof value === 'string' && isToken(value),
  );
}

/** The claim `exp` in milliseconds, or infinity. */
export function expiryOf(token: string): number {
  const claims = jsonIn(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as
    | { exp?: unknown }
    | undefined;
  return typeof claims?.exp === 'number' ? claims.exp * 1000 : Number.POSITIVE_INFINITY;
}

/** When to replace a token or session: a minute before it expires, or halfway if it is short-lived. Milliseconds. */
export function renewalTime(expiresAt: number, now: number): number {
  return expiresAt - Math.min(60_000, Math.max(expiresAt - now, 0) / 2);
}

/** Keeps a token until it is due. Requests wait for the next one only if the current one has expired or was refused. */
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
