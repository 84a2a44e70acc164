import { REQUEST_ANNOTATION } from '@quorum-operator/common/api/backup.ts';
import { CONSORTIUMS, QUORUMBACKUPS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import {
  CONFIGMAPS,
  EVENTS,
  JOBS,
  NETWORKPOLICIES,
  PERSISTENTVOLUMECLAIMS,
  PODS,
  SECRETS,
  SERVICEACCOUNTS,
} from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { finishJob } from '../../../test/backup/finish-job.ts';
import { untilCached } from '../../../test/kube/cached.ts';
import { shortenRequeues } from '../../../test/kube/requeues.ts';
import { applyDefaultAccount, claimNamespace, createBackupsClaim } from '../../../test/workload/namespace-setup.ts';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../test/workload/operator-testing.ts';
import { backupSelector } from '../../domain/backup/parent.ts';
import { VOTE_OUT_FINALIZER } from '../../domain/voting/voters.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { observeDestination } from '../checklist/probes/destination-checks.ts';
import { decideAbort } from './cold-copy.ts';
import { quorumBackupController } from './controller.ts';
import { gather } from './gather.ts';

const unique = Date.now().toString(36);
const consortium = `qb${unique}`;
const namespace = `${consortium}-alpha`;
const DESTINATION_CHECKS = `${labels.instance}=nightly,${labels.component}=backup-look`;
const RECIPIENT = 'age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p';

let client: KubeClient;
let operator: TestOperator;

const get = <T extends KubeObject>(type: ResourceType<T>, name: string) => client.get(type, { namespace, name });
const state = async (name = 'nightly') => (await get(QUORUMBACKUPS, name))?.status;
const becomes = (reason: string, type = 'Ready', name = 'nightly') =>
  until(
    async () => {
      const condition = getCondition((await state(name))?.conditions, type);
      return condition?.reason === reason ? condition : undefined;
    },
    `QuorumBackup ${name} has reason ${reason}`,
    30_000,
  );
const jobsOf = async (name = 'nightly') => {
  const labelSelector = Object.entries(backupSelector({ name }))
    .map((pair) => pair.join('='))
    .join(',');
  return (await client.list(JOBS, { namespace, labelSelector })).items;
};
const secret = (name: string, data: Record<string, string> = { a: 'YQ==' }) =>
  client.create(SECRETS, { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, data });

const succeeded = (name: string) => ({
  ok: true,
  backup: {
    name,
    time: new Date().toISOString(),
    size: 1234,
    sha256: 'a'.repeat(64),
    verified: true,
    restoreTriedAt: new Date().toISOString(),
    contents: ['NodeKeys'],
  },
  kept: [{ name, verified: true }],
});

shortenRequeues();

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, `qb-operator-${unique}`);
  operator = await startOperator(apiServer().kubeconfig, `qb-operator-${unique}`, [quorumBackupController]);
  await claimNamespace(client, namespace, consortium);
  // The test API server has no controller that creates the default ServiceAccount.
  await applyDefaultAccount(client, namespace);
});
afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

const quorumBackup = (name: string, spec: object = {}) =>
  testMember(consortium, 'QuorumBackup', name, {
    recipients: [RECIPIENT],
    destination: { volume: { claimName: 'backups' } },
    contents: ['NodeKeys', 'Genesis', 'Authority'],
    ...spec,
  });

