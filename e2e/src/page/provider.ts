/** oidc-provider over HTTPS, with a login page that asks only for a name. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { AUDIENCE, type TestPki } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import Provider, { type Configuration } from 'oidc-provider';

export const CLIENT_ID = 'payments-page';
const RESOURCE = 'urn:quorum';
const KEY = { kid: 'one', alg: 'ES256' } as const;

export async function startProvider(stack: AsyncDisposableStack, pki: TestPki, roles: Record<string, string[]>) {
  const { privateKey, publicKey } = await generateKeyPair('ES256', { extractable: true });
  const server = createServer({ cert: readFileSync(pki.tls.certFile), key: readFileSync(pki.tls.keyFile) });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  stack.defer(() => server.close().closeAllConnections());
  const issuer = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const settings = { refreshTokens: false, deviceUser: '' };
  const jwks = { keys: [{ ...(await exportJWK(privateKey)), ...KEY }] };

  /** The redirect URI is known only once the gateway listens. */
  const register = (pageUrl: string): void => {
    const provider = new Provider(issuer, {
      ...configuration(pageUrl, roles),
      jwks,
      issueRefreshToken: () => settings.refreshTokens,
    });
    provider.use(async (context, next) => {
      await next();
      if (context.path !== '/device/auth') return;
      // The default interval between polls is 5 s.
      const { user_code } = Object.assign(context.body as { user_code: string }, { interval: 0.1 });
      await confirmDevice(provider, user_code, settings.deviceUser);
    });
    const handle = provider.callback();
    server.on('request', async (request, response) => {
      const { pathname, searchParams } = new URL(request.url!, issuer);
      if (!pathname.startsWith('/interaction/')) return handle(request, response);
      const accountId = searchParams.get('user');
      if (accountId === null)
        return response
          .setHeader('content-type', 'text/html')
          .end('<form><label>User <input name="user"></label></form>');
      const result =
        accountId in roles
          ? { login: { accountId }, consent: { grantId: await saveGrant(provider, accountId) } }
          : { error: 'access_denied' };
      return provider.interactionFinished(request, response, result);
    });
  };
  const token = (sub: string, expiry = '1h'): Promise<string> =>
    new SignJWT({ iss: issuer, aud: AUDIENCE, sub, roles: roles[sub] })
      .setProtectedHeader(KEY)
      .setExpirationTime(expiry)
      .sign(privateKey);
  const keys = [{ ...(await exportJWK(publicKey)), ...KEY } as { kty: 'EC' }];
  return { issuer, keys, settings, register, token };
}

function saveGrant(provider: Provider, accountId: string): Promise<string> {
  const grant = new provider.Grant({ accountId, clientId: CLIENT_ID });
  grant.addOIDCScope('openid');
  grant.addResourceScope(RESOURCE, 'payments');
  return grant.save();
}

/** Stands in for the user who confirms the code of a device login. */
async function confirmDevice(provider: Provider, userCode: string, accountId: string): Promise<void> {
  const code = (await provider.DeviceCode.findByUserCode(userCode.replace('-', '')))!;
  const grantId = await saveGrant(provider, accountId);
  await Object.assign(code, { accountId, grantId, scope: 'openid', resource: RESOURCE }).save();
}

function configuration(pageUrl: string, roles: Record<string, string[]>): Configuration {
  return {
    clients: [
      {
        client_id: CLIENT_ID,
        token_endpoint_auth_method: 'none',
        grant_types: ['authorization_code', 'refresh_token', 'urn:ietf:params:oauth:grant-type:device_code'],
        id_token_signed_response_alg: KEY.alg,
        redirect_uris: [pageUrl],
        post_logout_redirect_uris: [pageUrl],
      },
    ],
    clientBasedCORS: (_, origin) => origin === new URL(pageUrl).origin,
    pkce: { required: () => true },
    ttl: {
      AccessToken: 900,
      DeviceCode: 900,
      Grant: 900,
      IdToken: 900,
      Interaction: 900,
      RefreshToken: 900,
      Session: 900,
    },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub }) }),
    extraTokenClaims: (_, token) => ({ roles: 'accountId' in token ? roles[token.accountId] : [] }),
    features: {
      devInteractions: { enabled: false },
      rpInitiatedLogout: {
        logoutSource(context, form) {
          context.body = `<body>${form}<button form="op.logoutForm" name="logout" value="yes">Yes</button></body>`;
        },
      },
      deviceFlow: { enabled: true },
      resourceIndicators: {
        defaultResource: () => RESOURCE,
        useGrantedResource: () => true,
        getResourceServerInfo: () => ({
          scope: 'payments',
          audience: AUDIENCE,
          accessTokenFormat: 'jwt',
          jwt: { sign: KEY },
        }),
      },
    },
  };
}
