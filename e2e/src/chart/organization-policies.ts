import { parseJson } from '@quorum-operator/common/base/json.ts';
import {
  type ApiClient,
  type Call,
  collectionPath,
  type Manifest,
  objectPath,
} from '@quorum-operator/common/test/api-server/api-client.ts';
import { VOTE_OUT_FINALIZER } from '@quorum-operator/operator/domain/voting/voters.ts';
import { describe, expect, test } from 'vitest';

export interface PolicyTestContext {
  readonly api: ApiClient;
  /** An organization's namespace in consortium demo, where the policies apply. */
  readonly organization: string;
  /** A namespace where the policies do not apply. */
  readonly otherNamespace: string;
  /** A cluster administrator by RBAC. */
  readonly alice: Call['as'];
  /** A member of the break-glass group, with only the chart's role. */
  readonly inEmergency: Call['as'];
  readonly operator: Call['as'];
  /** The kubelet of the Kubernetes node that hosts the pods named `one`. */
  readonly kubelet: Call['as'];
  duringEmergency<T>(work: () => Promise<T>): Promise<T>;
}

export const dryRun = { query: { dryRun: 'All' } };
export const DIGEST = `registry.example/app@sha256:${'a'.repeat(64)}`;
export const controller = (name: string) => ({
  user: `system:serviceaccount:kube-system:${name}`,
  groups: ['system:serviceaccounts', 'system:masters'],
});

export function message(reply: { text: string }): string {
  return (parseJson(reply.text) as { message?: string } | undefined)?.message ?? reply.text;
}

export function unmanagedPod(namespace: string, labels: Record<string, string> = {}, spec: object = {}): Manifest {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'app', namespace, labels },
    spec: { automountServiceAccountToken: false, containers: [{ name: 'app', image: DIGEST }], ...spec },
  };
}

export function openPolicy(namespace: string, labels: Record<string, string> = {}): Manifest {
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'open', namespace, labels },
    spec: { podSelector: {}, ingress: [{}], policyTypes: ['Ingress'] },
  };
}

export const CLIENT = { 'quorum-operator.io/client': 'true' };
export const MANAGED_BY_OPERATOR = { 'app.kubernetes.io/managed-by': 'quorum-operator' };

export function deployment(namespace: string, labels: Record<string, string>): Manifest {
  const app = { app: 'one', ...labels };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'app', namespace },
    spec: {
      selector: { matchLabels: { app: 'one' } },
      template: { metadata: { labels: app }, spec: { containers: [{ name: 'app', image: DIGEST }] } },
    },
  };
}

/** One object of each sort that the guarded-objects policy protects. */
export function guardedObjects(namespace: string): Manifest[] {
  const object = (kind: string, name: string, content: object) => ({
    apiVersion: 'v1',
    kind,
    metadata: { name, namespace },
    ...content,
  });
  return [
    {
      ...openPolicy(namespace, MANAGED_BY_OPERATOR),
      metadata: { name: 'default-deny', namespace, labels: MANAGED_BY_OPERATOR },
    },
    ...['demo-genesis', 'organization-ca', 'operator-ca', 'members-ca'].map((name) =>
      object('ConfigMap', name, { data: { a: '1' } }),
    ),
    ...['organization-ca', 'alpha-tessera-nodes-ca'].map((name) => object('Secret', name, { stringData: { a: '1' } })),
  ];
}

/** The calling suite must have installed the chart. */
export function organizationPolicies(context: () => PolicyTestContext): void {
  describe("workloads in an organization's namespace", () => workloads(context));
  describe("guarded objects in an organization's namespace", () => guarded(context));
  describe('images', () => images(context));
  describe('deletion of a validator that is not yet voted out', () => validatorDeletion(context));
}

