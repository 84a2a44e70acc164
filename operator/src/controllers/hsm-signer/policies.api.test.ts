import type { PolicyToken } from '@quorum-operator/common/api/policy-tokens.ts';
import { CONSORTIUMS, HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import { GROUP, labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CONFIGMAPS, PODS, SERVICES } from '@quorum-operator/common/kube/resources.ts';
import type { Condition } from '@quorum-operator/common/kube/types.ts';
import { CONFIRM_POLICY_DEFAULT } from '@quorum-operator/common/policies/access.ts';
import { parsePolicies, policiesHash } from '@quorum-operator/common/policies/document.ts';
import { ApiClient } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { shortenRequeues } from '../../../test/kube/requeues.ts';
import {
  prepareCluster,
  startControllers,
  type TestOperator,
  testConsortium,
} from '../../../test/workload/operator-testing.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import type { GatewayTarget } from '../../domain/gateway-client/client.ts';
import { GatewayError } from '../../domain/gateway-client/errors.ts';
import { hsmSignerController } from './controller.ts';

/** Follows policies from the spec to the ConfigMap, and from fake gateways (keyed by TLS name) to the status. */

const consortium = `pol${Date.now().toString(36)}`;
const namespace = `${consortium}-alpha`;
const gateways = new Map<string, { hash?: string; error?: string }>();
/** Further fields of a gateway's report. */
const reports = new Map<string, object>();
let api: ApiClient;
let client: KubeClient;
let operator: TestOperator;

shortenRequeues();

function startOperator(): Promise<TestOperator> {
  const status = async ({ servername }: GatewayTarget) => {
    const policies = gateways.get(servername.split('.')[0]!);
    if (policies === undefined) throw new GatewayError('unreachable', `${servername} cannot be reached`);
    return { signer: { policies: { count: 0, ...policies }, ...reports.get(servername.split('.')[0]!) } };
  };
  const environment = {
    OPERATOR_NAMESPACE: 'operator',
    SIDECAR_IMAGE: 'sidecar:1',
    DEFAULT_SOFTHSM_IMAGE: 'softhsm:1',
    DEFAULT_POSTGRES_IMAGE: 'postgres:1',
  };
  const fakeGateways = { status } as unknown as ControllerDeps['gateways'];
  return startControllers(apiServer().kubeconfig, environment, (deps) => [hsmSignerController(deps)], fakeGateways);
}

beforeAll(async () => {
  api = new ApiClient(apiServer().kubeconfig);
  client = await prepareCluster(apiServer().kubeconfig, `${consortium}-operator`);
  const own = { [labels.managedBy]: MANAGED_BY, [labels.consortium]: consortium, [labels.organization]: 'alpha' };
  await api.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels: own } });
  // Pod admission requires the default ServiceAccount, and no controller creates it here.
  await api.apply({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace } });
  await client.create(CONFIGMAPS, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'organization-ca', namespace, labels: own },
    data: { 'ca.crt': 'for doors that are played' },
  });
  await client.create(CONSORTIUMS, testConsortium(consortium, ['alpha']));
  await client.create<UntypedObject>(HSMSIGNERS, {
    apiVersion: `${GROUP}/v1alpha1`,
    kind: 'HsmSigner',
    metadata: { name: 'alpha-signer', namespace },
    spec: { consortiumRef: { name: consortium }, organization: 'alpha', environment: 'Development' },
  });
  operator = await startOperator();
}, 60_000);
afterAll(async () => {
  await operator?.stop();
  api.close();
  await client.close();
});

async function pod(node: string): Promise<void> {
  const path = `/api/v1/namespaces/${namespace}/pods`;
  const metadata = {
    name: `${node}-0`,
    namespace,
    labels: {
      [labels.managedBy]: MANAGED_BY,
      [labels.signer]: 'alpha-signer',
      [labels.component]: 'node',
      [labels.instance]: node,
    },
  };
  const spec = { containers: [{ name: 'geth', image: 'none' }] };
  const created = await api.request('POST', path, { body: { apiVersion: 'v1', kind: 'Pod', metadata, spec } });
  expect(created.status, created.text).toBe(201);
  const key = { namespace, name: `${node}-0` };
  await client.patch(PODS, key, { status: { podIP: '192.0.2.1', phase: 'Running' } }, { subresource: 'status' });
}

