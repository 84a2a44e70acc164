import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import {
  CONFIGMAPS,
  NAMESPACES,
  NETWORKPOLICIES,
  PERSISTENTVOLUMECLAIMS,
  ROLEBINDINGS,
  SECRETS,
  SERVICEACCOUNTS,
  SERVICES,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import { controllerReference, type KubeObject, keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { untilCached } from '../../test/kube/cached.ts';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../test/workload/operator-testing.ts';
import { childLabels } from '../domain/workload/children/labels.ts';
import { getCondition } from '../runtime/conditions.ts';
import { hsmSignerController } from './hsm-signer/controller.ts';
import { issuersControllers } from './issuers/controller.ts';
import { quorumNodeController } from './quorum-node/controller.ts';
import { tesseraNodeController } from './tessera-node/controller.ts';

const consortium = `names-${Date.now().toString(36)}`;
const namespace = `${consortium}-alpha`;
const TYPES = { QuorumNode: QUORUMNODES, TesseraNode: TESSERANODES, HsmSigner: HSMSIGNERS };
type Kind = keyof typeof TYPES;
let client: KubeClient;
let operator: TestOperator;

const get = (type: ResourceType, name: string) => client.get(type as ResourceType<UntypedObject>, { namespace, name });
const ownerOf = async (type: ResourceType, name: string) =>
  (await get(type, name))?.metadata.ownerReferences?.[0]?.kind;
const stalled = async (kind: Kind, name: string) =>
  getCondition((await get(TYPES[kind], name))?.status?.conditions, 'Stalled');
const conflictWith = (other: string) => ({ reason: 'NameConflict', message: expect.stringContaining(other) });

function create(kind: Kind, name: string) {
  const keys = [{ name: 'main', secretRef: { name: `${name}-key`, generate: true } }];
  const specs = { QuorumNode: { role: 'Member' }, TesseraNode: { keys, database: { embedded: {} } }, HsmSigner: {} };
  return client.create(TYPES[kind] as ResourceType, testMember(consortium, kind, name, specs[kind]));
}

beforeAll(async () => {
  const { kubeconfig } = apiServer();
  client = await prepareCluster(kubeconfig, consortium);
  const controllers = [quorumNodeController, tesseraNodeController, hsmSignerController, issuersControllers];
  operator = await startOperator(kubeconfig, consortium, controllers);
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await until(() => get(CONFIGMAPS, `${consortium}-members`), 'the namespace is prepared', 60_000);
});

afterAll(async () => {
  await operator.stop();
  await client.close();
});

it.each([
  ['HsmSigner', 'QuorumNode', 'a'],
  ['TesseraNode', 'QuorumNode', 'b'],
  ['QuorumNode', 'HsmSigner', 'c'],
  ['QuorumNode', 'TesseraNode', 'd'],
] as const)('a new %s stalls and creates no key if a %s has its name', async (newer, older, name) => {
  await create(older, name);
  await expect.poll(() => ownerOf(SERVICES, name)).toBe(older);
  // Both resources may be created in the same second. Only the cached Service then shows which had the name first.
  await untilCached(operator, SERVICES, { namespace, name });
  const service = await get(SERVICES, name);
  await create(newer, name);
  await expect.poll(() => stalled(newer, name)).toMatchObject(conflictWith(`${older} ${name}`));
  expect(await get(SERVICES, name)).toEqual(service);
  expect(await stalled(older, name)).toBeUndefined();
  const key = { QuorumNode: 'nodekey', TesseraNode: 'key', HsmSigner: 'pin' }[newer];
  expect(await get(SECRETS, `${name}-${key}`)).toBeUndefined();
});

it('returns a Service that a signer owns to its node', async () => {
  await create('QuorumNode', 'e');
  await expect.poll(() => ownerOf(STATEFULSETS, 'e')).toBe('QuorumNode');
  const { spec } = (await get(SERVICES, 'e'))!;
  const ownerReferences = [controllerReference(await create('HsmSigner', 'e'))];
  const labels = { 'app.kubernetes.io/name': 'hsm-signer', 'quorum-operator.io/component': 'signer' };
  await client.patch(
    SERVICES,
    { namespace, name: 'e' },
    { metadata: { labels, ownerReferences }, spec: { selector: labels } },
    { fieldManager: 'quorum-operator' },
  );
  await expect.poll(async () => (await get(SERVICES, 'e'))?.spec.selector).toEqual(spec.selector);
  expect(await ownerOf(SERVICES, 'e')).toBe('QuorumNode');
  await expect.poll(() => stalled('QuorumNode', 'e')).toBeUndefined();
});

it('does not start Tessera on the chain data of a deleted node', async () => {
  const labels = childLabels({
    program: 'goquorum',
    component: 'node',
    instance: 'f',
    consortium,
    organization: 'alpha',
  });
  const metadata = { namespace, name: 'data-f-0', labels };
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  await client.create(PERSISTENTVOLUMECLAIMS, { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec });
  await expect.poll(() => operator.deps.informers.persistentVolumeClaims.get(metadata)).toBeDefined();
  await create('TesseraNode', 'f');
  await expect.poll(() => stalled('TesseraNode', 'f')).toMatchObject(conflictWith('data-f-0'));
  expect(await get(STATEFULSETS, 'f')).toBeUndefined();
});

it.each(['tls', 'issuers'])("reports a user's Secret <node>-%s, and leaves it unchanged", async (suffix) => {
  const metadata = { namespace, name: `${suffix}-${suffix}` };
  const secret = await client.create(SECRETS, { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { a: '1' } });
  await create('QuorumNode', suffix);
  await expect.poll(() => stalled('QuorumNode', suffix)).toMatchObject(conflictWith(metadata.name));
  expect(await get(SECRETS, metadata.name)).toEqual(secret);
});

it.each([
  ['secret', SECRETS, { stringData: { token: '1' } }],
  ['account', SERVICEACCOUNTS, {}],
])("grants no permission to write a token if a user's %s is named <signer>-token", async (name, type, body) => {
  const metadata = { namespace, name: `${name}-token` };
  await client.create(type as ResourceType, { apiVersion: 'v1', kind: type.kind, metadata, ...body });
  await create('HsmSigner', name);
  await expect.poll(() => stalled('HsmSigner', name)).toMatchObject(conflictWith(metadata.name));
  expect(await get(ROLEBINDINGS, metadata.name)).toBeUndefined();
});

it.each([
  ['QuorumNode', 'goquorum', 'node'],
  ['TesseraNode', 'tessera', 'tessera'],
] as const)('a %s without exposure deletes the external Service that it orphaned', async (kind, program, component) => {
  const labels = childLabels({ program, component, instance: program, consortium, organization: 'alpha' });
  const metadata = { namespace, name: `${program}-p2p-external`, labels };
  await client.create(SERVICES, { apiVersion: 'v1', kind: 'Service', metadata, spec: { ports: [{ port: 30303 }] } });
  await create(kind, program);
  await expect.poll(() => get(SERVICES, metadata.name)).toBeUndefined();
});

it.each([
  ['QuorumNode', 'node', ['', '-p2p']],
  ['TesseraNode', 'tessera', ['']],
] as const)("a %s's Services with a shorter selector are updated in place", async (kind, component, suffixes) => {
  const name = `shorter-${component}`;
  const value = { 'app.kubernetes.io/instance': name, 'quorum-operator.io/component': component };
  await create(kind, name);
  // A StatefulSet with another selector would have to be recreated.
  await expect.poll(async () => (await get(STATEFULSETS, name))?.spec.selector).toEqual({ matchLabels: value });
  for (const key of suffixes.map((suffix) => ({ namespace, name: name + suffix }))) {
    const { metadata, spec } = await client.patch(SERVICES, key, [{ op: 'replace', path: '/spec/selector', value }]);
    const selector = {
      ...value,
      'quorum-operator.io/consortium': consortium,
      'quorum-operator.io/organization': 'alpha',
    };
    await expect
      .poll(() => client.get(SERVICES, key))
      .toMatchObject({ metadata: { uid: metadata.uid }, spec: { clusterIP: spec!.clusterIP, selector } });
  }
});

const DENY_ALL = { podSelector: {}, policyTypes: ['Ingress', 'Egress'] };
const KYVERNO = { 'app.kubernetes.io/managed-by': 'kyverno' };

/** Checks that the operator has a policy of its own beside `foreign`, and has left `foreign` unchanged. */
async function expectBeside(name: string, foreign: KubeObject): Promise<void> {
  const key = keyOf(foreign);
  await expect
    .poll(() => client.get(NETWORKPOLICIES, { ...key, name: `quorum-operator-${key.name}` }))
    .toMatchObject({ spec: key.name === 'default-deny' ? DENY_ALL : { egress: expect.any(Array) } });
  const current = async () => (await client.get(CONSORTIUMS, { name }))!;
  await expect
    .poll(async () => getCondition((await current()).status?.conditions, 'Ready')?.reason)
    .toBe('ValidatorsNotReady');
  expect(await client.get(NETWORKPOLICIES, key)).toEqual(foreign);
}

it('prepares a namespace in which other tools have already created default-deny and allow-dns', async () => {
  const name = `${consortium}-late`;
  const claimed = { 'quorum-operator.io/consortium': name, 'quorum-operator.io/organization': 'alpha' };
  await client.create(NAMESPACES, {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: `${name}-alpha`, labels: claimed },
  });
  const policies = await Promise.all(
    [{ name: 'default-deny', labels: KYVERNO }, { name: 'allow-dns' }].map((metadata) =>
      client.create(NETWORKPOLICIES, {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata: { ...metadata, namespace: `${name}-alpha` },
        spec: DENY_ALL,
      }),
    ),
  );
  await client.create(CONSORTIUMS, testConsortium(name));
  for (const policy of policies) await expectBeside(name, policy);
});

it('does not take default-deny back from a tool that has taken it over', async () => {
  const key = { namespace, name: 'default-deny' };
  await expectBeside(consortium, await client.patch(NETWORKPOLICIES, key, { metadata: { labels: KYVERNO } }));
});
