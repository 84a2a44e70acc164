import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { policy } from '@quorum-operator/common/api/policies.ts';
import {
  ACCOUNTS_FILE,
  accountsDocument,
  POLICIES_FILE,
  policiesDocument,
  policiesHash,
} from '@quorum-operator/common/policies/document.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { z } from 'zod';
import { MemoryHsm } from '../../../test/accounts/memory-hsm-fixture.ts';
import {
  ISSUER,
  makeIssuer,
  OPERATOR_URI,
  post,
  rpc,
  TestPki,
  testConfig,
  testSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { GROUPS_OMITTED } from '../../base/errors.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';

const STAFF = 'https://staff.alpha.example';
const log = pino({ level: 'silent' });
const mount = mkdtempSync(join(tmpdir(), 'quorum-policies-'));
const hsm = new MemoryHsm(5);
let version = 0;
let pki: TestPki;
let issuer: Awaited<ReturnType<typeof makeIssuer>>;
let gateway: RunningGateway;

/** Updates the mount as kubelet does, by swapping the `..data` symlink. */
function put(text: string, accounts: string | null = accountsDocument([hsm.account])): void {
  version += 1;
  mkdirSync(join(mount, `..${version}`));
  writeFileSync(join(mount, `..${version}`, POLICIES_FILE), text);
  if (accounts !== null) writeFileSync(join(mount, `..${version}`, ACCOUNTS_FILE), accounts);
  symlinkSync(`..${version}`, join(mount, '..data_tmp'));
  renameSync(join(mount, '..data_tmp'), join(mount, '..data'));
  if (version === 1) symlinkSync(join('..data', POLICIES_FILE), join(mount, POLICIES_FILE));
}
const declare = (...list: z.input<typeof policy>[]) => {
  const parsed = list.map((one) => policy.parse(one));
  put(policiesDocument(parsed));
  return policiesHash(parsed);
};

beforeAll(async () => {
  [pki, issuer] = await Promise.all([TestPki.create(), makeIssuer()]);
  const store = new EmbeddedStore('memory://', log);
  const config = testConfig(pki, {
    issuers: [
      ...issuer.config!,
      {
        ...issuer.config![0]!,
        issuer: STAFF,
        claims: { roles: ['groups'] },
        rolePrefix: 'staff:',
        grants: [{ groups: ['group-198', 'group-199'], scopes: ['rpc://personal_sign'] }],
      },
    ],
    signer: testSigner(hsm.account, { policiesFile: join(mount, POLICIES_FILE) }),
  });
  gateway = await startGateway(config, log, { hsm, store });
  await store.whenReady();
});
afterAll(async () => {
  await gateway?.stop();
  pki?.remove();
  rmSync(mount, { recursive: true, force: true });
});

async function sign(roles: unknown[] = []) {
  const token = await issuer.token('alice', 'rpc://personal_sign', { roles });
  return (await post(gateway.ports.door, pki, rpc('personal_sign', ['0x01', hsm.account.address]), { token })).body;
}

async function ops(path: string) {
  const client = await pki.issue(pki.operator, OPERATOR_URI);
  return post(gateway.ports.ops, pki, '', { method: 'GET', path, client });
}

test('signs nothing and is not ready while the policy file is missing', async () => {
  await until(async () => (await sign()).error.data.reason === 'policies_not_loaded', undefined, 60_000);
  const { signer } = (await ops('/status')).body;
  expect(signer).toMatchObject({ ready: false, policies: { count: 0, error: expect.stringContaining('ENOENT') } });
});

test('applies a changed mount without a restart and matches roles from the JWT', async () => {
  declare();
  await until(async () => (await sign()).result !== undefined);
  const hash = declare({ name: 'letters', roles: ['clerk'], methods: ['personal_sign'] });
  await until(async () => (await sign()).error !== undefined);
  expect((await sign()).error).toMatchObject({ code: -32001, data: { reason: 'policy_refused', rule: 'users' } });
  expect((await sign(['clerk'])).result).toMatch(/^0x/);
  for (const roles of [['clerks'], 'clerk', [{ clerk: true }], [['clerk']]] as never[]) {
    expect((await sign(roles)).error.data.rule).toBe('users');
  }
  await until(async () => (await ops('/status')).body.signer.policies.hash === hash);
  expect((await ops('/metrics')).text).toMatch(/quorum_signer_policy_refusals_total\{rule="users"\} [5-9]/);
});

test('signs nothing while the file is invalid, and reports the error in status and metrics', async () => {
  const hash = (await ops('/status')).body.signer.policies.hash;
  put('{"version":1,"policies":[{"name":"all"}]}');
  await until(async () => (await ops('/status')).body.signer.policies.error !== undefined);
  const { policies, ready } = (await ops('/status')).body.signer;
  expect(ready).toBe(false);
  expect(policies).toMatchObject({ hash, count: 1, error: expect.stringMatching(/users.*roles.*everyone/) });
  const { text } = await ops('/metrics');
  expect(text).toMatch(/^quorum_signer_policies_stale 1$/m);
  expect(text).toMatch(/^quorum_signer_policy_load_failures_total [12]$/m);
  expect((await sign(['clerk'])).error.data).toMatchObject({ reason: 'policies_not_loaded', retryable: true });
  declare();
  await until(async () => (await sign()).result !== undefined);
  expect((await ops('/metrics')).text).toMatch(/^quorum_signer_policies_stale 0$/m);
});

test('signs nothing and names the file while accounts.json is missing', async () => {
  put(policiesDocument([]), null);
  await until(async () => (await sign()).error?.data.reason === 'policies_not_loaded');
  const lastError = expect.stringContaining(`cannot read ${join(mount, ACCOUNTS_FILE)}: ENOENT`);
  await expect.poll(async () => (await ops('/status')).body.signer).toMatchObject({ ready: false, lastError });
});

test.each([
  ['retired', [{ name: hsm.account.name, retired: true }, { name: 'second' }], 'retired_account'],
  ['removed, or not yet delivered', [{ name: 'second' }], 'unknown_account'],
])('refuses an account that is %s and named by no policy, before any restart', async (_, keys, reason) => {
  const letters = (name: string) =>
    policiesDocument([
      policy.parse({ name: 'letters', accounts: [name], roles: ['clerk'], methods: ['personal_sign'] }),
    ]);
  put(letters(hsm.account.name), accountsDocument([{ name: hsm.account.name }]));
  await until(async () => (await sign()).error?.data.rule === 'users' && (await sign(['clerk'])).result !== undefined);
  put(letters('second'), accountsDocument(keys));
  await until(async () => (await sign()).error?.data.rule !== 'users');
  for (const roles of [[], ['clerk']]) expect((await sign(roles)).error?.data.reason).toBe(reason);
});

test("maps an issuer's groups, up to the 200th, to granted scopes and policy roles", async () => {
  declare({ name: 'letters', roles: ['staff:group-199'], methods: ['personal_sign'] });
  const signAs = async (iss: string, claims: object) => {
    const token = await issuer.token('alice', '', { iss, ...claims });
    return (await post(gateway.ports.door, pki, rpc('personal_sign', ['0x01', hsm.account.address]), { token })).body;
  };
  const groups = Array.from({ length: 200 }, (_, index) => `group-${index}`);
  await until(async () => (await signAs(STAFF, { groups: ['group-198'] })).error?.data.rule === 'users');
  expect((await signAs(STAFF, { groups })).result).toMatch(/^0x/);
  expect((await signAs(ISSUER, { groups })).error.data.reason).toBe('missing_scope');
  expect((await signAs(ISSUER, { roles: groups, scope: 'rpc://personal_sign' })).error.data.rule).toBe('users');
  // Entra ID's group overage, as a missing scope and as a refusal by policy.
  for (const scope of ['', 'rpc://personal_sign']) {
    const { error } = await signAs(STAFF, { scope, _claim_names: { groups: 'src1' } });
    expect(error.data.action).toContain(GROUPS_OMITTED);
  }
});