const signer = async () => (await client.get(HSMSIGNERS, { namespace, name: 'alpha-signer' }))!;
const declare = (policies: object[]) =>
  client.patch(HSMSIGNERS, { namespace, name: 'alpha-signer' }, { spec: { policies } });
const delivered = async () =>
  (await client.get(CONFIGMAPS, { namespace, name: 'alpha-signer-policies' }))?.data?.['policies.json'] as string;
/** A change of this annotation makes the kubelet refresh the pod's mounts. */
const refreshedFor = async (node: string) =>
  (await client.get(PODS, { namespace, name: `${node}-0` }))!.metadata.annotations?.['quorum-operator.io/policies'];
const eventually = (check: () => Promise<void>) => vi.waitFor(check, { timeout: 30_000, interval: 100 });

async function condition(): Promise<Condition | undefined> {
  const conditions = (await signer()).status?.conditions;
  return conditions?.find(({ type }) => type === 'PoliciesLoaded');
}

test('a signer without policies delivers an explicit empty list to its gateways', async () => {
  await eventually(async () => expect(parsePolicies(await delivered()).policies).toEqual([]));
  await eventually(async () =>
    expect(await condition()).toMatchObject({ status: 'Unknown', reason: 'PoliciesPending' }),
  );
});

test('a policy change is delivered, and the status shows which gateways enforce it', async () => {
  await Promise.all([pod('alpha-one'), pod('alpha-two')]);
  const before = policiesHash([]);
  gateways.set('alpha-one', { hash: before });
  gateways.set('alpha-two', { hash: before });
  await eventually(async () => expect((await condition())?.status).toBe('True'));

  const refreshed = await refreshedFor('alpha-one');
  await declare([{ name: 'payments', everyone: true, maxValuePerDay: '1000' }]);
  await eventually(async () => expect(parsePolicies(await delivered()).policies).toHaveLength(1));
  for (const node of ['alpha-one', 'alpha-two']) await expect.poll(() => refreshedFor(node)).not.toBe(refreshed);
  const hash = policiesHash((await signer()).spec.policies);
  gateways.set('alpha-one', { hash });
  await eventually(async () => {
    expect(await condition()).toMatchObject({
      status: 'False',
      reason: 'PoliciesPending',
      message: expect.stringMatching(/spec\.policies: alpha-two \(.*loaded/),
    });
    expect((await signer()).status?.policies).toEqual({
      hash,
      count: 1,
      doors: [
        { node: 'alpha-one', hash },
        { node: 'alpha-two', hash: before, message: expect.stringContaining('loaded') },
      ],
    });
  });
  gateways.delete('alpha-two');
  await eventually(async () => expect((await condition())?.message).toContain('alpha-two.'));
  gateways.set('alpha-two', { hash });
  await eventually(async () => expect(await condition()).toMatchObject({ status: 'True', reason: 'PoliciesLoaded' }));
});

test('invalid policies are not delivered, and the previous ones stay in place', async () => {
  const former = await delivered();
  await declare([{ name: 'payments', everyone: true, timeZone: 'Mars/Base' }]);
  await eventually(async () => expect(await condition()).toMatchObject({ status: 'False', reason: 'PoliciesInvalid' }));
  expect(await delivered()).toBe(former);
  await declare([{ name: 'payments', everyone: true }]);
  await eventually(async () => expect(await delivered()).not.toBe(former));
});

test('delivers token rules with their defaults, and reports a bypass until it is gone', async () => {
  const tokens = [{ address: `0x${'c0'.repeat(20)}`, maxPerDay: '5000000', approval: { roles: ['approver'] } }];
  const payments = { name: 'payments', roles: ['payer'], tokens };
  const bypass = async () => (await signer()).status?.conditions?.find(({ type }) => type === 'PoliciesEffective');
  await declare([{ ...payments, contractCreation: true }]);
  await eventually(async () =>
    expect(await bypass()).toMatchObject({ status: 'False', reason: 'PolicyBypassPossible' }),
  );
  const [{ approval }] = parsePolicies(await delivered()).policies[0]!.tokens as [PolicyToken];
  expect(approval).toEqual({ above: '0', count: 1, roles: ['approver'], expiresAfterMinutes: 1_440 });
  await declare([payments]);
  await eventually(async () => expect(await bypass()).toBeUndefined());
  for (const maxPerDay of ['12.5', '1e6', 5]) {
    await expect(declare([{ ...payments, tokens: [{ ...tokens[0], maxPerDay }] }])).rejects.toThrow('maxPerDay');
  }
});

test('warns of private payments until the token rule fixes the parties', async () => {
  const token = { address: `0x${'c0'.repeat(20)}`, refuseRecipients: ['ZeroAddress'], mint: {} };
  const payments = { name: 'payments', roles: ['payer'], privateTransactions: true };
  const reasonOf = async (wanted: string) =>
    (await signer()).status?.conditions?.find(({ type }) => type === wanted)?.reason;
  await declare([{ ...payments, tokens: [token] }]);
  await eventually(async () => expect(await reasonOf('PoliciesEffective')).toBe('PolicyBypassPossible'));
  expect(await reasonOf('Ready')).not.toBe('PolicyBypassPossible');
  const tokens = [{ ...token, privateFor: [] }];
  await declare([{ ...payments, tokens }]);
  await eventually(async () => {
    expect(await reasonOf('PoliciesEffective')).toBeUndefined();
    expect(parsePolicies(await delivered()).policies[0]!.tokens).toEqual(tokens);
  });
});

test("delivers the Consortium's minimum gas price beside the policies", async () => {
  const genesis = JSON.stringify({ config: { chainId: 83_210, enableGasPriceBlock: 0 } });
  await client.create(CONFIGMAPS, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `${consortium}-genesis`, namespace, labels: { [labels.managedBy]: MANAGED_BY } },
    data: { 'genesis.json': genesis, configHash: 'hash' },
  });
  await pod('priced');
  await eventually(async () => expect(JSON.stringify((await signer()).status?.policies)).toContain('priced'));
  const before = await refreshedFor('priced');
  const minGasPrice = '2000000000';
  await client.patch(CONSORTIUMS, { name: consortium }, { spec: { geth: { minGasPrice } } });
  await eventually(async () => {
    expect((await client.get(CONFIGMAPS, { namespace, name: 'alpha-signer-policies' }))?.data?.['min-gas-price']).toBe(
      minGasPrice,
    );
    expect(await refreshedFor('priced')).not.toBe(before);
  });
});

