/** Both sides of a tenancy, decided from the same caches. The host is alpha, and its tenant is acme. */
import { type Consortium, consortiumSpec } from '@quorum-operator/common/api/consortium.ts';
import { type HsmSigner, hsmSignerSpec } from '@quorum-operator/common/api/hsm-signer.ts';
import { type QuorumNode, quorumNodeSpec } from '@quorum-operator/common/api/quorum-node.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import type { Key, KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { beforeEach, expect, test } from 'vitest';
import { testConsortium } from '../../test/workload/operator-testing.ts';
import { standing, tenantRefusal } from '../domain/directory/accepted.ts';
import { ledgerSettings } from '../domain/gateway/ledger.ts';
import { gatewaysJson } from '../domain/gateway/peers.ts';
import { copiesOfCa, hostNodes, PRIVATE_STATE_ANNOTATION } from '../domain/gateway/tenancy.ts';
import { allowedConnections } from '../domain/network/allowed-connections.ts';
import { beyondSpec } from '../domain/network/declared-policies.ts';
import { fitting } from '../domain/pki/shared-bundles.ts';
import { selectorLabels } from '../domain/workload/children/labels.ts';
import { podsIn, policySpec } from '../domain/workload/networking/network-policy.ts';
import { nodesVerdict, podFindings } from './hsm-signer/deployment/decide.ts';
import { readDeployment } from './hsm-signer/deployment/observe.ts';
import { readTenants } from './quorum-node/tenants.ts';

const ORGANIZATIONS = ['alpha', 'acme', 'globex'];
const newCa = async (commonName: string) => (await createCa({ commonName, now: new Date(), days: 1 })).certificatePem;
const CAS = Object.fromEntries(
  await Promise.all([...ORGANIZATIONS, 'earlier'].map(async (name) => [name, await newCa(name)])),
);
let objects: KubeObject[];
let consortium: Consortium;
let node: QuorumNode;
let signer: HsmSigner;

const informers = {
  isFollowing: () => true,
  of({ kind }: ResourceType) {
    const list = (namespace?: string) =>
      objects.filter((one) => one.kind === kind && (!namespace || one.metadata.namespace === namespace));
    return { list, get: ({ name, namespace }: Key) => list(namespace).find((one) => one.metadata.name === name) };
  },
} as never;

function add<T>(kind: string, organization: string, name: string, fields: object, metadata = {}): T {
  objects.unshift({
    apiVersion: 'v1',
    kind,
    metadata: { name, uid: name, namespace: `demo-${organization}`, ...metadata },
    ...fields,
  });
  return objects[0] as T;
}

const markPrivate = () =>
  add('PersistentVolumeClaim', 'alpha', 'data-member-0', {}, { annotations: { [PRIVATE_STATE_ANNOTATION]: 'true' } });
const publish = (ca: string) =>
  add('ConfigMap', 'alpha', 'member-peers', {
    data: { 'tenants.json': JSON.stringify({ tenants: [{ organization: 'acme', ca }] }) },
  });
const ofNode = () => ({
  labels: {
    ...selectorLabels({ instance: 'member', component: 'node' }),
    [labels.component]: 'node',
    [labels.consortium]: 'demo',
    [labels.organization]: 'alpha',
  },
});
const observe = () => readDeployment({ informers } as never, signer, true);
const served = () => readTenants(informers, node, consortium)!;

beforeEach(() => {
  objects = [];
  const member = (organization: string) => ({
    consortiumRef: { name: 'demo' },
    organization,
    environment: 'Development',
  });
  consortium = add('Consortium', '', 'demo', {
    spec: consortiumSpec.parse(testConsortium('demo', ORGANIZATIONS).spec),
  });
  node = add('QuorumNode', 'alpha', 'member', {
    spec: quorumNodeSpec.parse({ ...member('alpha'), role: 'Member', tenants: { organizations: ['acme'] } }),
  });
  signer = add('HsmSigner', 'acme', 'signer', {
    spec: hsmSignerSpec.parse({
      ...member('acme'),
      placement: 'Deployment',
      database: { provision: {} },
      host: { organization: 'alpha' },
    }),
  });
  for (const name of ORGANIZATIONS) {
    add('ConfigMap', name, 'organization-ca', { data: { 'ca.crt': CAS[name] } });
    add('Namespace', '', `demo-${name}`, {}, { labels: { [labels.consortium]: 'demo', [labels.organization]: name } });
  }
});

