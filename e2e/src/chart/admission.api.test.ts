import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ApiClient, type Call, type Manifest, objectPath } from '@quorum-operator/common/test/api-server/api-client.ts';
import { type ApiServer, startApiServer } from '@quorum-operator/common/test/api-server/api-server.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { findHelm, render } from '@quorum-operator/tools/chart/helm.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { parse } from 'yaml';
import { DIGEST, message, openPolicy, organizationPolicies, unmanagedPod } from './organization-policies.ts';
import { policyBypasses } from './policy-bypasses.ts';

const unique = Date.now().toString(36);
const system = `quorum-system-${unique}`;
const organization = `org-${unique}`;
const otherNamespace = `elsewhere-${unique}`;
const node = `host-${unique}`;
const labels = { 'quorum-operator.io/consortium': 'demo', 'quorum-operator.io/organization': 'alpha' };

const admins = `admins-${unique}`;
/** A cluster administrator by RBAC. */
const alice = { user: 'alice', groups: [admins] };
/** Has only the chart's break-glass role, in the organization's namespace. */
const inEmergency = { user: 'alice', groups: ['quorum-operator:break-glass'] };
const emergency = {
  'quorum-operator.io/break-glass-until': '2030-01-31T12:00:00Z',
  'quorum-operator.io/break-glass-reason': 'incident 4711: the node does not sync',
  'quorum-operator.io/break-glass-by': 'alice',
};
const operator = {
  user: `system:serviceaccount:${system}:quorum-operator`,
  groups: ['system:serviceaccounts', `system:serviceaccounts:${system}`],
};

/** Not the worker's API server, where the policies would refuse the requests of later test files. */
let server: ApiServer;
let api: ApiClient;
let manifests: Manifest[];

