/** Runs examples/unattended-backend with tokens from a real API server. The test writes the pod's files. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { issuer as issuerSchema } from '@quorum-operator/common/api/issuer.ts';
import { policy } from '@quorum-operator/common/api/policies.ts';
import { tokenRulesOf } from '@quorum-operator/common/api/token-rules.ts';
import { policiesDocument } from '@quorum-operator/common/policies/document.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { clusterCommands } from '@quorum-operator/common/test/programs/cluster-commands.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { createLogger } from '@quorum-operator/signer-sidecar/base/log.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import {
  AUDIENCE,
  bootstrapAndOpenSession,
  makeIssuer,
  post,
  rpc,
  TestChain,
  TestPki,
  type TokenMaker,
  testConfig,
  tokenSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { makeTestToken, type TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { parse } from 'yaml';

const EXAMPLE = join(import.meta.dirname, '../../../examples/unattended-backend');
const NAMESPACE = 'quorum-clients';
const SUBJECT = `system:serviceaccount:${NAMESPACE}:payments`;
const PASSWORD = 'the first password of payments';
const [{ value: issuerFields }, { value: policyFields }] = parse(
  readFileSync(join(EXAMPLE, 'signer-patch.yaml'), 'utf8'),
);

const mount = mkdtempSync(join(tmpdir(), 'quorum-backend-'));
const lines: { event: string; reason?: string; hash?: string }[] = [];
let daysAhead = 0;
let pki: TestPki;
let chain: TestChain;
let hsm: TestToken;
let gateway: RunningGateway;
let humanToken: TokenMaker;
let backend: ChildProcess | undefined;
let userId: string;

const kubectl = async (...args: string[]) => (await clusterCommands(apiServer(), () => {}).kubectl(args)).stdout.trim();
const serviceToken = (duration: string, name = 'payments', audience = [`--audience=${AUDIENCE}`]) =>
  kubectl('create', 'token', name, '-n', NAMESPACE, `--duration=${duration}`, ...audience);

/** Replaces a file atomically, as the kubelet does. */
function project(name: string, text: string): void {
  writeFileSync(join(mount, 'next'), text);
  renameSync(join(mount, 'next'), join(mount, name));
}

async function rest(token: string, path: string, body: object | '', headers = {}) {
  const reply = await post(gateway.ports.door, pki, body, { path, token, headers });
  expect(reply.status, reply.text).toBeLessThan(300);
  return reply.body;
}

const adminToken = () => humanToken('adele', 'signer:admin rpc://eth_accounts');
const asAdministrator = async (path: string, body: object | '') =>
  rest(await adminToken(), path, body, { 'quorum-password': encodeURIComponent('correct horse battery staple') });

/** Runs `change`, then waits for the backend to log a line with this event or reason. */
async function after(change: () => unknown, expected: string): Promise<void> {
  const from = lines.length;
  await change();
  await expect
    .poll(() => lines.slice(from).map(({ event, reason }) => reason ?? event), { timeout: 90_000 })
    .toContain(expected);
}

beforeAll(async () => {
  const realNow = Date.now;
  vi.spyOn(Date, 'now').mockImplementation(() => realNow() + daysAhead * 86_400_000);
  await kubectl('create', 'namespace', NAMESPACE).catch(() => kubectl('get', 'namespace', NAMESPACE));
  await kubectl('apply', '-f', join(EXAMPLE, 'backend.yaml'));
  const humans = await makeIssuer();
  humanToken = humans.token;
  [pki, chain, hsm] = await Promise.all([TestPki.create(), TestChain.start('istanbul'), makeTestToken()]);
  const spec = issuerSchema.parse(issuerFields);
  const jwks = JSON.parse(await kubectl('get', '--raw', '/openid/v1/jwks'));
  writeFileSync(pki.file('policies.json'), policiesDocument([policy.parse(policyFields)]));
  const config = testConfig(pki, {
    issuers: [...humans.config!, { issuer: spec.issuer, audience: AUDIENCE, jwks, ...tokenRulesOf(spec) }],
    upstream: { http: chain.url },
    signer: tokenSigner(hsm, { policiesFile: pki.file('policies.json') }),
  });
  gateway = await startGateway(config, createLogger('silent', 'door'), { ledger: false });
  await bootstrapAndOpenSession(
    gateway.ports.door,
    pki,
    await adminToken(),
    readFileSync(hsm.options.pinFile, 'utf8').trim(),
  );
  const { code, user } = await asAdministrator('/v1/users', { issuer: spec.issuer, subject: SUBJECT });
  userId = user.id;
  await rest(await serviceToken('10m'), '/v1/enrolments', { code, password: PASSWORD });
}, 180_000);