function workloads(context: () => PolicyTestContext): void {
  const create = (manifest: Manifest, as: Call['as']) => context().api.create(manifest, { as, ...dryRun });

  test('refuses unlabelled pods and Deployments, even from administrators', async () => {
    const { organization, otherNamespace, alice } = context();
    for (const as of [alice, undefined]) {
      for (const manifest of [unmanagedPod(organization), deployment(organization, {})]) {
        const reply = await create(manifest, as);
        expect(reply.status, reply.text).toBe(403);
        expect(message(reply)).toMatch(/'quorum-operator-workloads'.*quorum-operator\.io\/client: "true"/);
      }
    }
    expect((await create(unmanagedPod(otherNamespace), alice)).status).toBe(201);
  });

  test('admits pods from the operator, from workload controllers, and during an emergency', async () => {
    const { organization, operator, inEmergency, duringEmergency, alice } = context();
    for (const as of [operator, controller('statefulset-controller')]) {
      const reply = await create(unmanagedPod(organization), as);
      expect(reply.status, reply.text).toBe(201);
    }
    expect((await create(unmanagedPod(organization), inEmergency)).status).toBe(403);
    await duringEmergency(async () => {
      await expect
        .poll(async () => {
          const { status, text } = await create(unmanagedPod(organization), inEmergency);
          return status === 201 ? status : text;
        })
        .toBe(201);
      expect((await create(unmanagedPod(organization), alice)).status).toBe(403);
    });
  });

  test('admits workloads with the client label', async () => {
    const { organization, alice } = context();
    for (const manifest of [
      unmanagedPod(organization, { ...CLIENT, 'app.kubernetes.io/instance': 'shop' }),
      deployment(organization, CLIENT),
    ]) {
      const reply = await create(manifest, alice);
      expect(reply.status, reply.text).toBe(201);
    }
  });

  const volume = (name: string) => ({ volumes: [{ name: 'v', secret: { secretName: name } }] });
  const projected = (name: string) => ({
    volumes: [{ name: 'v', projected: { sources: [{ configMap: { name: 'a' } }, { secret: { name } }] } }],
  });
  const variable = (name: string) => ({
    containers: [{ name: 'app', image: DIGEST, env: [{ name: 'K', valueFrom: { secretKeyRef: { name, key: 'k' } } }] }],
  });
  const all = (name: string) => ({
    containers: [{ name: 'app', image: DIGEST }],
    initContainers: [{ name: 'init', image: DIGEST, envFrom: [{ secretRef: { name } }] }],
  });

  test.each([
    ['a volume with a node key', volume('alpha-validator-nodekey')],
    ['a projected volume with the CA', projected('organization-ca')],
    ['a variable with a PIN', variable('alpha-signer-pin')],
    ['all variables of a token, in an init container', all('alpha-signer-token')],
    ['a volume with Tessera keys', volume('alpha-tessera-keys')],
    ['a volume with rotated Tessera keys', volume('alpha-tessera-keys-g2')],
    ['a volume with the CA for Tessera clients', volume('alpha-tessera-nodes-ca')],
    ["a volume with Tessera's configuration", volume('alpha-tessera-config-0a1b2c3d')],
  ])('refuses a client pod that has %s', async (_, spec) => {
    const reply = await create(unmanagedPod(context().organization, CLIENT, spec), context().alice);
    expect(reply.status, reply.text).toBe(403);
    expect(message(reply)).toMatch(/'quorum-operator-workloads'.*Secrets/);
  });

  test('admits a client pod that uses its own Secrets', async () => {
    for (const spec of [
      volume('shop-api-key'),
      volume('shop-config'),
      projected('shop'),
      variable('shop'),
      all('shop'),
    ]) {
      const reply = await create(unmanagedPod(context().organization, CLIENT, spec), context().alice);
      expect(reply.status, reply.text).toBe(201);
    }
  });

  test("refuses a client pod with the operator's labels or a Job's ServiceAccount", async () => {
    const { api, organization, alice } = context();
    for (const label of [{ 'quorum-operator.io/component': 'node' }, MANAGED_BY_OPERATOR]) {
      const reply = await create(unmanagedPod(organization, { ...CLIENT, ...label }), alice);
      expect(message(reply)).toMatch(/'quorum-operator-workloads'.*app\.kubernetes\.io\/managed-by/);
    }
    for (const name of ['alpha-signer-token', 'nightly.backup-token']) {
      await api.create({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace: organization } });
      const reply = await create(unmanagedPod(organization, CLIENT, { serviceAccountName: name }), alice);
      expect(message(reply)).toMatch(/'quorum-operator-workloads'.*ServiceAccount/);
    }
  });

  test("refuses adding the operator's component label to an existing pod", async () => {
    const { api, organization, alice } = context();
    const patch = (labels: object) =>
      api.request('PATCH', `/api/v1/namespaces/${organization}/pods/one`, {
        as: alice,
        body: { metadata: { labels } },
        contentType: 'application/merge-patch+json',
        ...dryRun,
      });
    expect((await patch({ 'quorum-operator.io/component': 'node' })).status).toBe(403);
    expect((await patch({})).status).toBe(200);
  });
}