test("gives each side the other's CA when both agree", async () => {
  expect(served()).toMatchObject({ file: { tenants: [{ organization: 'acme', ca: CAS.acme }] }, problems: [] });
  expect(await observe()).toMatchObject({
    gateways: [{ url: 'https://member.demo-alpha.svc:8443' }],
    host: { organization: 'alpha', ca: CAS.alpha },
  });
});

test.each<[when: string, reason: string, names: string, change: () => unknown]>([
  ['it names no host', 'NoNode', 'spec.host', () => delete signer.spec.host],
  [
    'its host is unknown',
    'HostNotServing',
    'spec.host',
    () => Object.assign(signer.spec.host!, { organization: 'typo' }),
  ],
  [
    'another host lists it',
    'HostNotServing',
    'spec.tenants',
    () => Object.assign(signer.spec.host!, { organization: 'globex' }),
  ],
  ['its host does not list it', 'HostNotServing', 'spec.tenants', () => delete node.spec.tenants],
  [
    "the node is outside the host's namespace",
    'HostNotServing',
    'spec.tenants',
    () => Object.assign(node.metadata, { namespace: 'demo-acme' }),
  ],
  ['the node once had Tessera', 'HostNotServing', 'demo-alpha/member', markPrivate],
])('a signer has no node if %s', async (_, reason, names, change) => {
  change();
  expect(nodesVerdict({ signer, consortium, pods: await observe() } as never)).toMatchObject({
    reason,
    message: expect.stringContaining(names),
  });
});

test('a tenant is not Ready while a gateway gets no response from the host', async () => {
  const pods = await observe();
  const reasonWith = (nodeError?: string) =>
    nodesVerdict({ signer, consortium, pods, gateways: [{ node: 'pod', nodeError }] } as never)?.reason;
  expect([reasonWith(), reasonWith('HTTP 401')]).toEqual([undefined, 'HostNotServing']);
});

test.each<[string, () => unknown]>([
  ['it once had Tessera', markPrivate],
  ['its data was adopted', () => Object.assign(node.spec, { adopt: { claimName: 'old' } })],
  ['the Consortium no longer lists the tenant', () => consortium.spec.organizations.splice(1, 1)],
])('a node drops a tenant, and reports it, if %s', (_, change) => {
  publish(CAS.earlier);
  change();
  expect(served()).toMatchObject({ file: { tenants: [] }, problems: [expect.any(String)] });
});

test('a node reports a listed organization that does not name it', () => {
  node.spec.tenants!.organizations.push('globex');
  expect(served().problems).toEqual([expect.stringMatching(/globex.*spec\.host/)]);
});

test("a node keeps a tenant's CA while that namespace is not cached", () => {
  publish(CAS.earlier);
  objects = objects.filter(({ metadata }) => metadata.namespace !== 'demo-acme');
  expect(served().file.tenants).toEqual([{ organization: 'acme', ca: CAS.earlier }]);
});

test.each([
  ['empty', ''],
  ['damaged', `${CAS.acme}-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n`],
  ['inflated', CAS.acme.repeat(1_000)],
])("a node serves the others, and a tenant's last good CA, if that tenant's bundle is %s", (_, ca) => {
  node.spec.tenants!.organizations.push('globex');
  add('ConfigMap', 'acme', 'organization-ca', { data: { 'ca.crt': ca } });
  const globex = { organization: 'globex', ca: CAS.globex };
  publish(ca);
  expect(served().file.tenants).toEqual([globex]);
  expect(served().problems).toContainEqual(expect.stringMatching(/acme.*organization-ca/));
  publish(CAS.earlier);
  expect(served().file.tenants).toEqual([{ organization: 'acme', ca: CAS.earlier }, globex]);
});

test('the largest bundles are left out of a file that is full', () => {
  const bundles = [...Array(30).fill('x'.repeat(30_000)), 'small'];
  expect(fitting(bundles)).toEqual([...bundles.slice(0, 26), 'small']);
});

