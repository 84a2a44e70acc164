import { type Call, type Manifest, objectPath } from '@quorum-operator/common/test/api-server/api-client.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { schemalessCrd } from '../scenario/schemaless-crd.ts';
import {
  CLIENT,
  controller,
  DIGEST,
  deployment,
  dryRun,
  guardedObjects,
  message,
  type PolicyTestContext,
  unmanagedPod,
} from './organization-policies.ts';

const ORGANIZATION_LABEL = 'quorum-operator.io/organization';
const LEDGER = { 'app.kubernetes.io/instance': 'alpha-member', 'quorum-operator.io/component': 'node' };
const autoscaler = controller('horizontal-pod-autoscaler');

/** The calling suite must have installed the chart. */
export function policyBypasses(context: () => PolicyTestContext): void {
  describe('policy bypasses', () => {
    guardedMetadata(context);
    namespaceSubresources(context);
    podSubresources(context);
    scaling(context);
    volumes(context);
    describe('network plugin policies', () => pluginPolicies(context));
  });
}

function patchAs(context: () => PolicyTestContext, path: string, body: object, as: Call['as']) {
  return context().api.request('PATCH', path, { as, body, contentType: 'application/merge-patch+json', ...dryRun });
}

function guardedMetadata(context: () => PolicyTestContext): void {
  const orphaned = {
    metadata: { ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'never-was', uid: 'never-was' }] },
  };
  const held = { metadata: { finalizers: ['quorum-operator.io/never-ends'] } };
  const frozen = { immutable: true };

  test('refuses owner references, reserved finalizers and immutability on guarded objects from other users', async () => {
    const { api, organization, operator, alice } = context();
    for (const manifest of guardedObjects(organization)) {
      expect((await api.apply(manifest, { as: operator })).status).toBeLessThan(300);
      const patch = (body: object, as: Call['as']) => patchAs(context, objectPath(manifest), body, as);
      const changes = [
        orphaned,
        held,
        ...(manifest.kind === 'NetworkPolicy' ? [] : [frozen]),
        ...(manifest.kind === 'ConfigMap' ? [{ binaryData: { b: 'AA==' } }] : []),
      ];
      for (const change of changes) {
        const reply = await patch(change, alice);
        expect(reply.status, `${manifest.kind} ${JSON.stringify(change)}: ${reply.text}`).toBe(403);
        expect(message(reply)).toMatch(new RegExp(`'quorum-operator-guarded-objects'.* ${manifest.metadata.name} `));
        expect((await patch(change, operator)).status).toBe(200);
      }
      const tracked = { metadata: { annotations: { 'argocd.argoproj.io/tracking-id': 'ledger:v1/Secret:a/b' } } };
      expect((await patch(tracked, alice)).status).toBe(200);
      const collector = controller('generic-garbage-collector');
      expect((await patch(orphaned, collector)).status).toBe(200);
      expect((await api.request('DELETE', objectPath(manifest), { as: collector, ...dryRun })).status).toBe(200);
    }
  });
}

function namespaceSubresources(context: () => PolicyTestContext): void {
  const path = (name: string) => `/api/v1/namespaces/${name}`;
  const read = async (name: string): Promise<Manifest> =>
    JSON.parse((await context().api.request('GET', path(name))).text);

  test.each(['status', 'finalize'])('refuses removing the organization label through namespaces/%s', async (part) => {
    const { api, organization, alice } = context();
    const live = await read(organization);
    const put = (manifest: Manifest) =>
      api.request('PUT', `${path(organization)}/${part}`, { as: alice, body: manifest, ...dryRun });
    const { [ORGANIZATION_LABEL]: _, ...labels } = live.metadata.labels;
    const reply = await put({ ...live, metadata: { ...live.metadata, labels } });
    expect(reply.status, reply.text).toBe(403);
    expect(message(reply)).toMatch(new RegExp(`'quorum-operator-organization-label'.*${ORGANIZATION_LABEL}`));
    expect((await put(live)).status).toBe(200);
  });

  test('refuses an owner reference that would garbage-collect the namespace', async () => {
    const { organization, otherNamespace, alice } = context();
    const owner = { apiVersion: 'v1', kind: 'Namespace', name: 'never-was', uid: 'never-was' };
    const owned = { metadata: { ownerReferences: [owner] } };
    const reply = await patchAs(context, path(organization), owned, alice);
    expect(reply.status, reply.text).toBe(403);
    expect(message(reply)).toMatch(new RegExp(`'quorum-operator-organization-label'.*${organization} .*owner`));
    expect((await patchAs(context, path(otherNamespace), owned, alice)).status).toBe(200);
  });

  test('lets the namespace controller finish deleting organization and other namespaces', async () => {
    const { api, organization, otherNamespace, alice } = context();
    const as = controller('namespace-controller');
    const labels = { [ORGANIZATION_LABEL]: 'alpha', 'quorum-operator.io/consortium': 'demo' };
    for (const [name, own] of [
      [`${organization}-ends`, labels],
      [`${otherNamespace}-ends`, {}],
    ] as const) {
      const applied = await api.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels: own } });
      expect(applied.status, applied.text).toBe(201);
      expect((await api.request('DELETE', path(name), { as: alice })).status).toBe(200);
      const conditions = [
        {
          type: 'NamespaceContentRemaining',
          status: 'False',
          reason: 'ContentRemoved',
          lastTransitionTime: '2026-01-01T00:00:00Z',
        },
      ];
      const live = await read(name);
      const updated = { ...live, status: { ...live.status, conditions } };
      expect((await api.request('PUT', `${path(name)}/status`, { as, body: updated })).status).toBe(200);
      const finalized = { ...(await read(name)), spec: { finalizers: [] } };
      const reply = await api.request('PUT', `${path(name)}/finalize`, { as, body: finalized });
      expect(reply.status, reply.text).toBe(200);
      await expect.poll(async () => (await api.request('GET', path(name))).status).toBe(404);
    }
  });
}

