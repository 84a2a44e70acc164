import {
  CHECKLISTREPORTS,
  CONSORTIUMS,
  HSMSIGNERS,
  QUORUMBACKUPS,
  QUORUMNODES,
  TESSERANODES,
} from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CONFIGMAPS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import {
  type KubeObject,
  keyOf,
  type ResourceType,
  type ResourceWithStatus,
} from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../test/workload/operator-testing.ts';
import { listForMetrics } from '../domain/directory/accepted.ts';
import { allNodes, storedDirectory } from '../domain/directory/directory.ts';
import { nodesOf } from '../domain/rollout/other-nodes.ts';
import { CHECKLIST_STATUS } from '../domain/status-writer.ts';
import { getCondition } from '../runtime/conditions.ts';
import { gather as gatherBackup } from './backup/gather.ts';
import { Checklist } from './checklist/controller.ts';
import { hsmSignerController } from './hsm-signer/controller.ts';
import { quorumNodeController } from './quorum-node/controller.ts';
import { tesseraNodeController } from './tessera-node/controller.ts';

const consortium = `rejected-${Date.now().toString(36)}`;
const namespace = `${consortium}-alpha`;
const WAIT = { timeout: 30_000 };
const MEMBER = { role: 'Member' };
const FOREIGN_TESSERA = { tesseraRef: { name: 'tessera', namespace: `${consortium}-bravo` } };
const BACKUP = {
  recipients: [`age1${'q'.repeat(58)}`],
  destination: { volume: { claimName: 'backups' } },
  contents: ['NodeKeys', 'TesseraKeys', 'SignerToken'],
};
const tessera = (secret: string) => ({
  keys: [{ name: 'main', secretRef: { name: secret, generate: true } }],
  database: { embedded: {} },
});
const REJECTED: readonly [ResourceType<ResourceWithStatus>, string, object, string][] = [
  [HSMSIGNERS, 'stray-signer', { organization: 'bravo' }, 'NamespaceMismatch'],
  [HSMSIGNERS, 'tessera', {}, 'NameConflict'],
  [QUORUMNODES, 'bravo-validator', { role: 'Validator', organization: 'bravo' }, 'NamespaceMismatch'],
  [QUORUMNODES, 'suspended', { ...MEMBER, organization: 'bravo', suspend: true }, 'Suspended'],
  [QUORUMNODES, 'unknown', { ...MEMBER, organization: 'zulu' }, 'OrganizationUnknown'],
  [QUORUMNODES, 'elsewhere', { ...MEMBER, consortiumRef: { name: 'absent' } }, 'ConsortiumNotFound'],
  [QUORUMNODES, 'invalid', { ...MEMBER, ...FOREIGN_TESSERA }, 'TesseraMismatch'],
  [TESSERANODES, 'member', tessera('a'), 'NameConflict'],
  [TESSERANODES, 'segment', { ...tessera('b'), segment: 'Namespace' }, 'NamespaceMismatch'],
];

let client: KubeClient;
let operator: TestOperator;
let checklist: Checklist;
const everListed = new Set<string>();

const cached = <T extends KubeObject>(type: ResourceType<T>, name: string) =>
  operator.deps.informers.of(type).get({ namespace, name });
const create = (type: ResourceType, name: string, spec: object) =>
  client.create(type, testMember(consortium, type.kind, name, spec));
const reasonOf = (type: ResourceType<ResourceWithStatus>, name: string) =>
  getCondition(cached(type, name)?.status?.conditions, 'Ready')?.reason;
const directory = () => storedDirectory([cached(CONFIGMAPS, `${consortium}-members`)]);
const nodeNames = () => nodesOf(operator.deps.informers, consortium).map(({ metadata }) => metadata.name);
const observeBackup = () => gatherBackup(operator.deps, cached(QUORUMBACKUPS, 'nightly')!, true);

async function checkedResources(): Promise<string[]> {
  const found = operator.deps.informers.consortiums.get({ name: consortium })!;
  // Without pods, the Consortium never becomes Ready, which the checklist waits for.
  await checklist.reconcile({ ...found, status: { ...found.status, observedGeneration: 1 } });
  const report = await client.get(CHECKLISTREPORTS, { name: consortium });
  const rows = report?.controls.flatMap(({ scopes }) => scopes.map(({ kind, name }) => `${kind}/${name}`));
  return [...new Set(rows)].filter((row) => /^(QuorumNode|TesseraNode|HsmSigner)/.test(row)).sort();
}

