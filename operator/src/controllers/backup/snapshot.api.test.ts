import { REQUEST_ANNOTATION } from '@quorum-operator/common/api/backup.ts';
import { CONSORTIUMS, QUORUMBACKUPS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { Outcome } from '@quorum-operator/common/formats/backup/failure.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Job } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, JOBS, PODS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { shortenRequeues } from '../../../test/kube/requeues.ts';
import { installSnapshots, setSnapshot, VOLUMESNAPSHOTS } from '../../../test/snapshots/stand-in.ts';
import { applyDefaultAccount, createBackupsClaim } from '../../../test/workload/namespace-setup.ts';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../test/workload/operator-testing.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { restoreTestName } from './build/snapshot-restore-test.ts';
import { quorumBackupController } from './controller.ts';
import { backupName } from './decide.ts';
import type { VolumeSnapshot } from './observation.ts';

const unique = Date.now().toString(36);
const consortium = `vs${unique}`;
const namespace = `${consortium}-alpha`;
const NAME = 'chain';
const backup = { namespace, name: NAME };

let client: KubeClient;
let operator: TestOperator;
let removeCrd: (() => Promise<void>) | undefined;

const quorumBackup = () =>
  testMember(consortium, 'QuorumBackup', NAME, {
    recipients: ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'],
    destination: { volume: { claimName: 'backups' } },
    contents: ['Authority'],
    chainData: { nodeRef: { name: 'own' } },
  });
const state = async () => (await client.get(QUORUMBACKUPS, backup))!.status!;
const snapshots = async () => (await client.list(VOLUMESNAPSHOTS, { namespace })).items;
const names = async () => (await snapshots()).map(({ metadata }) => metadata.name).sort();
const awaited = (besides: readonly string[] = []) =>
  until(
    async () => {
      const name = (await state())?.snapshotAwaited;
      return (await snapshots()).find(({ metadata }) => metadata.name === name && !besides.includes(metadata.name));
    },
    'a snapshot for the next backup',
    30_000,
  );
const jobNamed = (name: string) => until(() => client.get(JOBS, { namespace, name }), `Job ${name}`, 30_000);
const READ = 'found=\nhead=00000000000003e8\nstate=read\n';
async function finishRestoreTest({ metadata: { name } }: KubeObject, report = READ): Promise<Job> {
  const restoreTest = await jobNamed(restoreTestName(name));
  await finishJob(restoreTest, report);
  return restoreTest;
}
async function jobOf(snapshot: KubeObject): Promise<Job> {
  await finishRestoreTest(snapshot);
  return jobNamed(snapshot.metadata.name);
}
const requestBackup = (request: string) =>
  client.patch(QUORUMBACKUPS, backup, { metadata: { annotations: { [REQUEST_ANNOTATION]: request } } });
const claimOf = ({ spec }: VolumeSnapshot): string => spec.source.persistentVolumeClaimName;

/** Completes the backup Job. `gone` names the snapshots of the backups that retention deleted. */
async function succeed(job: Job, gone: readonly string[] = []): Promise<void> {
  const { name } = job.metadata;
  const time = new Date().toISOString();
  const written = { name, time, size: 1, sha256: 'a'.repeat(64), verified: true, contents: ['Authority'] };
  await finishJob(job, { ok: true, backup: written, kept: [{ name, verified: true }], snapshots: gone });
  await until(async () => (await state()).lastBackup?.name === name, `${name} is recorded`, 30_000);
}

/** Stands in for the kubelet and the Job controller. */
async function finishJob(job: Job, result: Outcome | string): Promise<void> {
  const ok = typeof result === 'string' || result.ok;
  const message = typeof result === 'string' ? result : JSON.stringify(result);
  const { name } = job.metadata;
  const { template } = job.spec;
  const time = new Date().toISOString();
  await client.create(PODS, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, labels: { ...template.metadata!.labels, 'batch.kubernetes.io/job-name': name } },
    spec: template.spec,
  });
  const terminated = { exitCode: ok ? 0 : 1, message };
  const ended = { name: 'prove', image: 'i', imageID: '', ready: false, restartCount: 0, state: { terminated } };
  const pod = { phase: ok ? 'Succeeded' : 'Failed', containerStatuses: [ended] };
  await client.patch(PODS, { namespace, name }, { status: pod }, { subresource: 'status' });
  const at = { status: 'True', lastProbeTime: time, lastTransitionTime: time, reason: 'Test', message: '' };
  const types = ok ? ['SuccessCriteriaMet', 'Complete'] : ['FailureTarget', 'Failed'];
  const counts = ok ? { completionTime: time, succeeded: 1 } : { failed: 1 };
  const status = { startTime: time, ...counts, conditions: types.map((type) => ({ type, ...at })) };
  await client.patch(JOBS, { namespace, name }, { status }, { subresource: 'status' });
}