function podSubresources(context: () => PolicyTestContext): void {
  const client = (namespace: string): Manifest => {
    const pod = unmanagedPod(namespace, CLIENT);
    pod.metadata.name = 'client';
    return pod;
  };

  test("refuses the operator's labels through pods/status, and still admits kubelet updates", async () => {
    const { api, organization, alice, kubelet } = context();
    const pod = client(organization);
    expect((await api.create(pod, { as: alice })).status).toBe(201);
    const status = `${objectPath(pod)}/status`;
    const reply = await patchAs(context, status, { metadata: { labels: LEDGER } }, alice);
    expect(reply.status, reply.text).toBe(403);
    expect(message(reply)).toMatch(/'quorum-operator-workloads'.*app\.kubernetes\.io\/managed-by/);
    const running = { status: { phase: 'Running', podIPs: [{ ip: '10.0.0.1' }], podIP: '10.0.0.1' } };
    const updated = await patchAs(context, `/api/v1/namespaces/${organization}/pods/one/status`, running, kubelet);
    expect(updated.status, updated.text).toBe(200);
    expect((await api.request('DELETE', objectPath(pod), { as: alice })).status).toBe(200);
  });

  test("only the operator can resize a node's pod", async () => {
    const { api, organization, alice, operator } = context();
    const container = (memory: string) => ({ name: 'geth', image: DIGEST, resources: { limits: { memory } } });
    const pod = unmanagedPod(organization, LEDGER, { containers: [container('2Gi')] });
    expect((await api.create(pod, { as: operator })).status).toBe(201);
    const resize = (as: Call['as']) =>
      api.request('PATCH', `${objectPath(pod)}/resize`, {
        as,
        body: { spec: { containers: [container('3Gi')] } },
        contentType: 'application/strategic-merge-patch+json',
        ...dryRun,
      });
    const reply = await resize(alice);
    expect(reply.status, reply.text).toBe(403);
    expect(message(reply)).toMatch(/'quorum-operator-workloads'.*QuorumNode alpha-member.*spec\.resources/);
    const own = await resize(operator);
    expect(own.status, own.text).toBe(200);
    expect((await api.request('DELETE', objectPath(pod))).status).toBe(200);
  });
}

function statefulSet(namespace: string, name: string, labels: Record<string, string>, template: string): Manifest {
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name, namespace },
    spec: {
      serviceName: name,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'app', image: DIGEST }] } },
      volumeClaimTemplates: [
        {
          metadata: { name: template },
          spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
        },
      ],
    },
  };
}

function scaling(context: () => PolicyTestContext): void {
  test('refuses scaling a node by users and autoscalers, but admits scaling a client', async () => {
    const { api, organization, alice, operator, inEmergency, duringEmergency } = context();
    const node = statefulSet(organization, 'alpha-member', LEDGER, 'data');
    const shop = deployment(organization, CLIENT);
    expect((await api.create(node, { as: operator })).status).toBe(201);
    expect((await api.create(shop, { as: alice })).status).toBe(201);
    const scale = (workload: Manifest, as: Call['as'], replicas = 2) =>
      patchAs(context, `${objectPath(workload)}/scale`, { spec: { replicas } }, as);
    for (const as of [alice, autoscaler]) {
      const reply = await scale(node, as);
      expect(reply.status, reply.text).toBe(403);
      expect(message(reply)).toMatch(
        /'quorum-operator-workloads'.*statefulsets alpha-member .*HorizontalPodAutoscaler/,
      );
      expect((await scale(node, as, 1)).status).toBe(200);
      expect((await scale(shop, as)).status).toBe(200);
    }
    expect((await scale(node, operator)).status).toBe(200);
    await duringEmergency(() => expect.poll(async () => (await scale(node, inEmergency)).status).toBe(200));
    for (const applied of [node, shop]) expect((await api.request('DELETE', objectPath(applied))).status).toBe(200);
  });
}

