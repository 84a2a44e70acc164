import { DATABASE_LOADED, REQUEST_ANNOTATION, RESTORED_FROM } from '@quorum-operator/common/api/backup.ts';
import {
  CONSORTIUMS,
  HSMSIGNERS,
  QUORUMBACKUPS,
  QUORUMNODES,
  TESSERANODES,
} from '@quorum-operator/common/api/resources.ts';
import { labels, ports } from '@quorum-operator/common/base/names.ts';
import { loadConfigSchema } from '@quorum-operator/common/contracts/backup-config.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Job } from '@quorum-operator/common/kube/manifests.ts';
import {
  JOBS,
  NETWORKPOLICIES,
  PERSISTENTVOLUMECLAIMS,
  SECRETS,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { finishJob } from '../../../test/backup/finish-job.ts';
import { objectsIn } from '../../../test/kube/objects.ts';
import { shortenRequeues } from '../../../test/kube/requeues.ts';
import { applyDefaultAccount, claimNamespace, createBackupsClaim } from '../../../test/workload/namespace-setup.ts';
import {
  OTHER_CLUSTER,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../test/workload/operator-testing.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { signerLabels } from '../hsm-signer/parent.ts';
import { tesseraNodeController } from '../tessera-node/controller.ts';
import { attemptOf } from './build/load-job.ts';
import { quorumBackupController } from './controller.ts';

const unique = Date.now().toString(36);
const consortium = `ql${unique}`;
const namespace = `${consortium}-alpha`;
const key = (name: string) => ({ namespace, name });

let client: KubeClient;
let operator: TestOperator;

const state = async () => (await client.get(QUORUMBACKUPS, key('nightly')))?.status;
const condition = async (type: string) => getCondition((await state())?.conditions, type);
const reports = (type: string, reason: string, text = '') =>
  expect
    .poll(() => condition(type), { timeout: 30_000 })
    .toMatchObject({ reason, message: expect.stringContaining(text) });
const jobs = async () => (await client.list(JOBS, { namespace, labelSelector: `${labels.instance}=nightly` })).items;
const nextJob = (after?: Job) =>
  until(async () => (await jobs()).find(({ metadata }) => metadata.uid !== after?.metadata.uid), 'a new Job', 30_000);
const configOf = ({ spec }: Job) =>
  loadConfigSchema.parse(JSON.parse(spec.template.spec.containers[0]!.env![0]!.value!));
const secret = (name: string, metadata: object = {}, data: Record<string, string> = { a: 'YQ==' }) =>
  client.create(SECRETS, { apiVersion: 'v1', kind: 'Secret', metadata: { ...key(name), ...metadata }, data });
const setDatabase = (database: object) =>
  client.patch(
    HSMSIGNERS,
    key('signer'),
    { status: { database: { kind: 'Embedded', ...database } } },
    { subresource: 'status' },
  );

shortenRequeues();

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, `ql-operator-${unique}`);
  operator = await startOperator(
    apiServer().kubeconfig,
    `ql-operator-${unique}`,
    [quorumBackupController, tesseraNodeController],
    undefined,
    OTHER_CLUSTER,
  );
  await claimNamespace(client, namespace, consortium);
  await applyDefaultAccount(client, namespace);
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await createBackupsClaim(client, namespace);
  await until(() => client.get(SECRETS, key('organization-ca')), 'the CA', 30_000);
});
afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