afterAll(async () => {
  backend?.kill();
  await gateway?.stop();
  await chain?.stop();
  vi.restoreAllMocks();
  pki?.remove();
  for (const folder of [mount, hsm?.directory]) if (folder) rmSync(folder, { recursive: true, force: true });
  await kubectl('delete', '-f', join(EXAMPLE, 'backend.yaml'), '--ignore-not-found');
});

test("refuses to sign with only the token, another ServiceAccount's token or a token for the API server", async () => {
  const send = rpc('eth_sendTransaction', [{ from: hsm.record.keys[0]!.address, to: policyFields.receivers[0] }]);
  const reason = async (token: string, headers = {}) =>
    (await post(gateway.ports.door, pki, send, { token, headers })).body.error.data.reason;
  const password = { 'quorum-password': encodeURIComponent(PASSWORD) };
  await kubectl('create', 'serviceaccount', 'neighbour', '-n', NAMESPACE);
  expect(await reason(await serviceToken('10m'))).toBe('session_required');
  expect(await reason(await serviceToken('10m', 'neighbour'), password)).toBe('missing_scope');
  expect(await reason(await serviceToken('10m', 'payments', []), password)).toBe('invalid_token');
});

test('the backend keeps signing across token and session expiry and PIN and password changes, until it is disabled', async () => {
  project('token', await serviceToken('10m'));
  project('password', `${PASSWORD}\n`);
  project('ca.crt', pki.organization.certificatePem);
  const env = {
    GATEWAY_URL: `https://127.0.0.1:${gateway.ports.door}`,
    RECEIVER: policyFields.receivers[0],
    CREDENTIALS: mount,
    INTERVAL_SECONDS: '0.2',
  };
  backend = spawn(process.execPath, [join(EXAMPLE, 'backend.ts')], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  createInterface({ input: backend.stdout! }).on('line', (line) => lines.push(JSON.parse(line)));
  await after(() => {}, 'sent');

  // The API server's clock is not shifted, so the token for day 90 needs a long lifetime.
  const later = await serviceToken(`${91 * 24}h`);
  await after(() => (daysAhead = 90), 'invalid_token');
  await after(() => project('token', later), 'sent');

  await asAdministrator('/v1/pin', {});
  await after(() => {}, 'sent');

  const newPassword = 'the second password of payments';
  await after(() => rest(later, '/v1/password', { password: PASSWORD, newPassword }), 'wrong_password');
  await after(() => project('password', newPassword), 'sent');
  expect(lines.filter(({ event }) => event === 'session')).toHaveLength(3);

  await after(() => asAdministrator(`/v1/users/${userId}/disable`, ''), 'wrong_password');
  const hashes = lines.flatMap(({ hash }) => hash ?? []);
  await until(async () => (await chain.rpc('eth_getTransactionReceipt', [hashes.at(-1)])) !== null);
  expect(Number(await chain.rpc('eth_getTransactionCount', [hsm.record.keys[0]!.address, 'pending']))).toBe(
    hashes.length,
  );
  expect(lines.filter(({ event }) => event === 'refused')).toEqual([]);
}, 300_000);