describe.skipIf(findHelm() === undefined)('the chart on a real API server, with helm', () => {
  beforeAll(async () => {
    server = await startApiServer({ name: 'admission', auditReads: false });
    api = new ApiClient(server.kubeconfig);
    const restricted = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    await created(namespace(system, restricted));
    const development = { 'quorum-operator.io/environment': 'Development' };
    await created(namespace(organization, { ...labels, ...development }));
    await created(namespace(otherNamespace));
    // Before the chart, whose policies refuse these pods as soon as the API server has loaded them.
    await createPods();
    manifests = await render({ namespace: system, args: ['--set', 'replicas=2'] });
    for (const manifest of manifests) {
      const reply = await api.apply(manifest);
      expect(reply.status, `${manifest.kind} ${manifest.metadata.name}: ${reply.text}`).toBeLessThan(300);
    }
    await created({
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRoleBinding',
      metadata: { name: admins },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'Group', name: admins }],
    });
    await created({
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'RoleBinding',
      metadata: { name: 'break-glass', namespace: organization },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'quorum-operator-break-glass' },
      subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'Group', name: inEmergency.groups[0] }],
    });
    await waitForPolicies();
  });
  afterAll(async () => {
    await api?.close();
    await server?.stop();
  });

  test("admits the operator's pod under Pod Security restricted", async () => {
    const deployment = manifests.find(({ kind }) => kind === 'Deployment');
    const { metadata, spec } = deployment.spec.template;
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'operator', namespace: system, labels: metadata.labels },
      spec,
    };
    const reply = await api.create(pod, { query: { dryRun: 'All' } });
    expect(reply.status, reply.text).toBe(201);
  });

  test("admits the read-backups pod in a restricted namespace and in an organization's", async () => {
    const text = readFileSync(join(repository, 'examples', 'read-backups.yaml'), 'utf8').replace(
      'QUORUM_IMAGE',
      DIGEST,
    );
    const pod = parse(text) as Manifest;
    for (const namespaceName of [system, organization]) {
      const manifest = { ...pod, metadata: { ...pod.metadata, namespace: namespaceName } };
      const reply = await api.create(manifest, { as: alice, query: { dryRun: 'All' } });
      expect(reply.status, reply.text).toBe(201);
    }
  });

  describe('remote management', () => {
    const REMOTE_MANAGEMENT = "'quorum-operator-remote-management'";
    const connects = [
      'exec?command=id&stdout=true',
      'attach?stdout=true',
      'portforward?ports=8443',
      'proxy/metrics',
    ] as const;

    test.each(connects)("refuses %s on an organization's pod, even to administrators", async (verb) => {
      for (const as of [alice, undefined]) {
        const reply = await connect(organization, `pods/one/${verb}`, as);
        expect(reply.status).toBe(403);
        expect(message(reply)).toMatch(
          /'quorum-operator-remote-management'.*quorum-operator:break-glass.*break-glass-reason/,
        );
      }
    });

    test.each(connects)('admits %s during a declared emergency, and in other namespaces', async (verb) => {
      expect(message(await connect(organization, `pods/one/${verb}`, inEmergency))).toContain(REMOTE_MANAGEMENT);
      await duringEmergency(async () => {
        expect(message(await connect(organization, `pods/one/${verb}`, inEmergency))).not.toContain(REMOTE_MANAGEMENT);
        expect((await connect(organization, `pods/one/${verb}`, inEmergency)).status).not.toBe(403);
        expect(message(await connect(organization, `pods/one/${verb}`, alice))).toContain(REMOTE_MANAGEMENT);
      });
      expect(message(await connect(otherNamespace, `pods/one/${verb}`, alice))).not.toContain(REMOTE_MANAGEMENT);
    });

    test('gives the break-glass group no Secrets, and nothing in other namespaces', async () => {
      await duringEmergency(async () => {
        const paths = [`${organization}/secrets`, otherNamespace, `${otherNamespace}/pods/one/${connects[0]}`];
        for (const path of paths) {
          const reply = await api.request('GET', `/api/v1/namespaces/${path}`, { as: inEmergency });
          expect([reply.status, message(reply)], path).toEqual([403, expect.stringContaining('"alice" cannot')]);
        }
      });
    });

    test('refuses a proxy to a Service', async () => {
      const reply = await connect(organization, 'services/https:door:8443/proxy/', alice);
      expect(reply.status).toBe(403);
      expect(message(reply)).toMatch(/'quorum-operator-remote-management'.*services\/proxy/);
    });

    test("refuses a debug container in a node's pod, except in an emergency", async () => {
      const debug = { spec: { ephemeralContainers: [{ name: 'debug', image: 'busybox', command: ['sh'] }] } };
      const path = (namespaceName: string) => `/api/v1/namespaces/${namespaceName}/pods/one/ephemeralcontainers`;
      const patch = { body: debug, contentType: 'application/strategic-merge-patch+json', query: { dryRun: 'All' } };
      const refused = await api.request('PATCH', path(organization), { ...patch, as: alice });
      expect(refused.status).toBe(403);
      expect(message(refused)).toMatch(/'quorum-operator-remote-management'.*pods\/ephemeralcontainers/);
      await duringEmergency(() =>
        expect
          .poll(async () => (await api.request('PATCH', path(organization), { ...patch, as: inEmergency })).status)
          .toBe(200),
      );
      expect((await api.request('PATCH', path(otherNamespace), { ...patch, as: alice })).status).toBe(200);
    });

    test("refuses changes to the namespace's organization label, except in a declared emergency", async () => {
      const path = `/api/v1/namespaces/${organization}`;
      const patch = (value: string | null): Call => ({
        body: { metadata: { labels: { 'quorum-operator.io/organization': value } } },
        contentType: 'application/merge-patch+json',
        query: { dryRun: 'All' },
      });
      for (const value of [null, 'bravo']) {
        const change = (as: Call['as']) => api.request('PATCH', path, { ...patch(value), as });
        for (const as of [alice, inEmergency]) {
          const reply = await change(as);
          expect(reply.status).toBe(403);
          expect(message(reply)).toMatch(/'quorum-operator-organization-label'.*quorum-operator\.io\/organization/);
        }
        await duringEmergency(async () => expect((await change(inEmergency)).status).toBe(200));
      }
      expect((await api.request('PATCH', path, { ...patch('alpha'), as: alice })).status).toBe(200);
    });

    test("only the break-glass group can declare an emergency, in the user's own name, with a reason and an expiry", async () => {
      const dryRun = { query: { dryRun: 'All' } };
      const wrong: [Record<string, string | null>, RegExp][] = [
        [{ ...emergency, 'quorum-operator.io/break-glass-until': 'tomorrow' }, /break-glass-until/],
        [{ ...emergency, 'quorum-operator.io/break-glass-until': null }, /break-glass-until/],
        [{ ...emergency, 'quorum-operator.io/break-glass-reason': 'test' }, /break-glass-reason/],
        [{ ...emergency, 'quorum-operator.io/break-glass-reason': ' '.repeat(20) }, /break-glass-reason/],
        [{ ...emergency, 'quorum-operator.io/break-glass-by': 'bob' }, /break-glass-by.*alice/],
      ];
      for (const [annotations, pattern] of wrong) {
        const reply = await declare(annotations, { as: inEmergency, ...dryRun });
        expect(reply.status, reply.text).toBe(422);
        expect(message(reply)).toMatch(pattern);
      }
      for (const as of [alice, undefined, operator]) {
        const reply = await declare(emergency, { as, ...dryRun });
        expect(reply.status, reply.text).toBe(403);
        expect(message(reply)).toMatch(/'quorum-operator-organization-label'.*quorum-operator:break-glass.*declare/);
      }
      await duringEmergency(async () => {
        expect(message(await declare(ended, { as: alice, ...dryRun }))).toMatch(
          /'quorum-operator-organization-label'.*\bend\b/,
        );
        expect((await declare(ended, { as: operator, ...dryRun })).status).toBe(200);
        const longer = { 'quorum-operator.io/break-glass-until': '2031-01-31T12:00:00Z' };
        expect((await declare(longer, { as: operator, ...dryRun })).status).toBe(403);
      });
    });

    test('refuses nodes/proxy even in an emergency', async () => {
      const path = `/api/v1/nodes/${node}/proxy/pods`;
      for (const as of [alice, undefined, { ...alice, groups: [admins, ...inEmergency.groups] }]) {
        const reply = await api.request('GET', path, { as });
        expect(reply.status).toBe(403);
        expect(message(reply)).toContain("'quorum-operator-nodes-proxy'");
      }
    });

    // No Node has this name, so a request that is admitted ends with 404 and nothing is dialled.
    test.each([
      'metrics',
      'metrics/cadvisor',
      'metrics/probes',
      'metrics/resource',
      'metrics/slis',
      'stats/summary',
      'stats/summary?only_cpu_and_memory=true',
    ])('admits reading %s through nodes/proxy for monitoring', async (path) => {
      for (const name of ['absent', 'absent:10250', 'https:absent:10250']) {
        const reply = await api.request('GET', `/api/v1/nodes/${name}/proxy/${path}`, { as: alice });
        expect(message(reply)).toBe('nodes "absent" not found');
      }
    });

    test.each([
      '',
      'exec/ns/pod/geth',
      'run/ns/pod/geth',
      'containerLogs/ns/pod/geth',
      'logs/metrics',
      'stats',
      'metricsx',
      'metrics/cadvisor/more',
      'metrics/..%2Fpods',
      'metrics%2F%2E%2E%2Fpods',
      'metrics%252F..%252Fpods',
      'metrics%3F/pods',
      'metrics%0A',
      'pods?path=/metrics',
      '?path=/metrics',
    ])('refuses nodes/proxy/%s', async (path) => {
      const reply = await api.request('GET', `/api/v1/nodes/absent:10250/proxy/${path}`, { as: alice });
      expect(message(reply)).toContain("'quorum-operator-nodes-proxy'");
    });
  });

  // system:masters bypasses RBAC, so that only admission decides. The operator's RBAC is tested below.
  const unbound = { ...operator, groups: [...operator.groups, 'system:masters'] };
  const kubelet = { user: `system:node:${node}`, groups: ['system:nodes', 'system:masters'] };
  const context = () => ({
    api,
    organization,
    otherNamespace,
    alice,
    inEmergency,
    operator: unbound,
    kubelet,
    duringEmergency,
  });
  organizationPolicies(context);
  policyBypasses(context);

  describe("the operator's permissions", () => {
    const asOperator: Call = { as: operator, query: { dryRun: 'All' } };
    const binding = (namespaceName: string, roleRef: object, subject: object): Manifest => ({
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'RoleBinding',
      metadata: { name: `binding-${unique}`, namespace: namespaceName },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', ...roleRef },
      subjects: [{ kind: 'ServiceAccount', ...subject }],
    });
    const role = { kind: 'ClusterRole', name: 'quorum-operator-organization' };
    const self = { name: 'quorum-operator', namespace: system };

    test("can read an organization's Secrets only after binding its role in that namespace", async () => {
      const secrets = `/api/v1/namespaces/${organization}/secrets`;
      expect((await api.request('GET', secrets, { as: operator })).status).toBe(403);
      expect((await api.apply(binding(organization, role, self), { as: operator })).status).toBe(201);
      await expect.poll(async () => (await api.request('GET', secrets, { as: operator })).status).toBe(200);
      expect((await api.request('GET', '/api/v1/secrets', { as: operator })).status).toBe(403);
      expect((await api.request('GET', `/api/v1/namespaces/${system}/secrets`, { as: operator })).status).toBe(403);
    });

    test.each(['kube-system', otherNamespace, system])(
      'cannot bind its role outside organization namespaces (%#)',
      async (namespaceName) => {
        const reply = await api.create(binding(namespaceName, role, self), asOperator);
        expect(reply.status).toBe(403);
        expect(message(reply)).toMatch(
          new RegExp(`'quorum-operator-role-bindings'.*${namespaceName} .*quorum-operator.io/organization`),
        );
      },
    );

    test('cannot bind its role to another subject', async () => {
      const reply = await api.create(
        binding(organization, role, { name: 'default', namespace: organization }),
        asOperator,
      );
      expect(reply.status).toBe(403);
      expect(message(reply)).toMatch(/'quorum-operator-role-bindings'.*quorum-operator-organization.*ServiceAccount/);
    });

    test('cannot bind another role', async () => {
      const reply = await api.create(
        binding(organization, { kind: 'ClusterRole', name: 'cluster-admin' }, self),
        asOperator,
      );
      expect(reply.status).toBe(403);
    });

    test('can grant a token Job access to its Secret', async () => {
      await expect
        .poll(
          async () => (await api.request('GET', `/api/v1/namespaces/${organization}/pods`, { as: operator })).status,
        )
        .toBe(200);
      const jobRole = {
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind: 'Role',
        metadata: { name: 'alpha-signer-token', namespace: organization },
        rules: [
          { apiGroups: [''], resources: ['secrets'], resourceNames: ['alpha-signer-token'], verbs: ['get', 'patch'] },
        ],
      };
      const result = await api.apply(jobRole, { as: operator });
      expect(result.status, result.text).toBe(201);
      const subject = { name: 'alpha-signer-token', namespace: organization };
      const fresh = binding(organization, { kind: 'Role', name: 'alpha-signer-token' }, subject);
      fresh.metadata.name = 'alpha-signer-token';
      const reply = await api.create(fresh, asOperator);
      expect(reply.status, reply.text).toBe(201);
    });

    test('can create only organization namespaces', async () => {
      expect((await api.create(namespace(`new-${unique}`, labels), asOperator)).status).toBe(201);
      const plain = await api.create(namespace(`new-${unique}`), asOperator);
      expect(plain.status).toBe(403);
      expect(message(plain)).toMatch(/'quorum-operator-namespaces'(?!.*adopt).*quorum-operator\.io\/consortium/);
    });

    test('can relabel an organization namespace but cannot adopt another namespace', async () => {
      const relabel = (name: string) => ({
        ...namespace(name, { ...labels, 'pod-security.kubernetes.io/enforce': 'restricted' }),
      });
      expect((await api.apply(relabel(organization), asOperator)).status).toBe(200);
      for (const name of ['kube-system', 'default', otherNamespace]) {
        const reply = await api.apply(relabel(name), asOperator);
        expect(reply.status).toBe(403);
        expect(message(reply)).toMatch(new RegExp(`'quorum-operator-namespaces'.*adopt.* ${name}\\b`));
      }
    });

    test("can write a Consortium's status but not its spec", async () => {
      const consortium = {
        apiVersion: 'quorum-operator.io/v1alpha1',
        kind: 'Consortium',
        metadata: { name: `c${unique}` },
        spec: {
          environment: 'Development',
          chainId: 7,
          genesis: { create: {} },
          validators: [{ organization: 'alpha', node: 'one' }],
          organizations: [{ name: 'alpha' }],
        },
      };
      await expect.poll(async () => (await api.apply(consortium)).status).toBeLessThan(300);
      const { spec: _, ...identity } = consortium;
      const status = { ...identity, status: { observedGeneration: 1 } };
      const written = await api.request('PATCH', `${objectPath(consortium)}/status`, {
        as: operator,
        body: status,
        contentType: 'application/apply-patch+yaml',
        query: { fieldManager: 'quorum-operator-status', force: 'true' },
      });
      expect(written.status, written.text).toBe(200);
      expect((await api.apply(consortium, { as: operator })).status).toBe(403);
      expect((await api.request('DELETE', objectPath(consortium), { as: operator })).status).toBe(403);
      expect((await api.request('DELETE', objectPath(consortium))).status).toBe(200);
    });

    test('can add and remove its own finalizer on a QuorumNode, and change nothing else', async () => {
      const finalizer = 'quorum-operator.io/vote-out';
      const quorumNode = {
        apiVersion: 'quorum-operator.io/v1alpha1',
        kind: 'QuorumNode',
        metadata: { name: `n${unique}`, namespace: organization, finalizers: ['example.com/backup'] },
        spec: { consortiumRef: { name: 'demo' }, organization: 'alpha', environment: 'Development', role: 'Validator' },
      };
      await expect.poll(async () => (await api.apply(quorumNode)).status).toBeLessThan(300);
      const patch = (body: object) =>
        api.request('PATCH', objectPath(quorumNode), {
          as: operator,
          body,
          contentType: 'application/merge-patch+json',
        });
      const guarded = await patch({ metadata: { finalizers: ['example.com/backup', finalizer] } });
      expect(guarded.status, guarded.text).toBe(200);
      for (const [change, pattern] of [
        [{ spec: { suspend: true } }, /'quorum-operator-own-resources'.*\bspec\b/],
        [
          { metadata: { annotations: { 'quorum-operator.io/confirm-removal': 'force' } } },
          /'quorum-operator-own-resources'.*annotations/,
        ],
        [{ metadata: { labels: { team: 'x' } } }, /'quorum-operator-own-resources'.*labels/],
        [{ metadata: { finalizers: [finalizer] } }, /'quorum-operator-own-resources'.*quorum-operator\.io\/vote-out/],
      ] as const) {
        const reply = await patch(change);
        expect(reply.status, reply.text).toBe(403);
        expect(message(reply)).toMatch(pattern);
      }
      expect((await patch({ metadata: { finalizers: ['example.com/backup'] } })).status).toBe(200);
      const consortiums = `/apis/quorum-operator.io/v1alpha1/consortiums/c${unique}`;
      const merge = { as: operator, body: { metadata: {} }, contentType: 'application/merge-patch+json' };
      expect((await api.request('PATCH', consortiums, merge)).status).toBe(403);
      await api.request('PATCH', objectPath(quorumNode), {
        body: { metadata: { finalizers: null } },
        contentType: 'application/merge-patch+json',
      });
      expect((await api.request('DELETE', objectPath(quorumNode))).status).toBe(200);
    });

    test('can access only its two Secrets and its Lease in its own namespace', async () => {
      const secret = (name: string) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace: system } });
      for (const name of ['quorum-operator-ca', 'quorum-operator-client-tls']) {
        expect((await api.apply(secret(name), { as: operator })).status).toBe(201);
        expect((await api.request('GET', objectPath(secret(name)), { as: operator })).status).toBe(200);
      }
      await created(secret('of-somebody-else'));
      expect((await api.request('GET', objectPath(secret('of-somebody-else')), { as: operator })).status).toBe(403);
      const lease = {
        apiVersion: 'coordination.k8s.io/v1',
        kind: 'Lease',
        metadata: { name: 'quorum-operator', namespace: system },
        spec: { holderIdentity: 'one' },
      };
      expect((await api.create(lease, { as: operator })).status).toBe(201);
      expect((await api.apply(lease, { as: operator })).status).toBe(200);
    });
  });
});