describe('a new QuorumBackup in a restored namespace', () => {
  let job: Job;

  it('holds a requested backup until the restored signer exists and has a gateway', async () => {
    const parent = { name: 'signer', consortium, organization: 'alpha' };
    await secret('signer-token', {
      labels: signerLabels(parent as never, 'signer-token'),
      annotations: { [RESTORED_FROM]: 'nightly-1' },
    });
    await secret('own-key', { annotations: { [RESTORED_FROM]: 'nightly-1' } });
    const backup = testMember(consortium, 'QuorumBackup', 'nightly', {
      recipients: ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'],
      destination: { volume: { claimName: 'backups' } },
      contents: ['SignerDatabase'],
    });
    const annotations = { [REQUEST_ANNOTATION]: 'early' };
    await client.create(QUORUMBACKUPS, { ...backup, metadata: { ...backup.metadata, annotations } });
    await reports('Ready', 'BackupHeld', 'HsmSigner signer has restored keys');
    const restore = { backupRef: { name: 'nightly' }, identitySecretRef: { name: 'backup-keys' } };
    await client.create(HSMSIGNERS, testMember(consortium, 'HsmSigner', 'signer', { database: { restore } }));
    await reports('Ready', 'BackupHeld', 'Secret own-key');
    await client.delete(SECRETS, key('own-key'));
    await reports('Ready', 'BackupHeld', 'no QuorumNode references it');
    await client.create(
      QUORUMNODES,
      testMember(consortium, 'QuorumNode', 'member', { role: 'Member', signerRef: { name: 'signer' } }),
    );
    await reports('Ready', 'BackupHeld', 'has reported its database');
    expect(await jobs()).toEqual([]);
    expect(await condition(DATABASE_LOADED)).toBeUndefined();
  });

  it('names the missing identity Secret', async () => {
    await setDatabase({ id: 'old', state: 'Loading', movedFrom: 'node other' });
    await reports(DATABASE_LOADED, 'BackupLoadFailed', 'Secret backup-keys does not exist');
    await reports('Ready', 'BackupHeld', 'is Loading');
    expect(await jobs()).toEqual([]);
  });

  it('runs a Job that mounts only the destination, its certificate and the identity', async () => {
    await secret('backup-keys', {}, { 'identity.txt': 'YQ==' });
    job = await nextJob();
    await reports(DATABASE_LOADED, 'BackupLoading', job.metadata.name);
    const { metadata, spec } = job.spec.template;
    expect(spec.volumes!.map((each) => each.secret?.secretName ?? each.persistentVolumeClaim?.claimName)).toEqual([
      'backups',
      'nightly-backup-tls',
      'backup-keys',
    ]);
    expect(spec.containers[0]!.volumeMounts!.map(({ readOnly }) => readOnly)).toEqual([true, true, true]);
    expect(configOf(job)).toMatchObject({
      closed: 'old',
      signer: { url: `https://signer-ops.${namespace}.svc:${ports.ops}` },
    });
    expect(await client.get(SECRETS, key('nightly-backup-tls'))).toBeDefined();
    const policy = (await client.get(NETWORKPOLICIES, key('nightly-backup')))!.spec!;
    expect(metadata!.labels).toMatchObject({
      ...policy.podSelector!.matchLabels,
      [labels.component]: 'backup',
      [labels.organization]: 'alpha',
    });
    expect(policy.egress).toMatchObject([{ ports: [{ port: ports.ops }] }]);
    expect((await state())?.running).toBeUndefined();
  });

  it('reports a failed load, not a failed backup, and loads the backup that the user then names', async () => {
    await finishJob(client, operator, job, { ok: false, reason: 'BackupFailed', message: 'not_closed' }, 'load');
    await reports(DATABASE_LOADED, 'BackupLoadFailed', 'not_closed');
    expect((await state())?.lastFailure).toBeUndefined();
    await client.patch(HSMSIGNERS, key('signer'), { spec: { database: { restore: { backup: 'nightly-1' } } } });
    job = await until(
      async () => (await jobs()).find((each) => configOf(each).backup === 'nightly-1'),
      'a new Job',
      30_000,
    );
    expect(configOf(job)).not.toHaveProperty('closed');
    await expect.poll(jobs).toHaveLength(1);
  });

  it('reports the loaded backup, and takes the requested backup when the signer serves', async () => {
    const backup = { name: 'nightly-1', time: '2026-01-01T00:00:00Z' };
    await finishJob(client, operator, job, { ok: true, backup }, 'load');
    await reports(DATABASE_LOADED, 'BackupLoaded', 'nightly-1');
    await setDatabase({ id: 'new', state: 'Serving', movedFrom: null });
    const { metadata } = await nextJob(job);
    await expect.poll(state).toMatchObject({ requestHandled: 'early', running: { name: metadata.name } });
    expect((await state())?.lastBackup).toBeUndefined();
    expect(await condition(DATABASE_LOADED)).toMatchObject({ status: 'True' });
  });
});

describe('a TesseraNode with spec.database.restore', () => {
  const { get, exists, becomes, setStatus } = objectsIn(() => client, namespace);
  const restore = { backupRef: { name: 'nightly' }, identitySecretRef: { name: 'backup-keys' } };
  const patchRestore = (value: object | null) =>
    client.patch(TESSERANODES, key('box'), { spec: { database: { restore: value } } });
  const loadOf = (backup?: string) =>
    until(
      async () =>
        (await jobs()).find((job) => attemptOf(job)?.target === 'TesseraNode box' && configOf(job).backup === backup),
      'the load Job',
      30_000,
    );

  it('gets its claim but no StatefulSet, and names a QuorumBackup that does not exist', async () => {
    const keys = [{ name: 'default', secretRef: { name: 'box-key', generate: true } }];
    const database = { embedded: {}, restore: { ...restore, backupRef: { name: 'typo' } } };
    await client.create(TESSERANODES, testMember(consortium, 'TesseraNode', 'box', { keys, database }));
    expect((await becomes(TESSERANODES, 'box', 'DatabaseLoading')).message).toMatch(/typo.*backupRef/);
    expect((await exists(PERSISTENTVOLUMECLAIMS, 'data-box-0')).metadata.ownerReferences).toBeUndefined();
    expect(await get(STATEFULSETS, 'box')).toBeUndefined();
  });

  it('holds backups, and does not start after a failed load', async () => {
    const failure = { ok: false, reason: 'BackupFailed', message: 'not empty' } as const;
    await finishJob(client, operator, (await get(JOBS, (await state())!.running!.name))!, failure, 'write');
    await patchRestore(restore);
    const job = await loadOf();
    await reports('Ready', 'BackupHeld', 'TesseraNode box');
    const { volumes, containers } = job.spec.template.spec;
    const writable = containers[0]!.volumeMounts!.filter(({ readOnly }) => !readOnly).map(({ name }) => name);
    expect(volumes!.filter(({ name }) => writable.includes(name))).toMatchObject([
      { persistentVolumeClaim: { claimName: 'data-box-0' } },
    ]);
    await finishJob(client, operator, job, failure, 'load');
    await expect
      .poll(async () => (await becomes(TESSERANODES, 'box', 'DatabaseLoading')).message, { timeout: 30_000 })
      .toContain('not empty');
    expect(await get(STATEFULSETS, 'box')).toBeUndefined();
  });

  it('starts after a successful load', async () => {
    await patchRestore({ backup: 'nightly-1' });
    const backup = { name: 'nightly-1', time: '2026-01-01T00:00:00Z' };
    await finishJob(client, operator, await loadOf(backup.name), { ok: true, backup }, 'load');
    await becomes(TESSERANODES, 'box', 'PodStarting');
    expect(await get(STATEFULSETS, 'box')).toBeDefined();
  });

  it('refuses a new restore after a pod has existed', async () => {
    await operator.stop();
    await setStatus(TESSERANODES, 'box', { baseline: { images: [], healthy: true } });
    await patchRestore(null);
    await expect(patchRestore(restore)).rejects.toThrow('database.restore cannot be added');
  });
});
