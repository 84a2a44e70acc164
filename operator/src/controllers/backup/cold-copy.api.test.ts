import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, QUORUMBACKUPS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Job } from '@quorum-operator/common/kube/manifests.ts';
import { JOBS, LEASES, PODS, SECRETS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { objectsIn } from '../../../test/kube/objects.ts';
import { shortenRequeues } from '../../../test/kube/requeues.ts';
import { servingPodStatus } from '../../../test/quorum-node/testing.ts';
import { SealingGateways } from '../../../test/rollout/sealing-gateways-fixture.ts';
import { applyDefaultAccount, createBackupsClaim } from '../../../test/workload/namespace-setup.ts';
import {
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../test/workload/operator-testing.ts';
import { leaseName } from '../../domain/rollout/consortium-lock.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { quorumNodeController } from '../quorum-node/controller.ts';
import { quorumBackupController } from './controller.ts';

const unique = Date.now().toString(36);
const consortium = `cc${unique}`;
const namespace = `${consortium}-alpha`;
const operatorNamespace = `cc-operator-${unique}`;
const [VALIDATOR, MEMBER] = ['alpha-validator', 'alpha-member'];
const RECIPIENT = 'age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p';

const gateways = new SealingGateways();

let client: KubeClient;
let operator: TestOperator;

const { get, setStatus } = objectsIn(() => client, namespace);
const reason = async (type: ResourceType<QuorumNode | QuorumBackup>, name: string) =>
  getCondition((await get(type, name))?.status?.conditions, 'Ready')?.reason;
const holder = async () => (await get(LEASES, leaseName(consortium), operatorNamespace))?.spec?.holderIdentity ?? '';
const replicas = (wanted: number) =>
  until(
    async () => (await get(STATEFULSETS, MEMBER))?.spec.replicas === wanted,
    `the member has ${wanted} pods`,
    40_000,
  );
const start = () =>
  startOperator(apiServer().kubeconfig, operatorNamespace, [quorumNodeController, quorumBackupController], gateways);
const jobOf = (backup: string) =>
  until(
    async () => {
      const name = (await get(QUORUMBACKUPS, backup))?.status?.copy?.name;
      return name === undefined ? undefined : get(JOBS, name);
    },
    `a Job of ${backup}`,
    40_000,
  );

/** Stands in for the StatefulSet controller: marks the current generation as observed. */
async function markObserved(name: string): Promise<void> {
  const { metadata } = (await get(STATEFULSETS, name))!;
  await setStatus(STATEFULSETS, name, { observedGeneration: metadata.generation, updateRevision: 'one', replicas: 1 });
}
async function createPod(name: string): Promise<void> {
  await markObserved(name);
  const pod = podOf((await get(STATEFULSETS, name))!);
  pod.metadata.labels = { ...pod.metadata.labels, 'controller-revision-hash': 'one' };
  pod.spec.terminationGracePeriodSeconds = 0;
  await client.create(PODS, pod);
  await setStatus(PODS, `${name}-0`, servingPodStatus);
  await until(async () => (await reason(QUORUMNODES, name)) === 'Serving', `${name} serves`, 60_000);
}
async function stopPod(): Promise<void> {
  await replicas(0);
  await markObserved(MEMBER);
  await client.delete(PODS, { namespace, name: `${MEMBER}-0` });
}
/** Creates the Job's pod if needed, and sets the state of its `copy` container. */
async function setCopyState(job: Job, state: object): Promise<void> {
  const { name } = job.metadata;
  const { template } = job.spec;
  if (!(await get(PODS, name)))
    await client.create(PODS, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace, labels: { ...template.metadata!.labels, 'batch.kubernetes.io/job-name': name } },
      spec: template.spec,
    });
  const status = { name: 'copy', image: 'i', imageID: '', ready: false, restartCount: 0, state };
  await setStatus(PODS, name, { phase: 'Pending', initContainerStatuses: [status] });
}
const ended = { terminated: { exitCode: 0, reason: 'Completed' } };

const wanted = (name: string, node: string) =>
  client.create(
    QUORUMBACKUPS,
    testMember(consortium, 'QuorumBackup', name, {
      recipients: [RECIPIENT],
      destination: { volume: { claimName: 'backups' } },
      contents: ['NodeKeys'],
      chainData: { nodeRef: { name: node }, method: 'ColdCopy' },
    }),
  );

shortenRequeues();

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  operator = await start();
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await until(() => client.get(SECRETS, { namespace, name: `${VALIDATOR}-nodekey` }), 'the namespace is prepared');
  await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', VALIDATOR, { role: 'Validator' }));
  await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', MEMBER, { role: 'Member' }));
  await applyDefaultAccount(client, namespace);
  await createBackupsClaim(client, namespace);
  for (const name of [VALIDATOR, MEMBER]) {
    await until(() => get(STATEFULSETS, name), `StatefulSet ${name}`, 30_000);
    await createPod(name);
  }
}, 180_000);
afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

