/** Tests the snippets of docs/identity.md with locally signed tokens in each provider's format. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { issuers } from '@quorum-operator/common/api/issuer.ts';
import { tokenRulesOf } from '@quorum-operator/common/api/token-rules.ts';
import { TokenVerifier } from '@quorum-operator/signer-sidecar/server/gateway/tokens.ts';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';

const page = readFileSync(join(import.meta.dirname, '../../../docs/identity.md'), 'utf8');
const documented = issuers.parse([...page.matchAll(/```yaml\n(.*?)```/gs)].flatMap(([, snippet]) => parse(snippet!)));
const { publicKey, privateKey } = await generateKeyPair('RS256');
const jwks = { keys: [{ ...(await exportJWK(publicKey)), kid: 'one' }] };
const AUDIENCE = 'quorum-operator:demo:alpha';
const verifier = new TokenVerifier(
  documented.map((spec) => ({ issuer: spec.issuer, audience: spec.audience ?? AUDIENCE, jwks, ...tokenRulesOf(spec) })),
);

const verify = async (claims: object) =>
  verifier.verify(
    await new SignJWT({ ...claims })
      .setProtectedHeader({ alg: 'RS256', kid: 'one' })
      .setExpirationTime('5m')
      .sign(privateKey),
  );

const keycloak = {
  iss: 'https://keycloak.example.com/realms/alpha',
  aud: ['quorum', 'account'],
  scope: 'email profile',
};
const entra = {
  iss: 'https://login.microsoftonline.com/11111111-1111-1111-1111-111111111111/v2.0',
  aud: '22222222-2222-2222-2222-222222222222',
  sub: 'pairwise',
  oid: 'object-id',
};
const cognito = { iss: 'https://cognito-idp.eu-west-1.amazonaws.com/eu-west-1_EXAMPLE', token_use: 'access' };
const dex = { iss: 'https://dex.example.com', aud: 'quorum', sub: 'CgExEgZnaXRodWI', email: 'alice@example.com' };
const serviceAccount = (namespace: string, name: string) => ({
  iss: 'https://kubernetes.default.svc.cluster.local',
  aud: [AUDIENCE],
  sub: `system:serviceaccount:${namespace}:${name}`,
  'kubernetes.io': { namespace, serviceaccount: { name } },
});

/** `user`: claims of a valid token without permissions. `permitted`: extra claims of a user who may send. */
const cases = [
  {
    name: 'Keycloak, realm role',
    user: { ...keycloak, sub: 'f3a1', realm_access: { roles: ['offline_access'] } },
    permitted: { realm_access: { roles: ['offline_access', 'payer'] } },
    expected: { subject: 'f3a1', roles: ['offline_access', 'payer'] },
  },
  {
    name: 'Keycloak, client role',
    user: { ...keycloak, sub: 'f3a1', resource_access: { shop: { roles: ['payer'] } } },
    permitted: { resource_access: { quorum: { roles: ['payer'] } } },
    expected: { roles: ['payer'] },
  },
  {
    name: 'Kubernetes',
    user: serviceAccount('other', 'payments'),
    permitted: serviceAccount('shop', 'payments'),
    expected: { subject: 'system:serviceaccount:shop:payments' },
  },
  {
    name: 'Entra ID, client credentials',
    user: { ...entra, azp: 'client-id' },
    permitted: { roles: ['Ledger.Pay'] },
    expected: { subject: 'object-id', roles: ['Ledger.Pay'] },
  },
  {
    name: 'Cognito, client credentials',
    user: { ...cognito, sub: 'backend-client-id', client_id: 'backend-client-id', scope: 'other/eth_*' },
    permitted: { scope: 'other/read quorum/eth_*' },
    expected: { subject: 'backend-client-id' },
  },
  {
    name: 'Cognito, user',
    user: { ...cognito, sub: '88c1', client_id: 'web-client-id', scope: 'aws.cognito.signin.user.admin' },
    permitted: { 'cognito:groups': ['payer'] },
    expected: { subject: '88c1', roles: ['payer'] },
  },
  {
    name: 'Okta',
    user: { iss: 'https://example.okta.com/oauth2/default', aud: 'api://default', sub: 'a@b.example', scp: ['openid'] },
    permitted: { groups: ['Everyone', 'payer'] },
    expected: { subject: 'a@b.example', roles: ['Everyone', 'payer'] },
  },
  {
    name: 'Dex',
    user: { ...dex, email_verified: true, groups: ['acme:sales'] },
    permitted: { groups: ['acme:payments'] },
    expected: { subject: 'alice@example.com', roles: ['acme:payments'] },
  },
];

test('every snippet has a case', () => {
  expect(new Set(cases.map(({ user }) => user.iss))).toEqual(new Set(documented.map(({ issuer }) => issuer)));
});

describe.each(cases)('$name', ({ user, permitted, expected }) => {
  test('a permitted user gets exactly the granted scopes and roles', async () => {
    const identity = await verify({ ...user, ...permitted });
    expect(identity).toMatchObject(expected);
    expect(identity.scopes.allows('eth_sendTransaction')).toBe(true);
    expect(identity.scopes.allows('net_version')).toBe(false);
    expect(identity.scopes.has('signer:admin')).toBe(false);
  });

  test('another user of the provider gets no scopes', async () => {
    expect((await verify(user)).scopes.rpc()).toEqual([]);
  });

  test('a token for another application is refused', async () => {
    await expect(verify({ ...user, ...permitted, aud: 'other', client_id: 'other' })).rejects.toThrow('audience');
  });
});

test('a Kubernetes namespace and an Entra ID group are granted their scopes', async () => {
  const member = { ...entra, groups: ['33333333-3333-3333-3333-333333333333'] };
  for (const claims of [serviceAccount('shop', 'web'), member]) {
    expect((await verify(claims)).scopes.rpc()).toEqual(['rpc://eth_blockNumber']);
  }
});

test("Cognito's ID token is refused", async () => {
  const idToken = { ...cognito, token_use: 'id', sub: '88c1', aud: 'web-client-id', 'cognito:groups': ['payer'] };
  await expect(verify(idToken)).rejects.toThrow('"client_id" is missing');
});

test("one issuer's grants do not apply to another's users", async () => {
  const { sub } = serviceAccount('shop', 'payments');
  const lookalike = { ...keycloak, sub, roles: ['Ledger.Pay'], groups: ['acme:payments', 'shop'] };
  expect((await verify(lookalike)).scopes.rpc()).toEqual([]);
});

test.each([
  [{ claims: { audience: 'client_id' } }, 'claims.audience'],
  [{ audience: 'x', claims: { audience: 'iss' } }, 'client_id'],
  [{ audience: '' }, 'audience'],
  [{ grants: [{ scopes: ['rpc://eth_*'] }] }, 'subjects, groups'],
  [{ grants: [{ subjects: [], scopes: ['rpc://eth_*'] }] }, 'subjects'],
  ...['eth_*', 'rpc://', 'rpc://eth_get*', 'signer:Admin', 'rpc://eth_* rpc://net_*'].map((scope): [object, string] => [
    { grants: [{ roles: ['payer'], scopes: [scope] }] },
    'pattern',
  ]),
])('an issuer with %j is invalid', (fields, message) => {
  expect(() => issuers.parse([{ issuer: 'https://a.example', jwks: '{}', ...fields }])).toThrow(message);
});

test('an issuer with only the released fields adds nothing to the configuration of a gateway', () => {
  const [spec] = issuers.parse([{ issuer: 'https://a.example', audience: 'a', jwks: '{}' }]);
  expect(tokenRulesOf(spec!)).toStrictEqual({});
});