describe('a QuorumBackup', () => {
  it('reports each missing prerequisite in turn', async () => {
    await client.create(QUORUMBACKUPS, quorumBackup('nightly'));
    await becomes('ConsortiumNotFound');
    await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', 'member', { role: 'Member' }));
    await client.create(CONSORTIUMS, testConsortium(consortium));
    await becomes('SourceNotFound');
    await secret('member-nodekey', { nodekey: 'YQ==' });
    const name = `${consortium}-genesis`;
    // The operator may have just created the ConfigMap.
    const genesis: ConfigMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace } };
    await client.create(CONFIGMAPS, { ...genesis, data: { 'genesis.json': '{}' } }).catch((error: unknown) => {
      if (!(error instanceof KubeApiError && error.isAlreadyExists)) throw error;
    });
    expect((await becomes('DestinationNotFound')).message).toContain('PersistentVolumeClaim backups');
    expect(await jobsOf()).toEqual([]);
  });

  it('creates one Job once the prerequisites exist, and mounts only the Secrets to back up', async () => {
    await createBackupsClaim(client, namespace);
    const [job] = await until(async () => ((await jobsOf()).length > 0 ? jobsOf() : undefined), 'a Job', 30_000);
    const volumes = job!.spec.template.spec.volumes!;
    expect(volumes.flatMap((volume) => volume.secret?.secretName ?? []).sort()).toEqual([
      'member-nodekey',
      'organization-ca',
    ]);
    expect(job!.spec.template.spec.automountServiceAccountToken).toBe(false);
    expect((await get(NETWORKPOLICIES, 'nightly-backup'))?.spec?.egress ?? []).toEqual([]);
    await becomes('BackupRunning');
    expect((await state())?.running?.name).toBe(job!.metadata.name);
  });

  it('finds its running Job before the cache shows it', async () => {
    const [job] = await jobsOf();
    const backup = (await get(QUORUMBACKUPS, 'nightly'))!;
    const staleCache = vi.spyOn(operator.deps.informers.of(JOBS), 'list').mockReturnValue([]);
    const { jobs } = await gather(operator.deps, backup, true);
    expect(staleCache).toHaveBeenCalled();
    staleCache.mockRestore();
    expect(jobs).toMatchObject([{ name: job!.metadata.name, state: 'running' }]);
  });

  it('includes the key of a deleted validator that is not yet voted out', async () => {
    const leaving = testMember(consortium, 'QuorumNode', 'leaving', { role: 'Validator' });
    const finalizers = [VOTE_OUT_FINALIZER];
    await client.create(QUORUMNODES, { ...leaving, metadata: { ...leaving.metadata, finalizers } });
    await client.delete(QUORUMNODES, { namespace, name: 'leaving' });
    const backup = (await get(QUORUMBACKUPS, 'nightly'))!;
    const read = async () => {
      const observation = await gather(operator.deps, backup, true);
      return observation.leaving?.length === 1 && observation;
    };
    expect(await until(read, 'the deletion is cached')).toMatchObject({ missing: [] });
    await secret('leaving-nodekey', { nodekey: 'YQ==' });
    const { nodes, sources } = await gather(operator.deps, backup, true);
    expect(nodes.map(({ metadata }) => metadata.name)).toEqual(['member']);
    expect(sources.map(({ name }) => name)).toContain('leaving-nodekey');
    await client.patch(QUORUMNODES, { namespace, name: 'leaving' }, { metadata: { finalizers: [] } });
  });

  it("copies a key Secret's annotations, except the deletion confirmation", async () => {
    const annotations = { 'quorum-operator.io/confirm-deletion': 'member-nodekey', 'example.com/note': 'kept' };
    await client.patch(SECRETS, { namespace, name: 'member-nodekey' }, { metadata: { annotations } });
    const backup = (await get(QUORUMBACKUPS, 'nightly'))!;
    const sources = async () => JSON.stringify((await gather(operator.deps, backup, true)).sources);
    await expect.poll(sources).toContain('example.com/note');
    expect(await sources()).not.toContain('confirm-deletion');
  });

  it("sets Ready and current after a successful restore test, even before the cache shows the Job's pod", async () => {
    const [job] = await jobsOf();
    using _staleCache = vi.spyOn(operator.deps.informers.of(PODS), 'list').mockReturnValue([]);
    await finishJob(client, operator, job!, succeeded(job!.metadata.name), 'prove');
    await becomes('BackupCurrent');
    expect((await becomes('BackupCurrent', 'BackupsCurrent')).status).toBe('True');
    expect(await state()).toMatchObject({
      lastBackup: { size: 1234, verified: true },
      lastVerified: { name: job!.metadata.name },
      kept: [{ verified: true }],
    });
  });

  it('checks its destination with a pod that mounts only the destination, read-only', async () => {
    const backup = (await get(QUORUMBACKUPS, 'nightly'))!;
    expect(await observeDestination(operator.deps, backup)).toBeUndefined();
    const [job] = (await client.list(JOBS, { namespace, labelSelector: DESTINATION_CHECKS })).items;
    const { containers, volumes } = job!.spec.template.spec;
    expect(volumes).toEqual([{ name: 'destination', persistentVolumeClaim: { claimName: 'backups' } }]);
    expect(containers[0]!.volumeMounts).toMatchObject([{ name: 'destination', readOnly: true }]);
    await finishJob(client, operator, job!, { damaged: ['nightly-1'] }, 'prove');
    await untilCached(operator, JOBS, { namespace, name: job!.metadata.name });
    const observed = await until(() => observeDestination(operator.deps, backup), 'the result of the check', 30_000);
    expect(observed).toEqual({ at: expect.any(Date), value: { damaged: ['nightly-1'] } });
    // The check Job does not count as a backup Job.
    expect(await jobsOf()).toHaveLength(1);
  });

  it('reports no current backup while the destination lacks it, and recovers when a check finds it', async () => {
    expect((await becomes('BackupLost', 'BackupsCurrent')).status).toBe('False');
    await becomes('BackupLost');
    const backup = (await get(QUORUMBACKUPS, 'nightly'))!;
    const later = { ...operator.deps, now: () => new Date(Date.now() + 600_000) };
    await observeDestination(later, backup);
    const checks = await client.list(JOBS, { namespace, labelSelector: DESTINATION_CHECKS });
    const job = checks.items.find(({ status }) => !status?.conditions)!;
    const { name, time, contents } = (await state())!.lastVerified!;
    await finishJob(client, operator, job, { newest: { name, time, contents, verified: true }, damaged: [] }, 'prove');
    expect((await becomes('BackupCurrent', 'BackupsCurrent')).status).toBe('True');
  });

  it('starts a backup on request, reports its failure and keeps the last verified backup', async () => {
    const before = (await state())!.lastVerified!.name;
    await client.patch(
      QUORUMBACKUPS,
      { namespace, name: 'nightly' },
      { metadata: { annotations: { [REQUEST_ANNOTATION]: 'r1' } } },
    );
    const job = await until(
      async () => (await jobsOf()).find(({ metadata }) => metadata.name !== before && !metadata.deletionTimestamp),
      'another Job',
      30_000,
    );
    await finishJob(
      client,
      operator,
      job,
      { ok: false, reason: 'DestinationFull', message: 'claim backups is full' },
      'write',
    );
    const condition = await becomes('DestinationFull');
    expect(condition).toMatchObject({ status: 'False' });
    expect(condition.message).toContain('claim backups is full');
    expect(await state()).toMatchObject({
      lastVerified: { name: before },
      requestHandled: 'r1',
      lastFailure: { name: job.metadata.name },
    });
    expect((await becomes('BackupCurrent', 'BackupsCurrent')).status).toBe('True');
  });

  it('stays Ready after a good backup whose retention failed, and reports that separately', async () => {
    const before = (await state())?.lastFailure?.name;
    const annotations = { 'quorum-operator.io/backup-requested': 'retention' };
    await client.patch(QUORUMBACKUPS, { namespace, name: 'nightly' }, { metadata: { annotations } });
    const job = await until(
      async () => (await jobsOf()).find(({ metadata }) => metadata.name !== before),
      'a Job',
      30_000,
    );
    const retention = { retentionFailure: '1 old backup could not be deleted', keptCount: 40 };
    await finishJob(client, operator, job, { ...succeeded(job.metadata.name), ...retention }, 'prove');
    await becomes('BackupCurrent');
    expect(await state()).toMatchObject(retention);
    expect((await state())?.conditions).toContainEqual(expect.objectContaining({ type: 'RetentionFailed' }));
    const events = async () => (await client.list(EVENTS, { namespace })).items;
    await until(async () => JSON.stringify(await events()).includes('RetentionFailed'), 'the event');
  });

  it('waits for a future schedule without a Job, and stalls on a schedule that never fires', async () => {
    await client.create(QUORUMBACKUPS, quorumBackup('yearly', { schedule: '0 0 1 1 *' }));
    await becomes('BackupPending', 'Ready', 'yearly');
    expect(await jobsOf('yearly')).toEqual([]);
    expect((await state('yearly'))?.nextSchedule).toMatch(/-01-01T00:00:00Z$/);
    await client.create(QUORUMBACKUPS, quorumBackup('never', { schedule: '0 0 31 2 *' }));
    expect((await becomes('ScheduleInvalid', 'Stalled', 'never')).message).toContain('no date');
  });

  it('deletes a Job that cannot start when spec.pod changes, and creates the next with the new settings', async () => {
    await client.create(QUORUMBACKUPS, quorumBackup('stuck', { contents: ['Authority'] }));
    await becomes('BackupRunning', 'Ready', 'stuck');
    const pod = { tolerations: [{ key: 'ledger', operator: 'Exists' }] };
    await client.patch(QUORUMBACKUPS, { namespace, name: 'stuck' }, { spec: { pod } });
    expect((await becomes('BackupFailed', 'Ready', 'stuck')).message).toContain('pod settings');
    await client.patch(
      QUORUMBACKUPS,
      { namespace, name: 'stuck' },
      { metadata: { annotations: { [REQUEST_ANNOTATION]: 'again' } } },
    );
    await expect
      .poll(() => jobsOf('stuck'), { timeout: 30_000 })
      .toMatchObject([{ spec: { template: { spec: pod } } }]);
  });

  it('names the missing StorageClass of the claim that a Job waits for', async () => {
    await client.create(PERSISTENTVOLUMECLAIMS, {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace, name: 'typo' },
      spec: {
        accessModes: ['ReadWriteOnce'],
        storageClassName: 'standrad',
        resources: { requests: { storage: '1Gi' } },
      },
    });
    const destination = { volume: { claimName: 'typo' } };
    await client.create(QUORUMBACKUPS, quorumBackup('typo', { contents: ['Authority'], destination }));
    await becomes('BackupRunning', 'Ready', 'typo');
    const { metadata, spec } = (await jobsOf('typo'))[0]!;
    const key = { namespace, name: metadata.name };
    const podLabels = { ...spec.template.metadata!.labels, 'batch.kubernetes.io/job-name': key.name };
    await client.create(PODS, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { ...key, labels: podLabels },
      spec: spec.template.spec,
    });
    const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }];
    await client.patch(PODS, key, { status: { conditions } }, { subresource: 'status' });
    await expect
      .poll(async () => (await becomes('BackupRunning', 'Ready', 'typo')).message, { timeout: 30_000 })
      .toMatch(/PersistentVolumeClaim typo .*StorageClass standrad does not exist/);
  });

  it('lets a Job run for days, and ends one that waits six hours or stalls', async () => {
    await client.create(QUORUMBACKUPS, quorumBackup('long', { contents: ['Authority'] }));
    await becomes('BackupRunning', 'Ready', 'long');
    const { metadata, spec } = (await jobsOf('long'))[0]!;
    expect(spec.activeDeadlineSeconds).toBeUndefined();
    const key = { namespace, name: metadata.name };
    const podLabels = { ...spec.template.metadata!.labels, 'batch.kubernetes.io/job-name': key.name };
    const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name: key.name, uid: metadata.uid! }];
    const pod = { metadata: { ...key, labels: podLabels, ownerReferences }, spec: spec.template.spec };
    await client.create(PODS, { apiVersion: 'v1', kind: 'Pod', ...pod });
    const backup = (await get(QUORUMBACKUPS, 'long'))!;
    const after = (hours: number) => new Date(Date.now() + hours * 3_600_000);
    const observe = async (state: object) => {
      const write = { name: 'write', image: 'i', imageID: '', ready: false, restartCount: 0, state };
      const status = { initContainerStatuses: [write] };
      const patched = await client.patch(PODS, key, { status }, { subresource: 'status' });
      const cachedVersion = () => operator.deps.informers.of(PODS).get(key)?.metadata.resourceVersion;
      await expect.poll(cachedVersion).toBe(patched.metadata.resourceVersion);
      return gather(operator.deps, backup, true);
    };
    expect(decideAbort(await observe({ running: {} }), after(100))).toBeUndefined();
    const stalled = await observe({ terminated: { exitCode: 124, message: 'no progress\n' } });
    expect(stalled.jobs[0]!.outcome).toEqual({
      ok: false,
      reason: 'BackupFailed',
      message: 'container write made no progress',
    });
    const waiting = await observe({ terminated: { exitCode: 0, finishedAt: after(100).toISOString() } });
    expect(decideAbort(waiting, after(105.9))).toBeUndefined();
    expect(decideAbort(waiting, after(106.1))).toMatchObject({
      job: { name: key.name },
      lastFailure: { reason: 'BackupFailed', message: expect.stringContaining('6 hours') },
    });
  });

  it("names the key that is missing from the bucket's credentials Secret", async () => {
    await secret('s3', { accessKeyId: 'YQ==' });
    const s3 = { endpoint: 'https://s3.example', bucket: 'backups', credentialsSecretRef: { name: 's3' } };
    await client.create(QUORUMBACKUPS, quorumBackup('bucket', { destination: { s3 } }));
    expect((await becomes('DestinationNotFound', 'Ready', 'bucket')).message).toMatch(/Secret s3.*secretAccessKey/);
  });

  it('needs no Secret with a web identity, and runs its Job under a dedicated ServiceAccount', async () => {
    const webIdentity = { roleArn: 'arn:aws:iam::111122223333:role/quorum-backup' };
    const s3 = { endpoint: 'https://s3.example', bucket: 'backups', webIdentity };
    const { metadata } = await client.create(QUORUMBACKUPS, quorumBackup('role', { destination: { s3 } }));
    await becomes('BackupRunning', 'Ready', 'role');
    const pod = (await jobsOf('role'))[0]!.spec.template.spec;
    expect(pod).toMatchObject({ serviceAccountName: 'role.backup-token', automountServiceAccountToken: false });
    expect(pod.volumes).toContainEqual({
      name: 'credentials',
      projected: {
        defaultMode: 0o440,
        sources: [{ serviceAccountToken: { audience: 'sts.amazonaws.com', expirationSeconds: 3600, path: 'token' } }],
      },
    });
    const account = () => get(SERVICEACCOUNTS, 'role.backup-token');
    expect(await account()).toMatchObject({ metadata: { ownerReferences: [{ uid: metadata.uid }] } });
    await client.delete(SERVICEACCOUNTS, { namespace, name: 'role.backup-token' }, {});
    await until(account, 'the ServiceAccount is created again');
    expect(await get(SERVICEACCOUNTS, 'nightly.backup-token')).toBeUndefined();
  });

  it('reports SnapshotNotReady when the cluster has no VolumeSnapshot API', async () => {
    await client.create(QUORUMBACKUPS, quorumBackup('chain', { chainData: { nodeRef: { name: 'member' } } }));
    expect((await becomes('SnapshotNotReady', 'Ready', 'chain')).message).toContain('snapshot.storage.k8s.io/v1');
  });
});