/** Patches the emergency annotations of the organization's namespace. Null values end the emergency. */
async function declare(annotations: Record<string, string | null>, call: Call = { as: inEmergency }) {
  return api.request('PATCH', `/api/v1/namespaces/${organization}`, {
    body: { metadata: { annotations } },
    contentType: 'application/merge-patch+json',
    ...call,
  });
}

const ended = Object.fromEntries(Object.keys(emergency).map((key) => [key, null]));

async function duringEmergency<T>(work: () => Promise<T>): Promise<T> {
  const declared = await declare(emergency);
  expect(declared.status, declared.text).toBe(200);
  // Admission reads the API server's namespace cache, which lags behind both changes.
  const call: Call = { as: inEmergency, query: { dryRun: 'All' } };
  const creation = () => expect.poll(async () => (await api.create(unmanagedPod(organization), call)).status);
  try {
    await creation().toBe(201);
    return await work();
  } finally {
    expect((await declare(ended)).status).toBe(200);
    await creation().toBe(403);
  }
}

function namespace(name: string, withLabels: Record<string, string> = {}): Manifest {
  return { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels: withLabels } };
}

async function created(manifest: Manifest): Promise<void> {
  const reply = await api.create(manifest);
  expect(reply.status, reply.text).toBe(201);
}