test("the signer's Service leaves out an outdated pod until it is replaced, and the ops Service keeps it", async () => {
  const selected = async (name: string) => {
    const { selector } = (await client.get(SERVICES, { namespace, name }))!.spec;
    const labelSelector = Object.entries(selector!)
      .map((pair) => pair.join('='))
      .join();
    return (await client.list(PODS, { namespace, labelSelector })).items
      .map(({ metadata }) => metadata.name)
      .filter((pod) => both.includes(pod));
  };
  const both = ['alpha-one-0', 'alpha-two-0'];
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  for (const name of both) await client.patch(PODS, { namespace, name }, { status }, { subresource: 'status' });
  const database = { kind: 'postgres', host: 'db', port: 5432, name: 'signer' };
  const serving = { accounts: [], database, identity: { state: 'serving', id: 'one' } };
  const current = { ...serving, fence: { version: 45, minWriter: 45 } };
  for (const node of ['alpha-one', 'alpha-two']) gateways.set(node, {});
  reports.set('alpha-one', serving).set('alpha-two', current);
  await eventually(async () => {
    expect((await signer()).status?.database).toMatchObject({ minWriter: 45, outdatedPods: ['alpha-one-0'] });
    expect(await selected('alpha-signer')).toEqual(['alpha-two-0']);
  });
  expect(await selected('alpha-signer-ops')).toEqual(both);

  reports.set('alpha-one', current);
  await eventually(async () => {
    expect((await signer()).status?.database).not.toHaveProperty('outdatedPods');
    expect(await selected('alpha-signer')).toEqual(both);
  });
});

