/** Tokens from an OpenID provider: a device login (RFC 8628), then refresh tokens, which are kept in memory only. */
import * as client from 'openid-client';
import { messageOf } from './json-rpc.ts';
import { isJwt, type Log } from './token.ts';

export interface OidcSettings {
  readonly issuer: string;
  readonly clientId: string;
  readonly clientSecret?: string | undefined;
  readonly scope: string;
  /** Additional login parameters, such as `audience` or `resource`. */
  readonly parameters: Readonly<Record<string, string>>;
}

const LOG_IN_AGAIN = 'your login has expired. Log in again at the address that kubectl quorum proxy has printed.';

/**
 * Logs in, and returns a function that yields the login's token first and a refreshed token on each later call. If the
 * provider refuses to refresh, the function starts another login and throws until the user completes it.
 */
export async function deviceLogin(
  settings: OidcSettings,
  log: Log,
  signal: AbortSignal,
): Promise<() => Promise<string>> {
  const provider = await discover(settings);
  // RFC 8707: the token endpoint needs the resource too.
  const { resource } = settings.parameters;
  const forResource: Record<string, string> = resource === undefined ? {} : { resource };
  let refreshToken: string | undefined;
  const accept = (tokens: client.TokenEndpointResponse): string => {
    refreshToken = tokens.refresh_token ?? refreshToken;
    const token = [tokens.access_token, tokens.id_token].find(isJwt);
    if (token === undefined) throw new Error('it issued no JWT; add openid to --oidc-scope, or name the API');
    return token;
  };
  const logIn = async (): Promise<string> => {
    const device = await client.initiateDeviceAuthorization(provider, {
      ...settings.parameters,
      scope: settings.scope,
    });
    log(
      `To log in, open ${device.verification_uri_complete ?? device.verification_uri} and confirm the code ${device.user_code}`,
    );
    return accept(await client.pollDeviceAuthorizationGrant(provider, device, forResource, { signal }));
  };
  const failed = (error: unknown): Error => new Error(`the login at ${settings.issuer} failed: ${describe(error)}`);

  let unused: string | undefined = await logIn().catch((error) => Promise.reject(failed(error)));
  let loggingIn = false;
  const logInAgain = async (): Promise<void> => {
    loggingIn = true;
    unused = await logIn().catch((error) => void (signal.aborted || log(failed(error).message)));
    loggingIn = false;
  };
  return async () => {
    const token = unused;
    unused = undefined;
    if (token !== undefined) return token;
    if (refreshToken !== undefined) {
      try {
        return accept(await client.refreshTokenGrant(provider, refreshToken, forResource));
      } catch (error) {
        if (!(error instanceof client.ResponseBodyError && error.error === 'invalid_grant')) throw failed(error);
        refreshToken = undefined;
      }
    }
    if (!loggingIn) void logInAgain();
    throw new Error(LOG_IN_AGAIN);
  };
}

async function discover({ issuer, clientId, clientSecret }: OidcSettings): Promise<client.Configuration> {
  const url = URL.canParse(issuer) ? new URL(issuer) : undefined;
  const plain = url?.protocol === 'http:' && ['127.0.0.1', '[::1]', 'localhost'].includes(url.hostname);
  if (url === undefined || (url.protocol !== 'https:' && !plain)) {
    throw new Error(`--oidc-issuer ${issuer}: expected the issuer's https:// URL`);
  }
  const provider = await client
    .discovery(url, clientId, clientSecret, undefined, { execute: plain ? [client.allowInsecureRequests] : [] })
    .catch((error) => {
      const advice = 'Check the URL. For a private CA, set NODE_EXTRA_CA_CERTS.';
      throw new Error(`--oidc-issuer ${issuer}: discovery failed: ${describe(error)}. ${advice}`);
    });
  if (provider.serverMetadata().device_authorization_endpoint !== undefined) return provider;
  throw new Error(`--oidc-issuer ${issuer} offers no device login. Enable it at the provider, or use --token-command.`);
}

function describe(error: unknown): string {
  if (error instanceof client.ResponseBodyError)
    return [error.error, error.error_description].filter(Boolean).join(': ');
  const { cause } = error as { cause?: unknown };
  return cause instanceof Error ? `${messageOf(error)} (${cause.message})` : messageOf(error);
}