function guarded(context: () => PolicyTestContext): void {
  const edits: Record<string, object> = {
    NetworkPolicy: { spec: { ingress: [{}, {}] } },
    ConfigMap: { data: { a: '2' } },
    Secret: { stringData: { a: '2' } },
  };

  test('only the operator can edit or delete guarded objects, and other objects are unaffected', async () => {
    const { api, organization, operator, alice, inEmergency, duringEmergency } = context();
    const patch = (manifest: Manifest, body: object, as: Call['as']) =>
      api.request('PATCH', objectPath(manifest), {
        as,
        body,
        contentType: 'application/merge-patch+json',
        ...dryRun,
      });
    const remove = (manifest: Manifest, as: Call['as']) =>
      api.request('DELETE', objectPath(manifest), { as, ...dryRun });
    for (const manifest of guardedObjects(organization)) {
      const result = await api.apply(manifest, { as: operator });
      expect(result.status, result.text).toBeLessThan(300);
      for (const as of [alice, undefined]) {
        for (const reply of [await patch(manifest, edits[manifest.kind]!, as), await remove(manifest, as)]) {
          expect(reply.status, `${manifest.kind}: ${reply.text}`).toBe(403);
          expect(message(reply)).toMatch(new RegExp(`'quorum-operator-guarded-objects'.* ${manifest.metadata.name} `));
        }
      }
      const rotate = { metadata: { annotations: { 'quorum-operator.io/rotate': '1', mine: 'x' } } };
      expect((await patch(manifest, rotate, alice)).status).toBe(200);
      const relabel = { metadata: { labels: { 'app.kubernetes.io/managed-by': 'me' } } };
      expect((await patch(manifest, relabel, alice)).status).toBe(403);
      expect((await patch(manifest, edits[manifest.kind]!, operator)).status).toBe(200);
      expect((await remove(manifest, controller('namespace-controller'))).status).toBe(200);
    }
    await duringEmergency(() =>
      expect.poll(async () => (await remove(guardedObjects(organization)[0], inEmergency)).status).toBe(200),
    );
    const own = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'shop', namespace: organization } };
    expect((await api.apply(own)).status).toBeLessThan(300);
    expect((await patch(own, { data: { a: '1' } }, alice)).status).toBe(200);
    expect((await remove(own, alice)).status).toBe(200);
  });

  test('refuses an extra NetworkPolicy unless it selects only client or database pods', async () => {
    const { api, organization, otherNamespace, alice } = context();
    const create = (manifest: Manifest) => api.create(manifest, { as: alice, ...dryRun });
    const refused = await create(openPolicy(organization));
    expect(refused.status, refused.text).toBe(403);
    expect(message(refused)).toMatch(/'quorum-operator-guarded-objects'.*podSelector/);
    expect(message(await create(openPolicy(organization, MANAGED_BY_OPERATOR)))).toMatch(
      /'quorum-operator-guarded-objects'.*app\.kubernetes\.io\/managed-by/,
    );
    const forClients = openPolicy(organization);
    for (const labels of [{ ...CLIENT, app: 'shop' }, { 'cnpg.io/cluster': 'payloads' }]) {
      forClients.spec.podSelector = { matchLabels: labels };
      expect((await create(forClients)).status).toBe(201);
    }
    expect((await create(openPolicy(otherNamespace))).status).toBe(201);
  });

  test('accepts a NetworkPolicy that allows only DNS', async () => {
    const { api, organization, alice } = context();
    const ports = ['UDP', 'TCP'].map((protocol) => ({ port: 53, protocol }));
    const range = (cidr: string) => ({ to: [{ ipBlock: { cidr } }], ports });
    const cache = range('169.254.20.10/32');
    const pods = [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'openshift-dns' } } }];
    const cases: [number, object[], object?][] = [
      [201, [cache, { to: pods, ports: [{ port: 5353 }] }]],
      [201, ['10.96.0.0/12', '172.20.0.0/16', '34.118.224.10/32', 'fd00:10::/108', '2001:db8::a/128'].map(range)],
      ...['0.0.0.0/0', '::/0', '128.0.0.0/1', '10.0.0.0/7', '172.16.0.0/8', '2000::/3', '2001:db8::/32'].map(
        (cidr): [number, object[]] => [403, [cache, range(cidr)]],
      ),
      [403, [cache, {}]],
      [403, [{ ports }]],
      [403, [{ to: pods }]],
      [403, [{ to: pods, ports: [{ protocol: 'UDP' }] }]],
      [403, [{ to: pods, ports: [...ports, { port: 443 }] }]],
      [403, [{ to: pods, ports: [{ port: 53, endPort: 9000 }] }]],
      [403, [{ to: pods, ports: [{ port: 'dns' }] }]],
      [403, [cache], { policyTypes: ['Ingress', 'Egress'], ingress: [{}] }],
      // Without policyTypes the API server adds Ingress, which allows nothing while there is no ingress rule.
      [201, [cache], { policyTypes: undefined }],
    ];
    for (const [status, egress, more] of cases) {
      const spec = { podSelector: {}, policyTypes: ['Egress'], egress, ...more };
      const reply = await api.create({ ...openPolicy(organization), spec }, { as: alice, ...dryRun });
      expect(reply.status, `${JSON.stringify(spec)} ${reply.text}`).toBe(status);
      if (status === 403) expect(message(reply)).toContain('networkPolicy.dns');
    }
  });

  test("refuses changes to the namespace's operator labels outside an emergency", async () => {
    const { api, organization, alice, inEmergency, duringEmergency, operator } = context();
    const patch = (labels: object, as: Call['as']) =>
      api.request('PATCH', `/api/v1/namespaces/${organization}`, {
        as,
        body: { metadata: { labels } },
        contentType: 'application/merge-patch+json',
        ...dryRun,
      });
    const set = { 'quorum-operator.io/environment': 'Development' };
    const result = await api.request('PATCH', `/api/v1/namespaces/${organization}`, {
      as: operator,
      body: { metadata: { labels: set } },
      contentType: 'application/merge-patch+json',
    });
    expect(result.status, result.text).toBe(200);
    const changes = ['environment', 'consortium'].flatMap((name) =>
      [null, 'other'].map((value) => ({ [`quorum-operator.io/${name}`]: value })),
    );
    // Membership of the break-glass group is not enough without a declared emergency.
    for (const as of [alice, inEmergency]) {
      for (const change of changes) {
        const reply = await patch(change, as);
        expect(reply.status, reply.text).toBe(403);
        expect(message(reply)).toMatch(/'quorum-operator-organization-label'.*quorum-operator\.io\/\*/);
      }
    }
    await duringEmergency(async () => {
      for (const change of changes) expect((await patch(change, inEmergency)).status).toBe(200);
      expect((await patch(changes[0]!, alice)).status).toBe(403);
    });
    expect((await patch({ team: 'mine' }, alice)).status).toBe(200);
  });
}

