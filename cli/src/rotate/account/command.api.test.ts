/** Tests the command against a real API server and gateway. The test writes the status in place of the operator. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import { KubeClient } from '@quorum-operator/common/kube/client.ts';
import {
  ACCOUNTS_FILE,
  accountsDocument,
  policiesDocument,
  policiesHash,
} from '@quorum-operator/common/policies/document.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { prepareCluster } from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { createLogger } from '@quorum-operator/signer-sidecar/base/log.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { MemoryHsm } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import {
  makeIssuer,
  OPERATOR_URI,
  post,
  rpc,
  TestChain,
  TestPki,
  testConfig,
  testSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { deployToken, PAYEE, quorum } from '../../../test/payments/treasury.ts';
import { rotate } from '../command.ts';

const namespace = `rotate-${Date.now().toString(36)}`;
const name = 'alpha-signer';
const folder = mkdtempSync(join(tmpdir(), 'quorum-rotate-'));
const hsm = new MemoryHsm(3);
const successor = new MemoryHsm(4);
const second = { ...successor.account, name: 'second', keyId: '02', succeeds: 'default' };
let erc20: string;
let client: KubeClient;
let pki: TestPki;
let chain: TestChain;
let gateway: RunningGateway;
let issuer: Awaited<ReturnType<typeof makeIssuer>>;

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, namespace);
  [pki, chain, issuer] = await Promise.all([TestPki.create(), TestChain.start('istanbul'), makeIssuer()]);
  const log = createLogger('silent', 'door');
  const store = new EmbeddedStore('memory://', log);
  const config = testConfig(pki, {
    issuers: issuer.config,
    upstream: { http: chain.url, ws: chain.url.replace('http', 'ws') },
    limits: { requestsPerSecond: 10_000, burst: 10_000 },
    signer: testSigner(hsm.account, { accounts: [hsm.account, second], policiesFile: join(folder, 'policies.json') }),
  });
  const bothKeys = {
    keys: () => [...hsm.keys(), { ...successor.keys()[0]!, id: second.keyId }],
    ready: () => true,
    lastError: () => undefined,
    sign: (id: string, digest: Uint8Array) => (id === second.keyId ? successor : hsm).sign(id, digest),
    stop: () => hsm.stop(),
  };
  gateway = await startGateway(config, log, { hsm: bothKeys, store });
  erc20 = await deployToken(chain, hsm.account.address);
  writeFileSync(join(folder, 'password'), 'unused: this signer has no users');
  await store.whenReady();
  writeFileSync(join(folder, 'jwt'), await issuer.token('admin', 'rpc://eth_* signer:admin'));
});

afterAll(async () => {
  await gateway?.stop();
  await chain?.stop();
  await client?.close();
  pki?.remove();
  rmSync(folder, { recursive: true, force: true });
});

async function run(...more: string[]): Promise<{ code: number; text: string }> {
  let text = '';
  const write = vi.spyOn(process.stdout, 'write').mockImplementation((part) => {
    text += part;
    return true;
  });
  const where = ['--signer', name, '-n', namespace, '--kubeconfig', apiServer().kubeconfig];
  try {
    return { code: await rotate(['account', 'default', '--to', 'second', ...where, ...more]), text };
  } finally {
    write.mockRestore();
  }
}

const gatewayArgs = () => [
  ...['--url', `https://127.0.0.1:${gateway.ports.door}`, '--tls-server-name', 'localhost'],
  ...['--ca-file', pki.file('organization-ca.crt'), '--token-file', join(folder, 'jwt')],
];

const pay = (...args: string[]) =>
  quorum('pay', ...args, '--units=base', '--password-file', join(folder, 'password'), ...gatewayArgs());

const get = async () => (await client.get(HSMSIGNERS, { namespace, name }))!;

/** Simulates a reconcile: reports an account for each key, and the policies that the gateways have loaded. */
async function simulateReconcile(verified = true): Promise<void> {
  const { spec, metadata } = await get();
  const accounts = spec.keys.map((key) => ({
    name: key.name,
    address: (key.name === 'second' ? second : hsm.account).address,
    publicKey: `0x04${'ab'.repeat(64)}`,
    keyId: key.name,
    verified,
    ...(key.retired ? { retired: true } : {}),
  }));
  const at = new Date().toISOString();
  const ready = { type: 'Ready', status: 'True', reason: 'Usable', message: '', lastTransitionTime: at };
  const hash = policiesHash(spec.policies);
  writeFileSync(join(folder, ACCOUNTS_FILE), accountsDocument(spec.keys));
  writeFileSync(join(folder, 'policies.json'), policiesDocument(spec.policies));
  const request = { method: 'GET', path: '/status', client: await pki.issue(pki.operator, OPERATOR_URI) };
  await until(async () => (await post(gateway.ports.ops, pki, '', request)).body.signer.policies.hash === hash);
  const policies = { hash, count: spec.policies.length, doors: [{ node: 'alpha-member', hash }] };
  const status = { observedGeneration: metadata.generation, conditions: [ready], accounts, policies };
  await client.patch(HSMSIGNERS, { namespace, name }, { status }, { subresource: 'status' });
}

