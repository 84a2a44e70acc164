/** Tests that the operator fetches keys from oidc-provider and the API server, and that a gateway reloads them. */
import { once } from 'node:events';
import type { RequestListener } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import { userHash } from '@quorum-operator/common/contracts/issuers-file.ts';
import { EVENTS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import { testMember } from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { makeIssuer } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { decodeJwt, exportJWK, generateKeyPair, type JWK } from 'jose';
import Provider from 'oidc-provider';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { GatewayRig } from './gateway-rig.ts';
import { callProvider, type ProviderTls, providerTls, rotateUnderLoad } from './rotation.ts';

const SOON = { timeout: 60_000, interval: 100 };
const CLIENT = { client_id: 'payments', client_secret: 'a secret of this test', grant_type: 'client_credentials' };
const rig = new GatewayRig();
let tls: ProviderTls;
let server: Server;
let provider: RequestListener;
let host: string;
let discovered: { issuer: string; discovery: object; caConfigMapRef: object };

async function signingKey(alg: 'RS256' | 'ES384'): Promise<JWK> {
  return { ...(await exportJWK((await generateKeyPair(alg, { extractable: true })).privateKey)), alg };
}

/** oidc-provider rotates keys by being recreated. It publishes all keys and signs with the first. */
function configure(...keys: JWK[]): void {
  const alg = keys[0]!.alg as 'RS256';
  const getResourceServerInfo = () =>
    ({ scope: 'rpc://eth_*', audience: rig.audience, accessTokenFormat: 'jwt', jwt: { sign: { alg } } }) as const;
  const client = { ...CLIENT, grant_types: [CLIENT.grant_type], redirect_uris: [], response_types: [] };
  provider = new Provider(discovered.issuer, {
    jwks: { keys },
    clients: [{ ...client, token_endpoint_auth_method: 'client_secret_post', id_token_signed_response_alg: alg }],
    enabledJWA: { idTokenSigningAlgValues: ['RS256', 'ES384'] },
    ttl: { ClientCredentials: 600 },
    features: {
      devInteractions: { enabled: false },
      clientCredentials: { enabled: true },
      resourceIndicators: { defaultResource: () => 'urn:quorum', getResourceServerInfo },
    },
  }).callback();
}

async function newToken(): Promise<string> {
  const body = new URLSearchParams({ ...CLIENT, scope: 'rpc://eth_*' });
  return (await callProvider(`${discovered.issuer}/token`, tls, { body })).access_token;
}

const byUri = () => ({ ...discovered, discovery: undefined, jwksUri: `${discovered.issuer}/jwks` });
const keysCondition = () => rig.condition('IssuerKeysReady');
const [first, second] = [await signingKey('RS256'), await signingKey('ES384')];

beforeAll(async () => {
  vi.stubEnv('no_proxy', '*');
  // oidc-provider warns about its in-memory store at each start.
  vi.spyOn(console, 'warn').mockImplementation(() => {});
  tls = await providerTls();
  server = createServer({ cert: tls.cert, key: tls.key }, (request, response) => provider(request, response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  discovered = { issuer: `https://${host}`, discovery: {}, caConfigMapRef: { name: 'issuer-ca' } };
  configure(first);
  await rig.start([], tls.ca);
});

afterAll(async () => {
  await rig.stop();
  server?.close().closeAllConnections();
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

test('a node waits until the administrator allows the host, and then accepts tokens', async () => {
  await rig.declare(discovered);
  await expect
    .poll(() => rig.condition('Stalled'), SOON)
    .toMatchObject({
      reason: 'JwksHostNotAllowed',
      message: expect.stringMatching(new RegExp(`${host} .*issuerKeys.allowedHosts`)),
    });
  await rig.startOperator([host]);
  await expect.poll(keysCondition, SOON).toMatchObject({ status: 'True', reason: 'JwksFetched' });
  await rig.runPod();
  expect(await rig.call(await newToken())).toBe('ok');
}, 120_000);

test('a rotation under load fails no call and restarts nothing', async () => {
  const counts = await rotateUnderLoad(rig, newToken, async () => configure(second, first), 50);
  expect(Object.keys(counts)).toEqual(['RS256 ok', 'ES384 ok']);
  expect(await rig.neverRestarted()).toBe(true);
}, 120_000);

test('keeps the last good keys through an issuer outage and an operator restart, and reports the failure', async () => {
  const unused = await newToken();
  provider = (_, response) => response.writeHead(503).end();
  await rig.startOperator([host]);
  await expect.poll(keysCondition, SOON).toMatchObject({
    status: 'False',
    reason: 'JwksFetchFailed',
    message: expect.stringMatching(/\b503\b.*remain/),
  });
  expect(await rig.call(unused)).toBe('ok');
  const events = async () => (await rig.client.list(EVENTS, { namespace: rig.namespace })).items;
  await expect
    .poll(events, SOON)
    .toContainEqual(expect.objectContaining({ type: 'Warning', reason: 'JwksFetchFailed' }));
  expect(await rig.operator!.deps.client.metrics.registry.metrics()).toMatch(
    /^quorum_issuer_key_fetches_total\{.*result="failure"\} [1-9]/m,
  );
});

test('a jwksUri replaces discovery without a restart, and a key that the issuer has removed is refused', async () => {
  configure(first);
  const retired = await newToken();
  expect(await rig.call(retired)).toBe('ok');
  configure(second);
  await rig.declare(byUri());
  await expect.poll(() => rig.call(retired), SOON).toBe('invalid_token');
  expect(await rig.call(await newToken())).toBe('ok');
  expect(await rig.neverRestarted()).toBe(true);
});

test("the cluster's ServiceAccount issuer needs no allowed host, and a wrong issuer name is reported with the right one", async () => {
  const issuer = 'https://kubernetes.default.svc.cluster.local';
  const grants = [{ subjects: [`system:serviceaccount:${rig.namespace}:default`], scopes: ['rpc://eth_chainId'] }];
  await rig.declare({ issuer, kubernetes: {}, grants }, { issuer: 'https://kubernetes.example', kubernetes: {} });
  await expect.poll(async () => (await keysCondition())?.message, SOON).toContain(`issuer "${issuer}"`);
  const { status } = await rig.client.send<{ status: { token: string } }>({
    method: 'POST',
    path: `/api/v1/namespaces/${rig.namespace}/serviceaccounts/default/token`,
    body: { spec: { audiences: [rig.audience] } },
  });
  await expect.poll(() => rig.call(status.token), SOON).toBe('ok');
});

test('an edit of jwks or of the ConfigMap reaches the running gateway', async () => {
  const users = await Promise.all([1, 2, 3].map(makeIssuer));
  const [inline, original, edited] = users.map(({ config }) => JSON.stringify(config![0]!.jwks));
  const { issuer, audience } = users[0]!.config![0]!;
  const tokens = await Promise.all(users.map(({ token }) => token('alice', 'rpc://eth_*')));
  const accepted = async () => (await Promise.all(tokens.map((token) => rig.call(token)))).map((is) => is === 'ok');
  const slowly = { ...SOON, interval: 250 };
  await rig.declare({ issuer, audience, jwks: inline });
  await expect.poll(accepted, slowly).toEqual([true, false, false]);
  await rig.applyConfigMap('users-jwks', { 'jwks.json': original! });
  await rig.declare({ issuer, audience, jwksConfigMapRef: { name: 'users-jwks' } });
  await expect.poll(accepted, slowly).toEqual([false, true, false]);
  await rig.applyConfigMap('users-jwks', { 'jwks.json': edited! });
  await expect.poll(accepted, slowly).toEqual([false, false, true]);
  expect(await keysCondition()).toBeUndefined();
  expect(await rig.neverRestarted()).toBe(true);
}, 120_000);

test('a signer with placement Deployment gets the keys in its own Secret', async () => {
  const spec = { placement: 'Deployment', database: { provision: {} }, issuers: [byUri()] };
  await rig.client.create(HSMSIGNERS, testMember(rig.consortium, 'HsmSigner', 'pen', spec));
  const stored = async () => atob((await rig.existing(SECRETS, 'pen-issuers')).data!['issuers.json']!);
  await expect.poll(stored, SOON).toContain(second.x);
});

test("a node refuses the disabled users of its signer's Deployment, and all users until that signer has reported them", async () => {
  const token = await newToken();
  const user = userHash({ issuer: discovered.issuer, subject: decodeJwt(token).sub! });
  const read = () => rig.call(token, 'eth_newBlockFilter');
  await rig.addSignerPod('pen');
  await expect.poll(() => rig.call(token), { ...SOON, interval: 250 }).toBe('ok');
  expect(await read()).toBe('database_unavailable');
  rig.removedUsers = { disabled: [user], deleted: [] };
  await expect.poll(read, SOON).toBe('user_disabled');
  rig.removedUsers = { disabled: [], deleted: [] };
  await expect.poll(read, SOON).toBe('ok');
}, 120_000);
