import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ProxyProcess, sendRequest } from '@quorum-operator/cli/test/proxy/clients.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { AUDIENCE, rpc, TestPki, testConfig } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { exportJWK, generateKeyPair } from 'jose';
import Provider from 'oidc-provider';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';

const RESOURCE = 'urn:quorum';
const SCOPE = 'openid offline_access rpc://eth_*';

async function startProvider() {
  const { privateKey, publicKey } = await generateKeyPair('ES256', { extractable: true });
  const named = { kid: 'one', alg: 'ES256' };
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const provider = new Provider(issuer, {
    jwks: { keys: [{ ...(await exportJWK(privateKey)), ...named }] },
    clients: [
      {
        client_id: 'kubectl',
        token_endpoint_auth_method: 'none',
        grant_types: ['urn:ietf:params:oauth:grant-type:device_code', 'refresh_token'],
        id_token_signed_response_alg: 'ES256',
        redirect_uris: [],
        response_types: [],
      },
    ],
    ttl: { AccessToken: 2, DeviceCode: 600, Grant: 600, IdToken: 600, RefreshToken: 600 },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub }) }),
    features: {
      devInteractions: { enabled: false },
      deviceFlow: { enabled: true },
      resourceIndicators: {
        getResourceServerInfo: () => ({
          scope: 'rpc://eth_*',
          audience: AUDIENCE,
          accessTokenFormat: 'jwt',
          jwt: { sign: { alg: 'ES256' } },
        }),
      },
    },
  });
  // The default interval between polls is 5 s.
  provider.use(async (context, next) => {
    await next();
    if (context.path === '/device/auth') Object.assign(context.body as object, { interval: 0.1 });
  });
  server.on('request', provider.callback());
  return { provider, issuer, key: { ...(await exportJWK(publicKey)), ...named } as { kty: 'EC' } };
}

/** Stands in for the user at the provider's login page. */
async function approve(provider: Provider, userCode: string) {
  const grant = new provider.Grant({ accountId: 'alice', clientId: 'kubectl' });
  grant.addOIDCScope('openid offline_access');
  grant.addResourceScope(RESOURCE, 'rpc://eth_*');
  const code = (await provider.DeviceCode.findByUserCode(userCode.replace('-', '')))!;
  await Object.assign(code, {
    accountId: 'alice',
    grantId: await grant.save(),
    scope: SCOPE,
    resource: RESOURCE,
  }).save();
  return grant;
}

test('a device login obtains and refreshes tokens, and restarts when the grant is revoked', async () => {
  // oidc-provider warns about its in-memory store.
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const [{ provider, issuer, key }, pki] = await Promise.all([startProvider(), TestPki.create()]);
  onTestFinished(() => pki.remove());
  const config = testConfig(pki, { issuers: [{ issuer, audience: AUDIENCE, jwks: { keys: [key] } }] });
  const gateway = await startGateway(config, pino({ level: 'silent' }));
  onTestFinished(() => gateway.stop());
  let refreshes = 0;
  provider.on('grant.success', ({ oidc }) => {
    if (oidc.params?.grant_type === 'refresh_token') refreshes += 1;
  });

  const proxy = new ProxyProcess([
    ...['--url', `https://127.0.0.1:${gateway.ports.door}`, '--ca-file', pki.tls.organizationCaFile, '--port', '0'],
    ...['--oidc-issuer', issuer, '--oidc-client-id', 'kubectl', '--oidc-scope', SCOPE],
    ...['--oidc-parameter', `resource=${RESOURCE}`],
  ]);
  onTestFinished(async () => void (await proxy.stop('SIGKILL')));
  const codes = () => [...proxy.stderr.matchAll(/confirm the code (\S+)\n/g)].map(([, code]) => code!);
  await until(() => codes().length === 1);
  expect(proxy.stderr).toContain(`open ${issuer}/device?user_code=`);
  const grant = await approve(provider, codes()[0]!);
  const url = await proxy.url;
  expect(proxy.stderr).toContain('no signer');
  const accounts = async () => (await sendRequest(url, rpc('eth_accounts'))).json;

  // A public client's refresh token is rotated, so the second refresh needs the one from the first.
  await until(async () => {
    expect(await accounts()).toMatchObject({ result: [] });
    return refreshes >= 2;
  });

  await grant.destroy();
  await until(async () => (await accounts()).error?.message.match(/login.*expired/) && codes().length === 2);
  await approve(provider, codes()[1]!);
  await until(async () => 'result' in (await accounts()));
  expect(await proxy.stop('SIGINT')).toBe(0);
}, 180_000);
