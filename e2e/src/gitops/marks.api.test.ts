import { mkdir, writeFile } from 'node:fs/promises';
import { ARGO_SYNC_OPTIONS, FLUX_PRUNE, NO_PRUNE_MARKS } from '@quorum-operator/common/api/marks.ts';
import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import { connect, type KubeClient } from '@quorum-operator/common/kube/client.ts';
import { NAMESPACES, PERSISTENTVOLUMECLAIMS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { ApiClient, type Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { type ApiServer, startApiServer } from '@quorum-operator/common/test/api-server/api-server.ts';
import { waitForCrds } from '@quorum-operator/common/test/established-crds.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { protectionController } from '@quorum-operator/operator/controllers/protection/controller.ts';
import {
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { findHelm, helm, render } from '@quorum-operator/tools/chart/helm.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const namespace = 'net-alpha';
const MANAGED_BY = 'app.kubernetes.io/managed-by';
const managedLabels = (instance: string): object => ({
  'app.kubernetes.io/managed-by': 'quorum-operator',
  'app.kubernetes.io/instance': instance,
});
const secret = (name: string, labels = {}): Manifest => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, namespace, labels },
});
const claim = (name: string, labels = {}): Manifest => ({
  ...secret(name, labels),
  kind: 'PersistentVolumeClaim',
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
});
const organization = (name: string, annotations?: object): Manifest => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: {
    name: `net-${name}`,
    annotations,
    labels: { 'quorum-operator.io/consortium': 'net', 'quorum-operator.io/organization': name },
  },
});
const inGit = [organization('bravo', { [ARGO_SYNC_OPTIONS]: 'Validate=false' }), organization('charlie')];

/** Objects without no-prune annotations, as left by a restore or the user. */
const unmarked: [ResourceType, Manifest][] = [
  [SECRETS, secret('retired-nodekey', managedLabels('retired'))],
  [SECRETS, secret('reader-nodekey')],
  [SECRETS, { ...secret('my-key'), immutable: true }],
  [SECRETS, secret('box-database', managedLabels('box'))],
  [SECRETS, secret('old-g2', { ...managedLabels('gone'), 'quorum-operator.io/tessera-key': 'default' })],
  [PERSISTENTVOLUMECLAIMS, claim('old-chain')],
  [PERSISTENTVOLUMECLAIMS, claim('data-hsm-postgres-0')],
  [PERSISTENTVOLUMECLAIMS, claim('data-box-0', managedLabels('box'))],
];

let server: ApiServer;
let api: ApiClient;
let client: KubeClient;
let operator: TestOperator;

const live = async (type: ResourceType, name: string): Promise<KubeObject | undefined> =>
  client.get(type, type.namespaced ? { namespace, name } : { name });
const annotations = async (type: ResourceType, name: string): Promise<object | undefined> =>
  (await live(type, name))?.metadata.annotations;

async function create(manifests: Manifest[]): Promise<void> {
  for (const manifest of manifests) {
    const reply = await api.create(manifest);
    expect(reply.status, reply.text).toBe(201);
  }
}

async function syncFromGit(): Promise<void> {
  for (const manifest of inGit) await api.apply(manifest, { query: { fieldManager: 'argocd-controller' } });
}