function images(context: () => PolicyTestContext): void {
  test('requires image digests outside Development, whoever creates the pod', async () => {
    const { api, organization, operator, alice } = context();
    const environment = (value: string | null) =>
      api.request('PATCH', `/api/v1/namespaces/${organization}`, {
        as: operator,
        body: { metadata: { labels: { 'quorum-operator.io/environment': value } } },
        contentType: 'application/merge-patch+json',
      });
    const tagged = { initContainers: [{ name: 'init', image: 'registry.example/app:1' }] };
    const create = (spec: object) =>
      api.create(unmanagedPod(organization, CLIENT, spec), { as: controller('job-controller'), ...dryRun });
    expect((await create(tagged)).status).toBe(201);
    const before = unmanagedPod(organization, CLIENT, tagged);
    before.metadata.name = 'admitted-before';
    expect((await api.create(before, { as: alice })).status).toBe(201);
    for (const other of [null, 'Production']) {
      expect((await environment(other)).status).toBe(200);
      await expect.poll(async () => (await create(tagged)).status).toBe(403);
    }
    expect(message(await create(tagged))).toMatch(/'quorum-operator-image-digests'.*registry\.example\/app:1/);
    expect((await create({})).status).toBe(201);
    const update = (body: object) =>
      api.request('PATCH', objectPath(before), {
        as: alice,
        body,
        contentType: 'application/strategic-merge-patch+json',
        ...dryRun,
      });
    const setImage = (image: string) => update({ spec: { containers: [{ name: 'app', image }] } });
    const latest = await setImage('registry.example/app:latest');
    expect(latest.status, latest.text).toBe(403);
    expect(message(latest)).toMatch(/'quorum-operator-image-digests'.*: registry\.example\/app:latest$/);
    expect((await setImage(DIGEST.replaceAll('a'.repeat(64), 'b'.repeat(64)))).status).toBe(200);
    expect((await update({ metadata: { annotations: { mine: 'x' } } })).status).toBe(200);
    expect((await environment('Development')).status).toBe(200);
    await expect.poll(async () => (await create(tagged)).status).toBe(201);
  });
}