test('rotates an account step by step, under token rules with limits', async () => {
  const approval = { above: '50', roles: ['approver'] };
  const tokens = [{ address: erc20, recipients: [PAYEE], maxPerDay: '100', approval }];
  await client.create(
    HSMSIGNERS,
    partial<HsmSigner>({
      apiVersion: 'quorum-operator.io/v1alpha1',
      kind: 'HsmSigner',
      metadata: { name, namespace },
      spec: {
        consortiumRef: { name: 'demo' },
        organization: 'alpha',
        environment: 'Development',
        issuers: [{ issuer: 'https://login.alpha.example', jwksConfigMapRef: { name: 'jwks', key: 'jwks.json' } }],
        database: { embedded: {} },
        keys: [{ name: 'default' }],
        policies: [{ name: 'payments', accounts: ['default'], everyone: true, tokens }],
      },
    }),
  );
  await simulateReconcile();

  const first = await run('--check');
  expect(first.code).toBe(1);
  expect(first.text).toContain('"name": "second"');
  expect((await get()).spec.keys).toEqual([{ name: 'default' }]);

  // The operator updates the status between the command's read and its patch.
  const patch = KubeClient.prototype.patch;
  const late = vi.spyOn(KubeClient.prototype, 'patch').mockImplementationOnce(async function (
    this: KubeClient,
    ...args
  ) {
    await simulateReconcile();
    return patch.apply(this, args) as never;
  });
  expect((await run('--apply')).text).toContain('applied.');
  expect(late).toHaveBeenCalledTimes(3);
  late.mockRestore();
  expect((await get()).spec.keys).toEqual([{ name: 'default' }, { name: 'second', succeeds: 'default' }]);
  expect((await get()).spec.policies[0]?.accounts).toEqual(['default', 'second']);
  const early = (await run('--apply')).text;
  expect(early).toContain('not observed');
  expect(early).toMatch(/^Nothing .*again/m);
  await simulateReconcile(false);
  expect((await run('--apply', '--moved')).text).toMatch(/now .*signed with the new key/);
  await simulateReconcile();

  // A remaining balance overrides --moved.
  await chain.rpc('anvil_setBalance', [hsm.account.address, '0x64']);
  const owning = await run('--apply', '--moved', ...gatewayArgs());
  expect(owning.text).toContain(' 100 wei');
  expect((await get()).spec.keys[0]).toEqual({ name: 'default' });
  expect(owning.text).toContain(`of token ${erc20}`);

  expect(await pay('60', PAYEE, '--token', erc20)).toMatchObject({ code: 3 });
  await quorum('freeze', 'default', ...gatewayArgs());
  expect((await run(...gatewayArgs())).text).toMatch(/unfreeze second.*approval: 1\./s);
  await quorum('unfreeze', 'second', '--password-file', join(folder, 'password'), ...gatewayArgs());

  await run('--apply', '--mover', 'admin', ...gatewayArgs());
  await simulateReconcile();
  expect(await pay('101', PAYEE, '--token', erc20)).toMatchObject({ code: 1 });
  const commands = [...(await run('--mover', 'admin', ...gatewayArgs())).text.matchAll(/kubectl quorum pay (.*)/g)];
  expect(commands).toHaveLength(2);
  for (const [, args] of commands) expect(await pay(...args!.split(' '), '--wait', '30')).toMatchObject({ code: 0 });
  // The gateway records the transfers as mined in the background.
  await expect
    .poll(async () => (await run('--moved', ...gatewayArgs())).text, { timeout: 30_000, interval: 500 })
    .toMatch(/now .*Retire/);
  expect((await run('--moved', '--erc20', PAYEE, ...gatewayArgs())).text).toMatch(/now .*assets.*\n.*not read.*0x4444/);
  await run('--apply', '--moved', ...gatewayArgs());
  const { spec } = await get();
  expect(spec.keys).toEqual([
    { name: 'default', retired: true },
    { name: 'second', succeeds: 'default' },
  ]);
  expect(spec.policies).toMatchObject([{ name: 'payments', accounts: ['default', 'second'] }]);
  expect((await run('--check')).code).toBe(1);
  await simulateReconcile();
  const over = await run('--check');
  expect(over).toMatchObject({ code: 0 });
  expect(over.text).toMatch(/rotation .*complete/);
  expect(over.text).toContain(hsm.account.address);
  expect(await pay('50', PAYEE, '--token', erc20, '--account', 'default', '--wait', '30')).toMatchObject({ code: 0 });
});

test('does not accept --moved while transactions are pending', async () => {
  const keys = [{ name: 'default' }, { name: 'second', succeeds: 'default' }];
  await client.patch(HSMSIGNERS, { namespace, name }, { spec: { keys, policies: [] } });
  await simulateReconcile();
  await chain.rpc('evm_setAutomine', [false]);
  await chain.rpc('evm_setIntervalMining', [0]);
  const fields = { from: hsm.account.address, to: `0x${'33'.repeat(20)}` };
  const token = await issuer.token('alice', 'rpc://eth_*');
  const sent = await post(gateway.ports.door, pki, rpc('eth_sendTransaction', [fields]), { token });
  expect(sent.body.result).toMatch(/^0x/);
  expect((await run('--moved', ...gatewayArgs())).text).toMatch(/[1-9]\d* pending transaction/);
});

test('refuses --apply for an HsmSigner managed by GitOps', async () => {
  const labels = { 'kustomize.toolkit.fluxcd.io/name': 'network' };
  await client.patch(HSMSIGNERS, { namespace, name }, { metadata: { labels } });
  const before = (await get()).metadata.resourceVersion;
  await expect(run('--apply', '--moved')).rejects.toThrow(/\(kustomize.*: network\).*--apply/);
  expect((await get()).metadata.resourceVersion).toBe(before);
  expect((await run('--moved')).text).toContain('repository');
});