test.each<[when: string, standing: string, change: () => unknown]>([
  ['is new', 'misplaced', () => {}],
  ['adopts data', 'misplaced', () => Object.assign(node.spec, { adopt: { claimName: 'old' } })],
  ['has only retained data', 'misplaced', () => add('PersistentVolumeClaim', 'alpha', 'data', {}, ofNode())],
  ['has a StatefulSet', 'accepted', () => add('StatefulSet', 'alpha', 'member', {}, ofNode())],
  ['has run', 'accepted', () => Object.assign(node, { status: { image: 'geth' } })],
])("a declared tenant's node that %s is %s", (_, expected, change) => {
  consortium.spec.organizations[0]!.tenant = true;
  change();
  expect(standing(informers, node)).toBe(expected);
  expect(tenantRefusal(informers, node)?.reason).toBe(expected === 'accepted' ? undefined : 'OrganizationIsTenant');
  expect(hostNodes(informers, signer, consortium)).toEqual(expected === 'accepted' ? [node] : []);
});

test("a signer's pods wait while its namespace has another network's genesis", () => {
  const reasonsWith = (sha256: string) =>
    podFindings({
      signer,
      consortium: { ...consortium, status: { genesis: { sha256: 'ours' } } },
      prepared: true,
      pods: { genesis: { sha256 }, issuers: [] },
    } as never).map(({ reason }) => reason);
  expect([reasonsWith('ours'), reasonsWith('foreign')]).toEqual([[], ['GenesisNotReady']]);
});

test('a rotation checks the copies of a CA only while both sides agree', () => {
  publish('at host');
  const host = { organization: 'alpha', ca: 'at tenant' };
  add('ConfigMap', 'acme', 'signer-doors', { data: { 'doors.json': gatewaysJson([], { host, tenant: 'acme' }) } });
  const copies = () => ['demo-acme', 'demo-alpha'].flatMap((namespace) => copiesOfCa(informers, namespace));
  expect(copies()).toEqual([
    { configMap: 'demo-alpha/member-peers', ca: 'at host', isAtTenant: false },
    { configMap: 'demo-acme/signer-doors', ca: 'at tenant', isAtTenant: true },
  ]);
  signer.spec.host!.organization = 'globex';
  expect(copies()).toEqual([]);
  signer.spec.host!.organization = 'alpha';
  delete node.spec.tenants;
  expect(copies()).toEqual([]);
});

test("a tenant's ledger index is off unless it asks for it", () => {
  const enabled = (changes: object) => ledgerSettings({ ...signer.spec, ...changes })?.enabled;
  expect([{}, { ledger: { enabled: true } }, { host: undefined }].map(enabled)).toEqual([false, undefined, undefined]);
});

const signers = (name: string) => podsIn(`demo-${name}`, { [labels.component]: 'signer', [labels.organization]: name });
const nodePod = (instance: string) => podsIn('demo-alpha', selectorLabels({ instance, component: 'node' }));

test.each([
  ['node', "from the tenant's gateways", 0, signers('acme'), 8443],
  ['node', "from the tenant's gateways to the ops port", 1, signers('acme'), 9443],
  ['node', "from all of the tenant's pods", 1, podsIn('demo-acme'), 8443],
  ['node', 'from an unlisted organization', 1, signers('globex'), 8443],
  ['signer', 'to the serving node', 0, nodePod('member'), 8443],
  ['signer', "to the serving node's peer port", 1, nodePod('member'), 30303],
  ['signer', 'to another node of the host', 1, nodePod('validator'), 8443],
  ['signer', 'to another tenant', 1, signers('globex'), 8443],
  ['signer', 'from the host', 1, nodePod('member'), 8443],
] as const)("a %s's policy %s has %i undeclared connections", (component, path, count, peer, port) => {
  const resource = component === 'node' ? node : signer;
  const { metadata } = resource;
  const pod = {
    namespace: metadata.namespace,
    labels: selectorLabels({ instance: metadata.name, component }),
    ports: [],
  };
  const rules = [{ peers: [peer], port }];
  const spec = path.startsWith('from') ? policySpec({}, rules, []) : policySpec({}, [], rules);
  const allowed = allowedConnections(pod, [{ metadata, spec } as never]);
  const operator = { namespace: 'operator', dnsRules: [] } as never;
  expect(
    beyondSpec(pod, allowed, { resource, consortium, operator, hostNodes: hostNodes(informers, signer, consortium) }),
  ).toHaveLength(count);
});
