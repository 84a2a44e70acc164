/** Requests to an OpenID provider: discovery, the device login (RFC 8628) and the refresh grant. */

import type { SecureContext } from 'node:tls';
import { backoff } from '@quorum-operator/common/base/backoff.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import * as client from 'openid-client';
import { readResponse, sendRequest } from '../base/http.ts';
import { systemCas } from '../base/system-cas.ts';
import { ConnectionError, describe, kindOf, oauthCodeOf, retryAfterMs } from './provider-failure.ts';
import type { Log } from './token.ts';

export interface OidcSettings {
  readonly issuer: string;
  readonly clientId: string;
  readonly clientSecret?: string | undefined;
  readonly scope: string;
  /** Additional login parameters, such as `audience` or `resource`. */
  readonly parameters: Readonly<Record<string, string>>;
}

export interface Clock {
  /** Unix time in milliseconds. */
  now(): number;
  sleep(ms: number, signal: AbortSignal): Promise<void>;
}

export interface LoginContext {
  readonly log: Log;
  readonly signal: AbortSignal;
  readonly clock: Clock;
}

const DEVICE_GRANT = 'urn:ietf:params:oauth:grant-type:device_code';
const MAX_RESPONSE_BYTES = 1024 * 1024;
/** Delays before discovery, or the request for a code, is repeated. */
const RETRY_DELAYS_MS = [500, 1_000, 2_000, 4_000];
const MAX_BACKOFF_MS = 30_000;
/** A wrong host name, certificate or proxy password is reported at once. */
const PASSING_CODES = ['ECONNRESET', 'ECONNREFUSED', 'EPIPE', 'ETIMEDOUT', 'EAI_AGAIN'];

export async function discover(
  { issuer, clientId, clientSecret }: OidcSettings,
  context: LoginContext,
): Promise<client.Configuration> {
  const url = URL.canParse(issuer) ? new URL(issuer) : undefined;
  const plain = url?.protocol === 'http:' && ['127.0.0.1', '[::1]', 'localhost'].includes(url.hostname);
  if (url === undefined || (url.protocol !== 'https:' && !plain)) {
    throw new Error(`--oidc-issuer ${issuer}: expected the issuer's https:// URL`);
  }
  const options = {
    execute: plain ? [client.allowInsecureRequests] : [],
    [client.customFetch]: providerFetch(context.signal),
  };
  const request = (): Promise<client.Configuration> =>
    client.discovery(url, clientId, clientSecret, undefined, options);
  const provider = await withRetries(request, context).catch((error) => {
    const advice = 'Check the URL. For a private CA, set NODE_EXTRA_CA_CERTS.';
    throw new Error(`--oidc-issuer ${issuer}: discovery failed: ${describe(error)}. ${advice}`);
  });
  if (provider.serverMetadata().device_authorization_endpoint !== undefined) return provider;
  throw new Error(`--oidc-issuer ${issuer} offers no device login. Enable it at the provider, or use --token-command.`);
}

/**
 * Prints a code and polls until the user has confirmed it. openid-client's own polling stops at the first server error
 * or lost connection, and with a signal it ignores the code's expiry.
 */