function validatorDeletion(context: () => PolicyTestContext): void {
  const quorumNode = (name: string, finalizers: string[]) => ({
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'QuorumNode',
    metadata: { name, namespace: context().organization, finalizers },
    spec: { consortiumRef: { name: 'demo' }, organization: 'alpha', environment: 'Development', role: 'Validator' },
  });

  test('admits only background deletion, by name, by collection or with the namespace', async () => {
    const { api, alice, inEmergency } = context();
    const validator = quorumNode('voted-in', [VOTE_OUT_FINALIZER]);
    const other = quorumNode('never-guarded', ['example.com/backup']);
    for (const manifest of [validator, other]) {
      await expect.poll(async () => (await api.apply(manifest)).status).toBeLessThan(300);
    }
    const remove = (path: string, options: object, as: Call['as'] = alice) =>
      api.request('DELETE', path, { as, body: { apiVersion: 'v1', kind: 'DeleteOptions', ...options } });
    const foreground = { propagationPolicy: 'Foreground', dryRun: ['All'] };
    const all = collectionPath(validator);
    await expect.poll(async () => (await remove(objectPath(validator), foreground)).status).toBe(403);
    for (const path of [objectPath(validator), all]) {
      for (const as of [alice, { user: 'alice', groups: [...alice!.groups!, ...inEmergency!.groups!] }]) {
        const reply = await remove(path, foreground, as);
        expect(reply.status, reply.text).toBe(403);
        expect(message(reply)).toMatch(/'quorum-operator-validator-deletion'.* voted-in .*--cascade=foreground/);
      }
      expect((await remove(path, { dryRun: ['All'] })).status).toBe(200);
    }
    expect((await remove(objectPath(other), foreground)).status).toBe(200);

    const removed = await remove(all, { propagationPolicy: 'Background' }, controller('namespace-controller'));
    expect(removed.status, removed.text).toBe(200);
    // Foreground deletion is also refused while the validator waits for votes, since it would stop the pod.
    expect((await remove(objectPath(validator), foreground)).status).toBe(403);
    for (const manifest of [validator, other]) {
      const released = await api.request('PATCH', objectPath(manifest), {
        body: { metadata: { finalizers: null } },
        contentType: 'application/merge-patch+json',
      });
      expect(released.status, released.text).toBe(200);
    }
  });
}