describe('policyDefault: Allow', () => {
  const spec = {
    ...{ consortiumRef: { name: consortium }, organization: 'alpha', environment: 'Development' },
    keys: [{ name: 'default' }, { name: 'reserve' }],
    policies: [{ name: 'payments', accounts: ['default'], roles: ['payer'] }],
  };
  const allowing = { ...spec, policyDefault: 'Allow' };
  const resource = (name: string, of: object, lastApplied?: object) => ({
    apiVersion: `${GROUP}/v1alpha1`,
    kind: 'HsmSigner',
    metadata: {
      name,
      namespace,
      annotations: lastApplied && {
        'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ spec: lastApplied }),
      },
    },
    spec: of,
  });
  const expectAccess = (name: string, access: 'open' | 'closed', policyDefaultIgnored = false) =>
    eventually(async () => {
      const { status } = (await client.get(HSMSIGNERS, { namespace, name }))!;
      const { data } = (await client.get(CONFIGMAPS, { namespace, name: `${name}-policies` }))!;
      const { policies, settings } = parsePolicies(data!['policies.json']!);
      const isOpen = access === 'open';
      expect(settings).toEqual(isOpen ? { policyDefault: 'Allow' } : {});
      expect(status).toMatchObject({ policyDefaultIgnored, policies: { hash: policiesHash(policies, settings) } });
      expect(status!.policies!.closedAccounts).toEqual(isOpen ? undefined : ['reserve']);
    });

  beforeAll(async () => {
    await operator.stop();
    const ready = {
      type: 'Ready',
      status: 'True',
      reason: 'Usable',
      message: '',
      lastTransitionTime: '2026-01-01T00:00:00Z',
    };
    // A create stores the same object, with the same managedFields, whether the user or the CRD has filled in the field.
    await api.create(resource('created', allowing));
    await api.create(resource('defaulted', allowing, spec));
    await api.create(resource('client-side', allowing, allowing));
    await api.apply(resource('server-side', allowing));
    for (const name of ['created', 'defaulted', 'client-side', 'server-side'])
      await client.patch(
        HSMSIGNERS,
        { namespace, name },
        { status: { conditions: [ready] } },
        { subresource: 'status' },
      );
    operator = await startOperator();
  });

  test.each(['created', 'defaulted'])(
    'is ignored in an upgraded signer without evidence of a choice: %s',
    async (name) => {
      await expectAccess(name, 'closed', true);
      const { status } = (await client.get(HSMSIGNERS, { namespace, name }))!;
      const { message } = status!.conditions!.find(({ type }) => type === 'PoliciesLoaded')!;
      expect(message).toMatch(new RegExp(`: reserve\\..*${CONFIRM_POLICY_DEFAULT}=Allow`));
    },
  );

  test.each(['client-side', 'server-side'])('counts in an upgraded signer that was applied with it: %s', (name) =>
    expectAccess(name, 'open'),
  );

  test('stays ignored after another edit, and counts with the annotation', async () => {
    const key = { namespace, name: 'created' };
    await client.patch(HSMSIGNERS, key, { spec: { statements: { tokens: [`0x${'ab'.repeat(20)}`] } } });
    await eventually(async () =>
      expect((await client.get(HSMSIGNERS, key))!.status?.conditions).toContainEqual(
        expect.objectContaining({ type: 'PoliciesLoaded', observedGeneration: 2 }),
      ),
    );
    await expectAccess('created', 'closed', true);
    await client.patch(HSMSIGNERS, key, { metadata: { annotations: { [CONFIRM_POLICY_DEFAULT]: 'Allow' } } });
    await expectAccess('created', 'open');
  });

  test('counts in a new signer, and when it is added to one that lacks it', async () => {
    await api.create(resource('new', allowing));
    await api.create(resource('edited', spec));
    await expectAccess('new', 'open');
    await expectAccess('edited', 'closed');
    await client.patch(HSMSIGNERS, { namespace, name: 'edited' }, { spec: { policyDefault: 'Allow' } });
    await expectAccess('edited', 'open');
  });
});