function volumes(context: () => PolicyTestContext): void {
  const create = (manifest: Manifest, as: Call['as']) => context().api.create(manifest, { as, ...dryRun });
  const mounting = (claimName: string) =>
    unmanagedPod(context().organization, CLIENT, { volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }] });

  test('refuses a client pod that mounts a volume of a node, a database or Tessera', async () => {
    const { alice, operator } = context();
    for (const claim of ['data-alpha-member-0', 'data-alpha-signer-postgres-0', 'alpha-member-signer-database']) {
      const reply = await create(mounting(claim), alice);
      expect(reply.status, reply.text).toBe(403);
      expect(message(reply)).toMatch(/'quorum-operator-workloads'.*-signer-database/);
      expect((await create(mounting(claim), operator)).status).toBe(201);
    }
    for (const claim of ['backups', 'data', 'shop-data-0'])
      expect((await create(mounting(claim), alice)).status).toBe(201);
  });

  test('refuses a StatefulSet whose PVC names would match protected volumes', async () => {
    const { organization, alice } = context();
    const labels = { ...CLIENT, app: 'member' };
    for (const [name, template] of [
      ['member', 'data-alpha'],
      ['alpha-member', 'data'],
    ] as const) {
      const reply = await create(statefulSet(organization, name, labels, template), alice);
      expect(reply.status, reply.text).toBe(403);
      expect(message(reply)).toMatch(/'quorum-operator-workloads'.*volumeClaimTemplate/);
    }
    expect((await create(statefulSet(organization, 'shop', labels, 'files'), alice)).status).toBe(201);
  });

  test('refuses cloning a protected volume, even by the ephemeral volume controller', async () => {
    const { organization, alice, operator } = context();
    const copy = (name: string): Manifest => ({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'copy', namespace: organization },
      spec: {
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '1Gi' } },
        dataSource: { kind: 'PersistentVolumeClaim', name },
      },
    });
    for (const as of [alice, controller('ephemeral-volume-controller')]) {
      const reply = await create(copy('data-alpha-member-0'), as);
      expect(reply.status, reply.text).toBe(403);
      expect(message(reply)).toMatch(/'quorum-operator-guarded-objects'.*data-alpha-member-0 .*QuorumBackup/);
      expect((await create(copy('shop'), as)).status).toBe(201);
    }
    expect((await create(copy('data-alpha-member-0'), operator)).status).toBe(201);
  });
}

function pluginPolicies(context: () => PolicyTestContext): void {
  const kinds = [
    { group: 'cilium.io', version: 'v2', plural: 'ciliumnetworkpolicies', kind: 'CiliumNetworkPolicy' },
    { group: 'crd.projectcalico.org', version: 'v1', plural: 'networkpolicies', kind: 'NetworkPolicy' },
    { group: 'projectcalico.org', version: 'v3', plural: 'networkpolicies', kind: 'NetworkPolicy' },
  ];
  const definitions = kinds.map(({ group, version, plural, kind }) => schemalessCrd(group, version, kind, plural));
  beforeAll(async () => {
    for (const definition of definitions) expect((await context().api.apply(definition)).status).toBeLessThan(300);
  });
  afterAll(async () => {
    for (const definition of definitions) await context().api.request('DELETE', objectPath(definition));
  });

  test.each(kinds)(
    "refuses a user's $kind of $group in an organization's namespace",
    async ({ group, version, kind }) => {
      const { api, organization, otherNamespace, alice, operator } = context();
      const open = (namespace: string): Manifest => ({
        apiVersion: `${group}/${version}`,
        kind,
        metadata: { name: 'open', namespace },
        spec: { ingress: [{}] },
      });
      const applied = () => api.apply(open(organization), { as: operator });
      await expect.poll(async () => (await applied()).status).toBeLessThan(300);
      const refused = await api.create(
        { ...open(organization), metadata: { name: 'more', namespace: organization } },
        { as: alice },
      );
      expect(refused.status, refused.text).toBe(403);
      expect(message(refused)).toMatch(/'quorum-operator-plugin-policies'.*networking\.k8s\.io/);
      const patch = (body: object) => patchAs(context, objectPath(open(organization)), body, alice);
      expect((await patch({ spec: { egress: [{}] } })).status).toBe(403);
      expect((await patch({ metadata: { annotations: { mine: 'x' } } })).status).toBe(200);
      expect((await api.create(open(otherNamespace), { as: alice, ...dryRun })).status).toBe(201);
      expect((await api.request('DELETE', objectPath(open(organization)), { as: alice })).status).toBe(200);
    },
  );
}
