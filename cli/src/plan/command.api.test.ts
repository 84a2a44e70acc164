import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HSMSIGNERS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { ApiClient, type Manifest, objectPath } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { deny } from '@quorum-operator/operator/test/kube/policy-testing.ts';
import { prepareCluster } from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { Manifests, transitionAt } from '../../test/plan/network.ts';
import { runPlugin } from '../../test/plugin.ts';
import { cluster } from '../base/options.ts';
import type { Plan } from './effect.ts';
import { planChanges } from './plan.ts';
import { readCluster } from './sources/cluster.ts';

const name = `pc${Date.now().toString(36)}`;
const stored = new Manifests(name);
const folder = mkdtempSync(join(tmpdir(), 'quorum-plan-'));
const alpha = `${name}-alpha`;
let api: ApiClient;
let admin: KubeClient;

/** The chart's roles of each user, bound in alpha's namespace or cluster-wide. */
const USERS = {
  auditor: [['auditor']],
  editor: [['editor', alpha], ['consortium-viewer']],
} as const;

async function create(manifest: Manifest): Promise<void> {
  const { status, text } = await api.apply(manifest);
  expect(status, text).toBeLessThan(300);
}

async function createUser(user: keyof typeof USERS): Promise<void> {
  const documents = parseAllDocuments(readFileSync(join(repository, 'install.yaml'), 'utf8'));
  await create({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: user, namespace: name } });
  for (const [role, namespace] of USERS[user]) {
    const { rules, apiVersion } = documents
      .find((one) => one.getIn(['metadata', 'name']) === `quorum-operator-${role}`)!
      .toJS();
    const metadata = { name: `${name}-${role}` };
    await create({ apiVersion, kind: 'ClusterRole', metadata, rules });
    await create({
      apiVersion,
      kind: namespace ? 'RoleBinding' : 'ClusterRoleBinding',
      metadata: { ...metadata, namespace },
      roleRef: { kind: 'ClusterRole', ...metadata },
      subjects: [{ kind: 'ServiceAccount', name: user, namespace: name }],
    });
  }
  const reply = await api.request('POST', `/api/v1/namespaces/${name}/serviceaccounts/${user}/token`, {
    body: { spec: {} },
  });
  const config = parse(readFileSync(apiServer().kubeconfig, 'utf8'));
  config.users[0].user = { token: JSON.parse(reply.text).status.token };
  writeFileSync(join(folder, user), stringify(config));
}

beforeAll(async () => {
  admin = await prepareCluster(apiServer().kubeconfig, name);
  api = new ApiClient(apiServer().kubeconfig);
  for (const one of ['alpha', 'bravo', 'charlie', 'delta'])
    await create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: `${name}-${one}` } });
  for (const manifest of stored.all) await create(manifest);
  const lastBlock = { number: 5000, time: new Date().toISOString() };
  await admin.patch(
    QUORUMNODES,
    stored.named('alpha-member').metadata,
    { status: { lastBlock } },
    { subresource: 'status' },
  );
  const storageClass = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    provisioner: 'example.com/none',
    metadata: { name },
  };
  await api.request('POST', '/apis/storage.k8s.io/v1/storageclasses', { body: storageClass });
  const spec = { storageClassName: name, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  await create({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data-alpha-member-0', namespace: alpha },
    spec,
  });
  await Promise.all([createUser('auditor'), createUser('editor')]);
});

afterAll(async () => {
  for (const manifest of stored.all) await api.request('DELETE', objectPath(manifest));
  await api.request('DELETE', `/apis/storage.k8s.io/v1/storageclasses/${name}`);
  api.close();
  await admin.close();
  rmSync(folder, { recursive: true });
});

/** Plans as a user, and checks that no request reads a Secret or writes. An editor has only alpha's manifests. */
async function plan(user: keyof typeof USERS, edit: (network: Manifests) => unknown, options = {}): Promise<Plan> {
  const edited = stored.copy();
  edit(edited);
  if (user === 'editor') edited.all = edited.all.filter(({ metadata }) => metadata.namespace === alpha);
  const client = cluster({ kubeconfig: join(folder, user) });
  const send = vi.spyOn(client, 'send');
  const result = await planChanges(await readCluster(client, edited.input), edited.input, options).finally(() =>
    client.close(),
  );
  const calls = send.mock.calls.map(([call]) => call);
  expect(calls.length).toBeGreaterThan(4);
  expect(
    calls.filter(
      ({ method, path, query }) => path.includes('secrets') || (method !== 'GET' && query?.dryRun !== 'All'),
    ),
  ).toEqual([]);
  return result;
}