/** Needs its own API server: the operator runs with its ServiceAccount under all policies of the chart. */
describe.skipIf(findHelm() === undefined)('no-prune marks, with helm', () => {
  beforeAll(async () => {
    const { kubectl } = await ensurePrograms(['kubectl'], () => {});
    server = await startApiServer({ name: 'marks', auditReads: false });
    const asAdministrator = (...args: string[]) => run(kubectl, ['--kubeconfig', server.kubeconfig, ...args]);
    api = new ApiClient(server.kubeconfig);
    client = connect({ kubeconfig: server.kubeconfig });
    await asAdministrator('create', 'namespace', 'quorum-system');
    await create(await render());
    await waitForCrds((args) => asAdministrator(...args));
    await syncFromGit();
    const consortium = testConsortium('net');
    consortium.spec.organizations.push({ name: 'charlie' });
    await create([
      organization('alpha', { [ARGO_SYNC_OPTIONS]: 'PruneLast=true' }),
      ...unmarked.map(([, manifest]) => manifest),
      secret('my-pins'),
      secret('reader-tls', managedLabels('reader')),
      claim('shop'),
      consortium,
      testMember('net', 'QuorumNode', 'reader', { role: 'Member', adopt: { claimName: 'old-chain' } }),
      testMember('net', 'TesseraNode', 'box', {
        keys: [{ name: 'default', secretRef: { name: 'my-key' } }],
        database: { embedded: {} },
      }),
      testMember('net', 'HsmSigner', 'hsm', {
        module: { path: '/usr/lib/softhsm/libsofthsm2.so' },
        token: { label: 'hsm', pinSecretRef: { name: 'my-pins' } },
        database: { provision: {} },
      }),
    ]);
    const config = JSON.parse((await asAdministrator('config', 'view', '--raw', '-o', 'json')).stdout);
    const { stdout: token } = await asAdministrator('create', 'token', 'quorum-operator', '-n', 'quorum-system');
    config.users[0].user = { token: token.trim() };
    await writeFile(`${server.kubeconfig}.operator`, JSON.stringify(config));
    operator = await startOperator(`${server.kubeconfig}.operator`, 'quorum-system', [protectionController]);
  }, 300_000);

  afterAll(async () => {
    await operator?.stop();
    await client?.close();
    api?.close();
    await server?.stop();
  });

  test.each(unmarked.map(([type, { metadata }]) => [type.kind, metadata.name, type] as const))(
    '%s %s is marked',
    async (_, name, type) => {
      await expect.poll(() => annotations(type, name), { timeout: 50_000 }).toEqual(NO_PRUNE_MARKS);
    },
  );

  test('marks new keys and PVCs, and no other objects', async () => {
    await create([claim('data-later-0', managedLabels('later'))]);
    await expect.poll(() => annotations(PERSISTENTVOLUMECLAIMS, 'data-later-0')).toEqual(NO_PRUNE_MARKS);
    for (const name of ['organization-ca', 'alpha-validator-nodekey']) {
      await expect.poll(() => annotations(SECRETS, name)).toMatchObject(NO_PRUNE_MARKS);
    }
    expect(await annotations(SECRETS, 'reader-tls')).toBeUndefined();
    expect(await annotations(PERSISTENTVOLUMECLAIMS, 'shop')).toBeUndefined();
  });

  test('marks a PIN Secret only after its PINs have unlocked the token', async () => {
    expect(await annotations(SECRETS, 'my-pins')).toBeUndefined();
    const present = {
      type: 'TokenPresent',
      status: 'True',
      reason: 'TokenPresent',
      message: '',
      observedGeneration: 1,
      lastTransitionTime: '2026-01-01T00:00:00Z',
    };
    await client.patch(
      HSMSIGNERS,
      { namespace, name: 'hsm' },
      { status: { conditions: [present] } },
      { subresource: 'status' },
    );
    await expect.poll(() => annotations(SECRETS, 'my-pins')).toEqual(NO_PRUNE_MARKS);
  });

  test("merges marks with the user's sync options, and keeps them and a deletion confirmation on the next apply", async () => {
    const marks = { [ARGO_SYNC_OPTIONS]: 'PruneLast=true,Prune=false,Delete=false', [FLUX_PRUNE]: 'disabled' };
    await expect.poll(() => annotations(NAMESPACES, namespace)).toMatchObject(marks);
    const consent = { 'quorum-operator.io/confirm-deletion': namespace };
    await client.patch(
      NAMESPACES,
      { name: namespace },
      { metadata: { annotations: { ...consent, 'quorum-operator.io/applied': null } } },
      { fieldManager: 'kubectl-annotate' },
    );
    await expect.poll(() => annotations(NAMESPACES, namespace)).toHaveProperty(['quorum-operator.io/applied']);
    expect(await annotations(NAMESPACES, namespace)).toMatchObject({ ...marks, ...consent });
  });

  test('marks a Namespace that a GitOps tool applies, and the next sync changes nothing', async () => {
    await expect.poll(() => annotations(NAMESPACES, 'net-charlie')).toMatchObject(NO_PRUNE_MARKS);
    await expect
      .poll(() => annotations(NAMESPACES, 'net-bravo'))
      .toMatchObject({ [ARGO_SYNC_OPTIONS]: 'Validate=false', [FLUX_PRUNE]: 'disabled' });
    const versions = () =>
      Promise.all(inGit.map(async ({ metadata }) => (await live(NAMESPACES, metadata.name))?.metadata.resourceVersion));
    const before = await versions();
    await syncFromGit();
    expect(await versions()).toEqual(before);
  });

  test("lets a team's Helm chart upgrade its Namespaces, also one that is labelled as managed by the operator", async () => {
    const chart = `${server.kubeconfig}.chart`;
    const names = ['team-alpha', 'team-bravo'];
    const identity = (name: string): Record<string, string> => ({
      'quorum-operator.io/consortium': 'team',
      'quorum-operator.io/organization': name.slice('team-'.length),
    });
    const manifest = (name: string, labels: Record<string, string>): KubeObject => ({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name, labels: { ...identity(name), ...labels } },
    });
    await mkdir(`${chart}/templates`, { recursive: true });
    await writeFile(`${chart}/Chart.yaml`, JSON.stringify({ apiVersion: 'v2', name: 'team', version: '1.0.0' }));
    for (const name of names)
      await writeFile(
        `${chart}/templates/${name}.yaml`,
        JSON.stringify(manifest(name, { revision: '{{ .Release.Revision }}' })),
      );
    const upgrade = async (): Promise<void> => {
      const { code, stderr } = await helm(['upgrade', '--install', 'team', chart, '--kubeconfig', server.kubeconfig]);
      expect(code, stderr).toBe(0);
    };
    const labelsOf = async (name: string): Promise<object | undefined> =>
      (await live(NAMESPACES, name))?.metadata.labels;
    const enforced = { 'pod-security.kubernetes.io/enforce': 'restricted' };

    await upgrade();
    await operator.deps.applier.apply(NAMESPACES, manifest('team-bravo', { [MANAGED_BY]: 'quorum-operator' }));
    await create([testConsortium('team')]);
    for (const name of names) await expect.poll(() => labelsOf(name)).toMatchObject(enforced);
    for (const revision of ['2', '3']) {
      await upgrade();
      for (const name of names)
        expect(await labelsOf(name)).toMatchObject({ ...enforced, [MANAGED_BY]: 'Helm', revision });
    }
    for (const name of names) await expect.poll(() => annotations(NAMESPACES, name)).toMatchObject(NO_PRUNE_MARKS);
  });

  test('lets another tool take the managed-by label of a Namespace', async () => {
    expect((await live(NAMESPACES, namespace))?.metadata.labels?.[MANAGED_BY]).toBe('quorum-operator');
    const metadata = { labels: { [MANAGED_BY]: 'terraform' }, annotations: { 'quorum-operator.io/applied': null } };
    await client.patch(NAMESPACES, { name: namespace }, { metadata });
    await expect.poll(() => annotations(NAMESPACES, namespace)).toHaveProperty(['quorum-operator.io/applied']);
    expect((await live(NAMESPACES, namespace))?.metadata.labels).toMatchObject(metadata.labels);
  });
});