/** The first request of a connection suffices: admission runs before the protocol upgrade or a dial to the kubelet. */
function connect(namespaceName: string, path: string, as: Call['as']) {
  return api.request('GET', `/api/v1/namespaces/${namespaceName}/${path}`, { as });
}

/** Creates pods on a Kubernetes node that has no kubelet. */
async function createPods(): Promise<void> {
  await created({ apiVersion: 'v1', kind: 'Node', metadata: { name: node } });
  const address = {
    addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
    daemonEndpoints: { kubeletEndpoint: { Port: 1 } },
  };
  await api.request('PATCH', `/api/v1/nodes/${node}/status`, {
    body: { status: address },
    contentType: 'application/merge-patch+json',
  });
  for (const namespaceName of [organization, otherNamespace, system]) {
    await api.create({
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { name: 'default', namespace: namespaceName },
    });
    if (namespaceName === system) continue;
    await created({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'one', namespace: namespaceName },
      spec: {
        nodeName: node,
        automountServiceAccountToken: false,
        tolerations: [{ operator: 'Exists' }],
        containers: [{ name: 'geth', image: 'registry.example/geth:1' }],
      },
    });
  }
}

/** Waits until the API server enforces the new policies, which takes about a second. */
async function waitForPolicies(): Promise<void> {
  const dryRun: Call = { as: operator, query: { dryRun: 'All' } };
  const binding = {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: { name: 'probe', namespace: otherNamespace },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'quorum-operator-organization' },
    subjects: [{ kind: 'ServiceAccount', name: 'quorum-operator', namespace: system }],
  };
  await vi.waitFor(
    async () => {
      const refusals = await Promise.all([
        connect(organization, 'pods/one/attach', alice),
        api.request('GET', `/api/v1/nodes/${node}/proxy/pods`, { as: alice }),
        api.create(namespace(`probe-${unique}`), dryRun),
        api.create(binding, dryRun),
        api.request('PATCH', `/api/v1/namespaces/${organization}`, {
          as: alice,
          body: { metadata: { labels: null } },
          contentType: 'application/merge-patch+json',
          query: { dryRun: 'All' },
        }),
        api.create(unmanagedPod(organization), { as: alice, query: { dryRun: 'All' } }),
        api.create(openPolicy(organization), { as: alice, query: { dryRun: 'All' } }),
      ]);
      for (const reply of refusals) expect(message(reply)).toContain('ValidatingAdmissionPolicy');
    },
    { timeout: 30_000, interval: 100 },
  );
}