describe('a cold copy of chain data', { timeout: 180_000 }, () => {
  it('refuses to stop a validator when a member node exists', async () => {
    await wanted('wrong', VALIDATOR);
    await until(async () => (await reason(QUORUMBACKUPS, 'wrong')) === 'ChainCopyNotReady', 'refused', 30_000);
    expect((await get(QUORUMBACKUPS, 'wrong'))?.status?.copy).toBeUndefined();
    expect((await get(STATEFULSETS, VALIDATOR))?.spec.replicas).toBe(1);
    await client.delete(QUORUMBACKUPS, { namespace, name: 'wrong' });
  });

  it('stops the member under the rollout lock, and creates no Job until its pod is gone', async () => {
    await wanted('cold', MEMBER);
    await replicas(0);
    expect(await holder()).toBe(`${namespace}/${MEMBER}`);
    const { copy } = (await get(QUORUMBACKUPS, 'cold'))!.status!;
    expect(copy).toMatchObject({ node: MEMBER, block: expect.any(Number) });
    expect(await get(JOBS, copy!.name)).toBeUndefined();
  });

  it('resumes after an operator restart with a Job that mounts the volume read-only and runs geth', async () => {
    await operator.stop();
    await stopPod();
    operator = await start();
    const { spec } = (await jobOf('cold')).spec.template;
    const containers = spec.initContainers!;
    expect(containers.map(({ name }) => name)).toEqual(['copy', 'write', 'unpack', 'head']);
    expect(containers[0]!.volumeMounts).toContainEqual(expect.objectContaining({ name: 'chain', readOnly: true }));
    expect(containers[3]!.image).toBe('test.local/quorum:1');
    expect(spec.volumes).toContainEqual({
      name: 'chain',
      persistentVolumeClaim: { claimName: `data-${MEMBER}-0`, readOnly: true },
    });
  });

  it('restarts the node when the copy finishes, even if the operator was down at that time', async () => {
    const job = await jobOf('cold');
    await setCopyState(job, { running: {} });
    await until(async () => (await reason(QUORUMBACKUPS, 'cold')) === 'BackupRunning', 'the backup is running', 30_000);
    expect((await get(STATEFULSETS, MEMBER))?.spec.replicas).toBe(0);
    expect((await get(QUORUMBACKUPS, 'cold'))?.status?.copy?.name).toBe(job.metadata.name);
    await operator.stop();
    await setCopyState(job, ended);
    operator = await start();
    await replicas(1);
    expect((await get(QUORUMBACKUPS, 'cold'))?.status?.copy).toBeUndefined();
    await createPod(MEMBER);
    await until(async () => (await holder()) === '', 'the lock is released', 60_000);
  });

  it('restarts the node when the QuorumBackup is deleted during the copy', async () => {
    await client.delete(QUORUMBACKUPS, { namespace, name: 'cold' });
    await wanted('dropped', MEMBER);
    await stopPod();
    await jobOf('dropped');
    await client.delete(QUORUMBACKUPS, { namespace, name: 'dropped' });
    await replicas(1);
    await createPod(MEMBER);
    await until(async () => (await holder()) === '', 'the lock is released', 60_000);
  });

  it('aborts the copy when the chain has halted and recovery needs the rollout lock', async () => {
    await wanted('halted', MEMBER);
    await stopPod();
    const job = await jobOf('halted');
    await setCopyState(job, { running: {} });
    const progress = async (status: string, reason: string) => {
      const { status: before } = (await client.get(CONSORTIUMS, { name: consortium }))!;
      const others = (before?.conditions ?? []).filter(({ type }) => type !== 'ChainProgressing');
      const condition = {
        type: 'ChainProgressing',
        status,
        reason,
        message: '',
        lastTransitionTime: '2026-01-01T00:00:00Z',
      };
      const conditions = [...others, condition];
      await client.patch(CONSORTIUMS, { name: consortium }, { status: { conditions } }, { subresource: 'status' });
    };
    await progress('False', 'ChainHalted');
    await replicas(1);
    const { status } = (await get(QUORUMBACKUPS, 'halted'))!;
    expect(status?.copy).toBeUndefined();
    expect(status?.lastFailure?.message).toContain('halted');
    expect(await get(JOBS, job.metadata.name)).toBeUndefined();
    await progress('True', 'BlocksArrive');
    await client.delete(QUORUMBACKUPS, { namespace, name: 'halted' });
    await createPod(MEMBER);
    await until(async () => (await holder()) === '', 'the lock is released', 60_000);
  });

  it('restarts the node when the node is suspended during the copy', async () => {
    await wanted('held', MEMBER);
    await stopPod();
    await client.patch(QUORUMNODES, { namespace, name: MEMBER }, { spec: { suspend: true } });
    await replicas(1);
  });
});