shortenRequeues();

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, `vs-operator-${unique}`);
  removeCrd = await installSnapshots(client, (condition, description) => until(condition, description, 30_000));
  operator = await startOperator(apiServer().kubeconfig, `vs-operator-${unique}`, [quorumBackupController]);
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await until(() => client.get(SECRETS, { namespace, name: 'organization-ca' }), 'the namespace is ready', 30_000);
  await applyDefaultAccount(client, namespace);
  await createBackupsClaim(client, namespace);
  const adopt = { claimName: 'old-chain', path: 'data' };
  await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', 'own', { role: 'Member' }));
  await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', 'adopted', { role: 'Member', adopt }));
}, 120_000);
afterAll(async () => {
  await operator?.stop();
  await removeCrd?.();
  await client?.close();
});

describe('a snapshot of chain data (with a stand-in snapshot controller)', { timeout: 120_000 }, () => {
  it("delays the backup until it is ready, and reports the snapshot's error in Ready", async () => {
    await client.create(QUORUMBACKUPS, quorumBackup());
    const snapshot = await awaited();
    expect(claimOf(snapshot)).toBe('data-own-0');
    await setSnapshot(client, snapshot, { readyToUse: false, error: { message: 'no class for this driver' } });
    const readyMessage = async () => getCondition((await state()).conditions, 'Ready')?.message;
    await until(
      async () => (await readyMessage())?.includes('no class for this driver'),
      'the error is reported',
      30_000,
    );
    expect(await client.get(JOBS, { namespace, name: snapshot.metadata.name })).toBeUndefined();
  });

  it('retakes the snapshot from the adopted PVC when nodeRef changes to another node', async () => {
    const before = await awaited();
    await client.patch(QUORUMBACKUPS, backup, { spec: { chainData: { nodeRef: { name: 'adopted' } } } });
    const snapshot = await awaited([before.metadata.name]);
    expect(claimOf(snapshot)).toBe('old-chain');
    await until(async () => (await names()).length === 1, 'the unused snapshot is deleted', 30_000);
    await setSnapshot(client, snapshot, { readyToUse: true });
    await succeed(await jobOf(snapshot));
    expect(await state()).toMatchObject({ snapshot: snapshot.metadata.name });
    expect((await state()).snapshotAwaited).toBeUndefined();
  });

  it('does not reuse a snapshot for a recreated QuorumBackup of the same name', async () => {
    const [before] = await snapshots();
    await client.delete(QUORUMBACKUPS, backup);
    // Names have a resolution of one second, so also occupy the names of the next seconds.
    const now = Date.now();
    const taken = Array.from({ length: 15 }, (_, ahead) => backupName(NAME, new Date(now + ahead * 1000)));
    const copies = taken.filter((name) => name !== before!.metadata.name);
    const { labels, annotations } = before!.metadata;
    for (const name of copies) {
      await client.create(VOLUMESNAPSHOTS, {
        ...before!,
        metadata: { namespace, name, labels, annotations },
      });
    }
    await client.create(QUORUMBACKUPS, quorumBackup());
    const snapshot = await awaited([before!.metadata.name, ...copies]);
    expect(await names()).toEqual([before!.metadata.name, ...copies, snapshot.metadata.name].sort());
    for (const name of copies) await client.delete(VOLUMESNAPSHOTS, { namespace, name });
    expect(await client.get(JOBS, { namespace, name: snapshot.metadata.name })).toBeUndefined();
    await setSnapshot(client, snapshot, { readyToUse: true });
    await succeed(await jobOf(snapshot));
    expect(await names()).toEqual([before!.metadata.name, snapshot.metadata.name].sort());
  });

  it('deletes a snapshot only when retention deletes its backup', async () => {
    const [oldest, second] = await names();
    await requestBackup('one');
    const snapshot = await awaited([oldest!, second!]);
    await setSnapshot(client, snapshot, { readyToUse: true });
    await succeed(await jobOf(snapshot), [oldest!]);
    await until(async () => !(await names()).includes(oldest!), 'the oldest is gone', 30_000);
    expect(await names()).toEqual([second!, snapshot.metadata.name].sort());
  });

  it('tests the snapshot on an ephemeral volume before its backup starts', async () => {
    const before = await names();
    await requestBackup('opened');
    const snapshot = await awaited(before);
    await setSnapshot(client, snapshot, { readyToUse: true });
    const restoreTest = await finishRestoreTest(snapshot);
    const [volume] = restoreTest.spec.template.spec.volumes!;
    const { dataSource } = volume!.ephemeral!.volumeClaimTemplate!.spec;
    expect(dataSource).toMatchObject({ kind: 'VolumeSnapshot', name: snapshot.metadata.name });
    const job = await jobNamed(snapshot.metadata.name);
    const configuration = await client.get(CONFIGMAPS, { namespace, name: snapshot.metadata.name });
    expect(JSON.parse(configuration!.data!['config.json']!).snapshot).toEqual({
      name: snapshot.metadata.name,
      node: 'own',
      shown: 'ChainData (VolumeSnapshot, opened at block 1000)',
    });
    const { name } = restoreTest.metadata;
    await until(async () => !(await client.get(JOBS, { namespace, name })), 'the restore test Job is deleted', 30_000);
    await succeed(job);
  });

  it('backs up a snapshot whose restore test cannot run, and records the reason', async () => {
    const before = await names();
    await requestBackup('unopened');
    const snapshot = await awaited(before);
    await setSnapshot(client, snapshot, { readyToUse: true });
    // The container exits without a termination message.
    await finishRestoreTest(snapshot, '');
    const job = await jobNamed(snapshot.metadata.name);
    const configuration = await client.get(CONFIGMAPS, { namespace, name: snapshot.metadata.name });
    expect(JSON.parse(configuration!.data!['config.json']!).snapshot).toMatchObject({
      shown: 'ChainData (VolumeSnapshot, not opened)',
      unopened: expect.stringMatching(/container.*code \d+/),
    });
    await succeed(job);
  });

  it('fails the backup and is deleted at once when geth cannot open it', async () => {
    const before = await names();
    await requestBackup('damaged');
    const snapshot = await awaited(before);
    await setSnapshot(client, snapshot, { readyToUse: true });
    const { name } = (await finishRestoreTest(snapshot, 'state=unreadable\nwords=Fatal: corrupted\n')).metadata;
    const failure = await until(async () => (await state()).lastFailure, 'the failure is recorded', 30_000);
    expect(failure).toMatchObject({ reason: 'RestoreFailed', message: expect.stringContaining('Fatal: corrupted') });
    await until(async () => !(await client.get(JOBS, { namespace, name })), 'the restore test Job is deleted', 30_000);
    expect(await client.get(JOBS, { namespace, name: snapshot.metadata.name })).toBeUndefined();
    expect(await names()).toEqual(before);
  });

  it('keeps the snapshot of a failed backup until a newer one exists', async () => {
    const before = await names();
    await requestBackup('two');
    const failed = await awaited(before);
    await setSnapshot(client, failed, { readyToUse: true });
    await finishJob(await jobOf(failed), { ok: false, reason: 'RestoreFailed', message: 'one byte' });
    await until(
      async () => (await state()).lastFailure?.name === failed.metadata.name,
      'the failure is recorded',
      30_000,
    );
    await requestBackup('three');
    const newer = await awaited([...before, failed.metadata.name]);
    expect(await names()).toContain(failed.metadata.name);
    await setSnapshot(client, newer, { readyToUse: true });
    await jobOf(newer);
    expect(await names()).toEqual([...before, newer.metadata.name].sort());
  });
});