export async function logIn(
  provider: client.Configuration,
  settings: OidcSettings,
  context: LoginContext,
): Promise<client.TokenEndpointResponse> {
  const { log, signal, clock } = context;
  const device = await withRetries(() => requestCode(provider, settings), context);
  signal.throwIfAborted();
  const address = device.verification_uri_complete ?? device.verification_uri;
  log(`To log in, open ${address} and confirm the code ${device.user_code}`);
  const expiresAt = clock.now() + device.expires_in * 1000;
  const parameters = { ...resourceOf(settings), device_code: device.device_code };
  let intervalMs = (device.interval ?? 5) * 1000;
  let delayMs = intervalMs;
  let failures = 0;
  while (clock.now() < expiresAt) {
    await clock.sleep(Math.min(delayMs, expiresAt - clock.now()), signal);
    try {
      return await client.genericGrantRequest(provider, DEVICE_GRANT, parameters);
    } catch (error) {
      signal.throwIfAborted();
      const code = oauthCodeOf(error);
      if (code === 'slow_down') intervalMs += 5_000;
      if (code === 'slow_down' || code === 'authorization_pending') failures = 0;
      else if (kindOf(error) === 'refusal') throw error;
      else failures += 1;
      if (failures === 1) log(`${settings.issuer} is not available: ${describe(error)}. The code remains valid.`);
      delayMs = Math.max(intervalMs, backoff(failures, intervalMs, MAX_BACKOFF_MS), retryAfterMs(error, clock.now()));
    }
  }
  throw new Error('the code expired before the login was complete');
}

export function refresh(
  provider: client.Configuration,
  settings: OidcSettings,
  refreshToken: string,
): Promise<client.TokenEndpointResponse> {
  return client.refreshTokenGrant(provider, refreshToken, resourceOf(settings));
}

/** RFC 8707: the token endpoint needs the resource too. */
const resourceOf = ({ parameters: { resource } }: OidcSettings): Record<string, string> =>
  resource === undefined ? {} : { resource };

/** Google has no scope `offline_access`, and issues a refresh token without it. */
async function requestCode(
  provider: client.Configuration,
  { parameters, scope }: OidcSettings,
): Promise<client.DeviceAuthorizationResponse> {
  try {
    return await client.initiateDeviceAuthorization(provider, { ...parameters, scope });
  } catch (error) {
    const others = scope.split(' ').filter((name) => name !== 'offline_access');
    const isKnown = provider.serverMetadata().scopes_supported?.includes('offline_access');
    if (oauthCodeOf(error) !== 'invalid_scope' || isKnown || others.join(' ') === scope) throw error;
    return client.initiateDeviceAuthorization(provider, { ...parameters, scope: others.join(' ') });
  }
}

async function withRetries<T>(request: () => Promise<T>, { signal, clock }: LoginContext): Promise<T> {
  for (const delayMs of RETRY_DELAYS_MS) {
    try {
      return await request();
    } catch (error) {
      const isPassing =
        error instanceof ConnectionError ? PASSING_CODES.includes(error.code ?? '') : kindOf(error) === 'outage';
      if (!isPassing) throw error;
      await clock.sleep(Math.min(Math.max(delayMs, retryAfterMs(error, clock.now())), MAX_BACKOFF_MS), signal);
    }
  }
  return request();
}

/** Replaces Node.js's fetch, which ignores the proxy variables. */
function providerFetch(stop: AbortSignal): client.CustomFetch {
  let secureContext: SecureContext | undefined;
  return async (url, { method, headers, body, signal: timeout }) => {
    try {
      const signal = AbortSignal.any(timeout ? [stop, timeout] : [stop]);
      if (url.startsWith('https:')) secureContext ??= systemCas();
      const response = await sendRequest(new URL(url), {
        method,
        headers,
        body: body?.toString(),
        signal,
        secureContext,
      });
      const text = await readResponse(response, MAX_RESPONSE_BYTES);
      return new Response(withVerificationUri(text) || null, {
        status: response.statusCode!,
        headers: Object.entries(response.headers).map(([name, value]): [string, string] => [name, String(value)]),
      });
    } catch (error) {
      const timedOut = Object.assign(new Error('no response in time'), { code: 'ETIMEDOUT' });
      throw new ConnectionError(timeout?.aborted ? timedOut : (error as Error));
    }
  };
}

/** Google's device endpoint predates RFC 8628, and names the field `verification_url`. */
function withVerificationUri(text: string): string {
  const fields = parseJson(text) as { verification_url?: unknown } | null | undefined;
  return fields?.verification_url === undefined
    ? text
    : JSON.stringify({ verification_uri: fields.verification_url, ...fields });
}