beforeAll(async () => {
  const { kubeconfig } = apiServer();
  client = await prepareCluster(kubeconfig, consortium);
  operator = await startOperator(kubeconfig, consortium, [
    quorumNodeController,
    tesseraNodeController,
    hsmSignerController,
  ]);
  checklist = new Checklist(operator.deps);
  operator.deps.informers.of(CONFIGMAPS).onChange(() => {
    for (const { name } of directory()?.organizations.flatMap(({ tesseras }) => tesseras) ?? []) everListed.add(name);
  });
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await until(directory, 'the namespace is prepared', WAIT.timeout);
  await create(QUORUMNODES, 'member', MEMBER);
  await create(TESSERANODES, 'tessera', tessera('key'));
  await create(QUORUMBACKUPS, 'nightly', BACKUP);
  await create(QUORUMBACKUPS, 'stray', { ...BACKUP, organization: 'bravo' });
  await until(
    () => cached(STATEFULSETS, 'member') && cached(STATEFULSETS, 'tessera') && cached(QUORUMBACKUPS, 'stray'),
    'the workloads exist',
    WAIT.timeout,
  );
  for (const [type, name, spec] of REJECTED) await create(type, name, spec);
  for (const [type, name, , reason] of REJECTED)
    await until(() => reasonOf(type, name) === reason, `${name} reports ${reason}`, WAIT.timeout);
});

afterAll(async () => {
  await operator.stop();
  await client.close();
});

it('gives rejected resources no checklist row', async () => {
  await expect.poll(checkedResources, WAIT).toEqual(['QuorumNode/member', 'TesseraNode/tessera']);
});

it('removes the stored checklist results of a rejected resource', async () => {
  const signer = () => cached(HSMSIGNERS, 'stray-signer')!;
  const results = { passing: 1, failing: 0, attested: 0, notApplicable: 0, failingIds: [] };
  await expect
    .poll(async () => {
      await operator.deps.status.write(HSMSIGNERS, signer(), { checklist: results }, CHECKLIST_STATUS);
      return signer().status?.checklist;
    }, WAIT)
    .toEqual(results);
  await expect.poll(() => checkedResources().then(() => signer().status?.checklist), WAIT).toBeUndefined();
  expect(reasonOf(HSMSIGNERS, 'stray-signer')).toBe('NamespaceMismatch');
});

it('leaves rejected nodes out of votes, rollouts and recovery', () => {
  expect(nodeNames()).toEqual(['member']);
});

it('does not block a backup on the missing keys of rejected resources', async () => {
  const { missing, sources } = await observeBackup();
  expect(missing.filter(({ what }) => what === 'source')).toEqual([]);
  expect(sources.map(({ name }) => name)).toEqual(['member-nodekey', 'key']);
});

it('does not label the metrics of a misplaced backup with the organization that it names', () => {
  const backups = listForMetrics(operator.deps.informers, QUORUMBACKUPS).filter(
    ({ metadata }) => metadata.namespace === namespace,
  );
  expect(Object.fromEntries(backups.map(({ metadata, spec }) => [metadata.name, spec.organization]))).toEqual({
    nightly: 'alpha',
    stray: '',
  });
});

it('keeps checking, listing and backing up a node that became invalid after it started', async () => {
  await client.patch(QUORUMNODES, keyOf(cached(QUORUMNODES, 'member')!), { spec: FOREIGN_TESSERA });
  await expect.poll(() => reasonOf(QUORUMNODES, 'member'), WAIT).toBe('TesseraMismatch');
  expect(nodeNames()).toEqual(['member']);
  await expect.poll(checkedResources, WAIT).toContain('QuorumNode/member');
  expect((await observeBackup()).nodes.map(({ metadata }) => metadata.name)).toEqual(['member']);
});

it('starts a corrected node and a new Tessera, and never lists a rejected Tessera as a peer', async () => {
  await client.patch(QUORUMNODES, { namespace, name: 'invalid' }, { spec: { tesseraRef: null } });
  await create(TESSERANODES, 'second', tessera('second-key'));
  await expect.poll(() => cached(STATEFULSETS, 'invalid') && cached(STATEFULSETS, 'second'), WAIT).toBeDefined();
  expect(allNodes(directory()!).map(({ name }) => name)).toEqual([
    'alpha-validator',
    'invalid',
    'member',
    'bravo-validator',
  ]);
  expect([...everListed]).toEqual(['tessera', 'second']);
});