const reasons = ({ effects }: Plan): string[] => effects.map(({ reason }) => reason);

test('the command exits with 0, 3, 4 and 1 for no change, safe changes, dangerous changes and errors', async () => {
  const runs = [{}, { image: 'quorum:2' }, { deletionPolicy: 'Delete' }, { imagee: 'quorum:2' }].map((fields) => {
    const edited = stored.copy();
    edited.set('bravo-member', fields);
    return runPlugin(['plan', '-f', '-', '-o', 'json', '--kubeconfig', join(folder, 'auditor')], {}, edited.text);
  });
  const results = (await Promise.all(runs)).map(({ code, stdout, stderr }) => [
    code,
    stderr || JSON.parse(stdout).outcome,
  ]);
  expect(results).toEqual([
    [0, 'NoChange'],
    [3, 'Safe'],
    [4, 'Dangerous'],
    [1, 'Error'],
  ]);
});

test.each(['auditor', 'editor'] as const)('an %s learns that a volume cannot grow', async (user) => {
  const result = await plan(user, (network) => network.set('alpha-member', { storage: { size: '2Gi' } }));
  expect(reasons(result)).toEqual(['VolumeNotGrown']);
});

test('a transition at a block that has passed is refused, with the earliest block', async () => {
  const result = await plan('auditor', (network) => network.set(name, { transitions: [transitionAt(4000)] }));
  expect(reasons(result)).toEqual(['TransitionRefused', 'EarliestTransition']);
  const { margin, earliest } = result.effects[1]!.details as Manifest;
  expect(earliest - margin).toBeGreaterThan(5000);
});

test("an editor's dry run finds an admission policy, and leaves the resource as it is", async () => {
  const edit = (network: Manifests) => network.set('alpha-member', { image: 'quorum:2' });
  expect(reasons(await plan('editor', edit))).toEqual(['Restart']);
  expect((await admin.get(QUORUMNODES, stored.named('alpha-member').metadata))?.spec.image).toBeUndefined();
  await deny(admin, alpha, QUORUMNODES);
  expect(reasons(await plan('editor', edit))).toEqual(['RefusedByCluster']);
  const pruned = await plan('editor', (network) => network.remove('alpha-member'), { prune: true });
  expect([reasons(pruned), pruned.changes]).toEqual([['RefusedByCluster'], []]);
});

test("--prune covers only the namespaces of an organization's manifests, and deletes nothing", async () => {
  const result = await plan('editor', (network) => network.remove('alpha-member'), { prune: true });
  expect(result.changes).toEqual([{ action: 'delete', resource: `QuorumNode ${alpha}/alpha-member`, fields: [] }]);
  expect((await admin.get(QUORUMNODES, stored.named('alpha-member').metadata))?.metadata).not.toHaveProperty(
    'deletionTimestamp',
  );
});

test('manifests for a namespace that the user may not read are an error, and are not taken for new', async () => {
  const client = cluster({ kubeconfig: join(folder, 'editor') });
  await expect(readCluster(client, stored.input).finally(() => client.close())).rejects.toThrow(
    /lacks permission to list/,
  );
});

test('a rollout that was paused by hand stays paused, as after kubectl apply', async () => {
  const { metadata } = stored.named('charlie-validator');
  await admin.patch(QUORUMNODES, metadata, { spec: { rollout: { paused: true } } }, { fieldManager: 'kubectl-quorum' });
  expect((await plan('auditor', () => {})).outcome).toBe('NoChange');
  expect(reasons(await plan('auditor', (network) => network.set(metadata.name, { image: 'quorum:2' })))).toEqual([
    'RolloutWaiting',
  ]);
});

test('an edit of policies waits for the administrator quorum only where that is on', async () => {
  const condition = {
    type: 'ChangesConfirmed',
    status: 'True',
    reason: 'ChangesConfirmed',
    message: '',
    lastTransitionTime: '2027-01-01T00:00:00Z',
  };
  await admin.patch(
    HSMSIGNERS,
    stored.named('bravo-signer').metadata,
    { status: { conditions: [condition] } },
    { subresource: 'status' },
  );
  const result = await plan('auditor', (network) =>
    ['alpha', 'bravo'].map((one) => network.named(`${one}-signer`).spec.policies[0].roles.push('intern')),
  );
  expect(reasons(result).filter((reason) => /^[A-Z]/.test(reason))).toEqual(['NoQuorum', 'ChangesPending']);
});
