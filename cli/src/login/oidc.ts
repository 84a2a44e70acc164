/** Tokens from an OpenID provider: a device login (RFC 8628), then refresh tokens, which are kept in memory only. */

import { setTimeout as sleep } from 'node:timers/promises';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import type { TokenEndpointResponse } from 'openid-client';
import { type Clock, discover, logIn, type OidcSettings, refresh } from './provider.ts';
import { describe, kindOf } from './provider-failure.ts';
import { expiryOf, isJwt, type Log } from './token.ts';

export interface LoginOptions {
  readonly log: Log;
  readonly signal: AbortSignal;
  /** Whether a caller waits for a repeated login. The proxy's clients cannot, and get an error meanwhile. */
  readonly waits?: boolean | undefined;
  readonly clock?: Clock;
}

const LOG_IN_AGAIN = 'your login has expired. Log in again at the address that kubectl quorum proxy has printed.';
/** How long refreshes may fail for an unclear reason before a new login is offered. */
export const UNCLEAR_MS = 60_000;

const systemClock: Clock = { now: () => Date.now(), sleep: (ms, signal) => sleep(ms, undefined, { signal }) };

/**
 * Logs in, and returns a function that yields the login's token first and a refreshed token on each later call. If the
 * provider refuses to refresh, the function starts another login. An outage does not discard the refresh token.
 */
export async function deviceLogin(
  settings: OidcSettings,
  { log, signal, waits, clock = systemClock }: LoginOptions,
): Promise<() => Promise<string>> {
  const provider = await discover(settings, { log, signal, clock });
  let refreshToken: string | undefined;
  let unclearSince: number | undefined;
  let current = '';
  let isUnused = false;
  let login: { readonly done: Promise<void>; readonly cancel: AbortController } | undefined;

  const accept = (tokens: TokenEndpointResponse): string => {
    refreshToken = tokens.refresh_token ?? refreshToken;
    unclearSince = undefined;
    const token = [tokens.access_token, tokens.id_token].find(hasJwtHeader);
    if (token === undefined) throw new Error('it issued no JWT; add openid to --oidc-scope, or name the API');
    current = token;
    return token;
  };
  const failed = (error: unknown): Error => new Error(`the login at ${settings.issuer} failed: ${describe(error)}`);
  const completeLogin = async (stop: AbortSignal): Promise<void> => {
    try {
      const tokens = await logIn(provider, settings, { log, signal: stop, clock });
      stop.throwIfAborted();
      // Another user may have logged in, so the earlier refresh token must not be used again.
      refreshToken = undefined;
      accept(tokens);
      isUnused = true;
    } catch (error) {
      throw failed(error);
    } finally {
      login = undefined;
    }
  };
  const logInAgain = (): Promise<void> => {
    if (login !== undefined) return login.done;
    const cancel = new AbortController();
    const stop = AbortSignal.any([signal, cancel.signal]);
    login = { done: completeLogin(stop), cancel };
    login.done.catch((error: Error) => void (waits || stop.aborted || log(error.message)));
    return login.done;
  };
  /** Returns undefined if only a new login can help. */
  const refreshed = async (used: string): Promise<string | undefined> => {
    try {
      const tokens = await refresh(provider, settings, used);
      if (refreshToken !== used) return undefined;
      login?.cancel.abort();
      return accept(tokens);
    } catch (error) {
      if (isUnused) return undefined;
      const kind = kindOf(error);
      unclearSince = kind === 'unclear' ? (unclearSince ?? clock.now()) : undefined;
      if (kind === 'refusal') {
        log(`${settings.issuer} refused to renew the token: ${describe(error)}`);
        refreshToken = undefined;
      } else if (clock.now() - (unclearSince ?? Number.POSITIVE_INFINITY) < UNCLEAR_MS) throw failed(error);
      return undefined;
    }
  };

  await completeLogin(signal);
  return async () => {
    const token = isUnused || refreshToken === undefined ? undefined : await refreshed(refreshToken);
    if (token !== undefined) return token;
    // A command that may finish before its token expires does not ask for a login early.
    if (!isUnused && !(waits && clock.now() < expiryOf(current))) {
      const done = logInAgain();
      if (!waits) throw new Error(LOG_IN_AGAIN);
      await done;
    }
    isUnused = false;
    return current;
  };
}

/** An opaque access token can also have three parts. */
const hasJwtHeader = (token: string | undefined): token is string =>
  isJwt(token) && parseJson(Buffer.from(token.split('.')[0]!, 'base64url').toString()) instanceof Object;
