import {
  type QuorumBackup,
  type QuorumBackupStatus,
  quorumBackupSpec,
  REQUEST_ANNOTATION,
} from '@quorum-operator/common/api/backup.ts';
import { consortiumSpec } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { backupConfigSchema } from '@quorum-operator/common/contracts/backup-config.ts';
import type { Container, Secret } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIRM_POLICY_DEFAULT } from '@quorum-operator/common/policies/access.ts';
import { Registry } from 'prom-client';
import { describe, expect, it } from 'vitest';
import { testConsortium } from '../../../test/workload/operator-testing.ts';
import { parentOf } from '../../domain/backup/parent.ts';
import { reasons } from '../../domain/reasons/backup.ts';
import { backupJob } from './build/job.ts';
import { backupName, decide, findings, nextBackupName } from './decide.ts';
import { expectedOf } from './expected.ts';
import { backupMetrics } from './metrics.ts';
import type { BackupObservation, JobObservation } from './observation.ts';
import { planOf } from './plan.ts';
import { recorded, status } from './status.ts';

const now = new Date('2026-03-10T12:00:00Z');
const S3 = { s3: { endpoint: 'https://s3.storage.svc:7070', bucket: 'backups', credentialsSecretRef: { name: 's3' } } };

function backup(
  spec: object = {},
  state: Partial<QuorumBackupStatus> = {},
  annotations: Record<string, string> = {},
): QuorumBackup {
  return {
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'QuorumBackup',
    metadata: {
      name: 'nightly',
      namespace: 'demo-alpha',
      uid: 'u',
      generation: 1,
      annotations,
      creationTimestamp: '2026-03-01T00:00:00Z',
    },
    spec: quorumBackupSpec.parse({
      consortiumRef: { name: 'demo' },
      organization: 'alpha',
      environment: 'Development',
      recipients: ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'],
      destination: { volume: { claimName: 'backups' } },
      ...spec,
    }),
    status: state as QuorumBackupStatus,
  };
}

const done = (time: string, verified = true) => ({
  name: `b-${time}`,
  time,
  size: 1,
  sha256: 'a'.repeat(64),
  verified,
  contents: ['NodeKeys'],
});
const failure = (time: string) => ({ name: 'f', time, reason: 'DestinationFull', message: 'claim backups is full' });
const job = (state: JobObservation['state'], outcome?: JobObservation['outcome']): JobObservation => ({
  name: 'nightly-1',
  uid: 'j',
  createdAt: '2026-03-10T11:59:00Z',
  state,
  outcome,
});
const observation = (of: QuorumBackup, more: Partial<BackupObservation> = {}): BackupObservation => ({
  backup: of,
  operator: { sidecarImage: 'sidecar:1' },
  prepared: true,
  nodes: [],
  tesseras: [],
  signers: [],
  sources: [],
  missing: [],
  jobs: [],
  ...more,
});

describe('backup scheduling', () => {
  const step = (of: QuorumBackup, jobs: JobObservation[] = []) => decide({ backup: of, jobs }, now);

  it('starts a single backup when there is no schedule', () => {
    expect(step(backup())).toMatchObject({ kind: 'start', why: 'first' });
    expect(step(backup({}, { lastBackup: done('2026-01-01T00:00:00Z') }))).toEqual({ kind: 'wait', until: undefined });
  });

  it('starts one backup when due, however many scheduled runs were missed', () => {
    const nightly = { schedule: '0 3 * * *' };
    expect(step(backup(nightly, { lastBackup: done('2026-03-02T03:00:00Z') }))).toMatchObject({ why: 'scheduled' });
    expect(step(backup(nightly, { lastBackup: done('2026-03-10T03:00:05Z') }))).toEqual({
      kind: 'wait',
      until: new Date('2026-03-11T03:00:00Z'),
    });
  });

  it('starts one backup per request, even while suspended', () => {
    const requested = { [REQUEST_ANNOTATION]: 'r1' };
    const created = { lastBackup: done('2026-03-10T03:00:05Z') };
    expect(step(backup({ suspend: true }, created, requested))).toMatchObject({ why: 'requested', request: 'r1' });
    expect(step(backup({}, { ...created, requestHandled: 'r1' }, requested)).kind).toBe('wait');
  });

  it('starts no backup while one is running or while suspended', () => {
    expect(step(backup(), [job('running')])).toMatchObject({ kind: 'running' });
    expect(step(backup({ suspend: true, schedule: '* * * * *' }))).toEqual({ kind: 'wait' });
  });

  it('retries ten minutes after a failure', () => {
    expect(step(backup({}, { lastFailure: failure('2026-03-10T11:55:00Z') }))).toEqual({
      kind: 'wait',
      until: new Date('2026-03-10T12:05:00Z'),
    });
    expect(step(backup({}, { lastFailure: failure('2026-03-10T11:45:00Z') }))).toMatchObject({ why: 'retry' });
  });

  it.each([
    [2, undefined, '2026-03-10T12:15:00Z'],
    [4, undefined, '2026-03-10T13:15:00Z'],
    [40, undefined, '2026-03-11T11:55:00Z'],
    [4, '0 13 * * *', '2026-03-10T13:00:00Z'],
  ])('after %i consecutive failures with schedule %s, retries at %s', (times, schedule, until) => {
    const lastFailure = { ...failure('2026-03-10T11:55:00Z'), times };
    expect(step(backup({ schedule }, { lastFailure }))).toEqual({ kind: 'wait', until: new Date(until) });
  });
});

describe('the recorded result of a backup', () => {
  const written = { ...done('2026-03-10T11:59:00Z'), restoreTriedAt: '2026-03-10T12:00:00Z' };
  const ok = { ok: true, backup: written, kept: [{ name: written.name, verified: true }] } as const;

  it('holds a verified backup and clears the last failure', () => {
    const record = recorded(backup({}, { lastFailure: failure('2026-03-10T11:00:00Z') }), [job('succeeded', ok)], now);
    expect(record).toMatchObject({ lastBackup: written, lastVerified: written, kept: ok.kept });
    expect(record.lastFailure).toBeUndefined();
  });

  it('holds a failure, counts repeats and keeps the last verified backup', () => {
    const before = done('2026-03-09T03:00:00Z');
    const result = { ok: false, reason: 'RestoreFailed', message: 'one byte' } as const;
    const record = recorded(backup({}, { lastBackup: before, lastVerified: before }), [job('failed', result)], now);
    expect(record).toMatchObject({
      lastVerified: before,
      lastFailure: { reason: 'RestoreFailed', message: 'one byte', times: 1 },
    });
    const earlier = { ...record.lastFailure!, name: 'before', time: '2026-03-10T11:50:00Z' };
    const again = recorded(backup({}, { lastFailure: earlier }), [job('failed')], now);
    expect(again.lastFailure?.times).toBe(2);
    // A failure recorded without a Job is not overwritten by an older Job's result.
    const later = { ...earlier, time: '2026-03-10T11:59:30Z' };
    expect(recorded(backup({}, { lastFailure: later }), [job('failed')], now).lastFailure).toEqual(later);
  });

  it('updates the result when the Job started in the same second as the previous backup', () => {
    const { createdAt } = job('succeeded', ok);
    const before = { ...done('2026-03-09T03:00:00Z'), time: createdAt.replace('Z', '.700Z') };
    expect(recorded(backup({}, { lastBackup: before }), [job('succeeded', ok)], now)).toMatchObject({
      lastBackup: written,
    });
  });
});

describe('the QuorumBackup conditions', () => {
  const conditions = (
    of: QuorumBackup,
    more: Partial<BackupObservation> = {},
    missing: Parameters<typeof status>[2] = [],
  ) => {
    const observed = observation(of, more);
    const next = status(observed, recorded(of, observed.jobs, now), missing, decide(observed, now), now);
    return Object.fromEntries((next.conditions ?? []).map(({ type, status: is, reason }) => [type, `${is} ${reason}`]));
  };

  it('reports Ready and current with a verified backup', () => {
    const good = done('2026-03-10T03:00:05Z');
    expect(conditions(backup({ schedule: '0 3 * * *' }, { lastBackup: good, lastVerified: good }))).toMatchObject({
      Ready: `True ${reasons.BackupCurrent}`,
      BackupsCurrent: `True ${reasons.BackupCurrent}`,
    });
  });

  it('report a later Job whose pod cannot start', () => {
    const good = done('2026-03-10T03:00:05Z');
    const of = backup({ schedule: '0 3 * * *' }, { lastBackup: good, lastVerified: good });
    const observed = observation(of, { jobs: [{ ...job('running'), trouble: 'container write: ImagePullBackOff' }] });
    const next = status(observed, recorded(of, observed.jobs, now), [], decide(observed, now), now);
    expect(next.conditions?.find(({ type }) => type === 'Ready')?.message).toContain('ImagePullBackOff');
  });

  it('reports a backup that is too old or unverified as not current', () => {
    const old = done('2026-03-08T03:00:05Z');
    expect(conditions(backup({ schedule: '0 3 * * *' }, { lastBackup: old, lastVerified: old }))).toMatchObject({
      Ready: `False ${reasons.BackupTooOld}`,
      BackupsCurrent: `False ${reasons.BackupTooOld}`,
    });
    expect(conditions(backup({}, { lastBackup: done('2026-03-10T03:00:05Z', false) })).BackupsCurrent).toMatch('False');
  });

  it('reports a backup as not current when a later destination check does not find it, whatever else is stored', () => {
    const good = done('2026-03-10T03:00:05Z');
    const state = { lastBackup: good, lastVerified: good };
    const both = (is: string) => ({ Ready: is, BackupsCurrent: is });
    const [lost, current] = [both(`False ${reasons.BackupLost}`), both(`True ${reasons.BackupCurrent}`)];
    const observed = (newest: typeof good | undefined, after = good.name) =>
      conditions(backup({}, state), { destination: { after, found: { ...(newest ? { newest } : {}), damaged: [] } } });
    expect(observed(good)).toMatchObject(current);
    expect(observed(done('2026-03-10T11:59:00Z'))).toMatchObject(current);
    expect(observed(undefined)).toMatchObject(lost);
    expect(observed(done('2026-03-09T03:00:05Z'))).toMatchObject(lost);
    // A newer backup whose restore test failed.
    expect(observed(done('2026-03-10T11:59:00Z', false))).toMatchObject(lost);
    // A check that ran before the backup was written.
    expect(observed(undefined, 'b-2026-03-09T03:00:05Z')).toMatchObject(current);
  });

  it('treat an untested snapshot as unverified, suggest ColdCopy and set the alert metrics', async () => {
    const good = done('2026-03-09T03:00:05Z');
    const untried = 'VolumeSnapshot s of m: no volume came of it';
    const last = { ...done('2026-03-10T03:00:05Z', false), restoreTriedAt: '2026-03-10T03:01:00Z', untried };
    const of = backup({ schedule: '0 3 * * *' }, { lastBackup: last, lastVerified: good });
    expect(conditions(of).Ready).toBe(`False ${reasons.SnapshotNotReady}`);
    const observed = observation(of);
    const next = status(observed, recorded(of, [], now), [], decide(observed, now), now);
    expect(next.conditions?.find(({ type }) => type === 'Ready')?.message).toMatch(
      new RegExp(`${untried}.*ColdCopy.*${good.time}`),
    );
    const registry = new Registry();
    backupMetrics(registry, () => [of]);
    const metrics = await registry.metrics();
    expect(metrics).toMatch(/quorum_backup_failing\{.*\} 1/);
    expect(metrics).toMatch(/quorum_backup_last_verified\{.*\} 0/);
  });

  it('set the alert metrics at once when a backup is lost, however recent it is', async () => {
    const good = done('2026-03-10T03:00:05Z');
    const of = backup({}, { lastBackup: good, lastVerified: good });
    const metricsAfter = async (change: Partial<BackupObservation>) => {
      const observed = observation(of, change);
      const registry = new Registry();
      const next = status(observed, recorded(of, [], now), [], decide(observed, now), now);
      backupMetrics(registry, () => [{ ...of, status: next }]);
      return registry.metrics();
    };
    const lost = await metricsAfter({ destination: { after: good.name, found: { damaged: [good.name] } } });
    expect(lost).toMatch(/quorum_backup_last_success_timestamp_seconds\{.*\} 0\n/);
    expect(lost).toMatch(/quorum_backup_failing\{.*\} 1/);
    const there = await metricsAfter({});
    expect(there).toMatch(/quorum_backup_last_success_timestamp_seconds\{.*\} 1773111605\n/);
    expect(there).toMatch(/quorum_backup_failing\{.*\} 0/);
  });

  it('report a failure in Ready while the last verified backup stays current', () => {
    const good = done('2026-03-10T03:00:05Z');
    const of = backup({}, { lastBackup: good, lastVerified: good, lastFailure: failure('2026-03-10T11:59:00Z') });
    expect(conditions(of)).toMatchObject({
      Ready: 'False DestinationFull',
      BackupsCurrent: `True ${reasons.BackupCurrent}`,
    });
  });
});

describe('the backup Job', () => {
  const secret = (name: string): Secret => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name, namespace: 'demo-alpha' },
    type: 'Opaque',
  });
  const node = {
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'QuorumNode',
    metadata: { name: 'alpha-member', namespace: 'demo-alpha', managedFields: [{}] },
    spec: { role: 'Member' },
    status: { address: `0x${'a'.repeat(40)}`, enode: `enode://${'b'.repeat(128)}@10.0.0.1:30303` },
  } as unknown as QuorumNode;
  const of = (spec: object) => {
    const observed = observation(backup(spec), {
      nodes: [node],
      sources: ['alpha-member-nodekey', 'organization-ca'].map((name) => ({
        content: 'NodeKeys',
        kind: 'Secret',
        name,
        manifest: secret(name),
      })),
    });
    const plan = planOf(observed, 'nightly-1', '2026-03-10T12:00:00Z');
    return { plan, job: backupJob(parentOf(observed.backup), plan) };
  };

  it.each([
    [false, { metadata: { annotations: { [CONFIRM_POLICY_DEFAULT]: 'Allow' } }, spec: { policyDefault: 'Allow' } }],
    [true, { metadata: {}, spec: {} }],
  ])('backs up policyDefault: Allow only if a user chose it (ignored: %s)', (policyDefaultIgnored, expected) => {
    const signer = { metadata: { name: 's' }, spec: { policyDefault: 'Allow' }, status: { policyDefaultIgnored } };
    const observed = observation(backup({}), { signers: [signer as never] });
    const { resources } = planOf(observed, 'nightly-1', '2026-03-10T12:00:00Z');
    expect(resources).toContainEqual({ ...expected, metadata: { name: 's', ...expected.metadata } });
  });

  it("backs up a resource without Velero's restore label", () => {
    const restored = backup({});
    Object.assign(restored.metadata, { labels: { team: 'ledger', 'velero.io/restore-name': 'nightly-1' } });
    const { resources } = planOf(observation(restored), 'nightly-1', '2026-03-10T12:00:00Z');
    expect(JSON.stringify(resources)).toContain('"labels":{"team":"ledger"}');
  });

  it('gives the Job the expected values of the keys and genesis in the backup', () => {
    const source = (kind: 'Secret' | 'ConfigMap', name: string) => ({
      content: 'any',
      kind,
      name,
      manifest: secret(name),
    });
    const keys = [
      { name: 'main', publicKey: 'P', source: 'secretRef', secretName: 't-key', current: true },
      { name: 'gone', publicKey: 'Q', source: 'secretRef', secretName: 't-gone', current: false },
      { name: 'vaulted', publicKey: 'V', source: 'vault', current: true },
    ];
    const observed = observation(backup(), {
      consortium: { status: { genesis: { sha256: 'ab'.repeat(32) } } } as never,
      tesseras: [{ metadata: { name: 't' }, spec: { database: {}, keys: [] }, status: { keys } } as never],
      signers: [{ metadata: { name: 's' }, spec: {}, status: { accounts: [{ address: '0x1' }] } } as never],
      nodes: [node, { ...node, metadata: { name: 'new' }, status: {} } as never],
      sources: [
        ...['t-key', 's-token', 'new-nodekey'].map((name) => source('Secret', name)),
        ...['demo-genesis', 'demo-members', 'demo-genesis-0123456789ab'].map((name) => source('ConfigMap', name)),
      ],
    });
    expect(expectedOf(observed)).toEqual({
      nodeKeys: [{ secret: 'new-nodekey' }],
      tesseraKeys: [{ secret: 't-key', publicKey: 'P' }],
      genesis: [
        { configMap: 'demo-genesis', sha256: 'ab'.repeat(32) },
        { configMap: 'demo-genesis-0123456789ab', sha256: '0123456789ab' },
      ],
      tokens: [{ secret: 's-token', addresses: ['0x1'] }],
    });
  });

  it("has a configuration that matches the program's schema, and resources without managedFields", () => {
    for (const spec of [{}, { destination: S3 }]) {
      const { plan } = of(spec);
      expect(backupConfigSchema.parse(plan.config)).toEqual(plan.config);
    }
    expect(of({}).plan.config.expected.nodeKeys).toEqual([
      { secret: 'alpha-member-nodekey', address: node.status!.address, enodeId: 'b'.repeat(128) },
    ]);
    expect(JSON.stringify(of({}).plan.resources)).not.toContain('managedFields');
  });

  it('mounts source Secrets only in the write container, and has no ServiceAccount token', () => {
    const { job: created } = of({ destination: S3 });
    const pod = created.spec.template.spec;
    expect(pod.automountServiceAccountToken).toBe(false);
    expect(pod.serviceAccountName).toBeUndefined();
    const secrets = (container: Container) =>
      container
        .volumeMounts!.map(({ name }) => pod.volumes!.find((volume) => volume.name === name)?.secret?.secretName)
        .filter((name) => name !== undefined);
    expect(secrets(pod.initContainers![0]!)).toEqual(['alpha-member-nodekey', 'organization-ca', 's3']);
    expect(secrets(pod.containers[0]!)).toEqual(['s3']);
    expect(pod.volumes!.find(({ name }) => name === 'proof')!.emptyDir!.medium).toBe('Memory');
  });

  it('fetches an embedded database from the Tessera sidecar with its own client certificate', () => {
    const tessera = {
      metadata: { name: 'box', namespace: 'demo-alpha' },
      spec: { database: { embedded: {} }, keys: [] },
    };
    const planFor = (contents: string[]) =>
      planOf(observation(backup({ contents }), { tesseras: [tessera as never] }), 'nightly-1', '2026-03-10T12:00:00Z');
    const { config, volumes, egress } = planFor(['TesseraDatabase']);
    expect(backupConfigSchema.parse(config).embedded).toMatchObject([{ url: 'https://box.demo-alpha.svc:9443' }]);
    expect(volumes.find(({ name }) => name === 'tls')).toMatchObject({ proof: false });
    expect(egress).toMatchObject([{ port: 9443 }]);
    expect(planFor(['NodeKeys']).config.embedded).toEqual([]);
  });

  it("mounts the node's volume only in the copy container, and gives geth only the unpacked copy", () => {
    const observed = observation(backup({ chainData: { nodeRef: { name: 'm' }, method: 'ColdCopy' } }), {
      copy: { node: 'm', claimName: 'data-m-0', folder: 'old', block: 12, image: 'geth:1' },
    });
    const plan = planOf(observed, 'nightly-1', '2026-03-10T12:00:00Z');
    expect(backupConfigSchema.parse(plan.config).chain).toMatchObject({ node: 'm', block: 12 });
    const { initContainers = [], containers } = backupJob(parentOf(observed.backup), plan).spec.template.spec;
    const containersMounting = (volume: string) =>
      [...initContainers, ...containers]
        .filter(({ volumeMounts }) => volumeMounts!.some(({ name }) => name === volume))
        .map(({ name }) => name);
    expect(containersMounting('chain')).toEqual(['copy']);
    expect(initContainers[0]!.volumeMounts!.at(-1)).toMatchObject({ readOnly: true, subPath: 'old' });
    expect(initContainers[3]).toMatchObject({ name: 'head', image: 'geth:1' });
    expect(initContainers[3]!.volumeMounts!.map(({ name }) => name)).toEqual(['trial', 'geth-tmp']);
    expect(containersMounting('proof')).toEqual(['copy', 'write', 'unpack', 'prove']);
  });

  it('runs the restore test in a memory volume sized from spec.resources', () => {
    const memory = (spec: object) => {
      const pod = of(spec).job.spec.template.spec;
      const scratch = pod.volumes!.find(({ name }) => name === 'scratch')?.emptyDir;
      return [pod.containers[0]!.resources!.limits!.memory, scratch?.medium, scratch?.sizeLimit];
    };
    expect(memory({})).toEqual(['1536Mi', 'Memory', '768Mi']);
    expect(memory({ environment: 'Production' })).toEqual(['2Gi', 'Memory', '1280Mi']);
    expect(memory({ resources: { limits: { memory: '16Gi' } } })).toEqual(['16Gi', 'Memory', '15616Mi']);
    expect(memory({ restoreTest: false })).toEqual(['1536Mi', undefined, undefined]);
    expect(() => of({ resources: { limits: { memory: '1000Mi' } } })).toThrow(/limits\.memory.*1Gi/);
  });

  it('has egress only to the bucket', () => {
    expect(of({ destination: S3 }).plan.egress.map(({ port }) => port)).toEqual([7070]);
    expect(of({}).plan.egress).toEqual([]);
  });
});

describe('the name of a backup', () => {
  const name = backupName('nightly', now);

  it('ends with the start time', () => {
    expect(nextBackupName({ backup: backup(), jobs: [] }, now)).toBe('nightly-20260310120000');
  });

  it('differs from the name of a backup that failed in the same second', () => {
    const lastFailure = { name, time: now.toISOString(), reason: 'RestoreFailed', message: '' };
    expect(nextBackupName({ backup: backup({}, { lastFailure }), jobs: [] }, now)).toBe('nightly-20260310120001');
  });
});

it('stalls on a recipient with a mistyped character, and names its position', () => {
  const good = 'age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p';
  const consortium = { metadata: { name: 'demo' }, spec: consortiumSpec.parse(testConsortium('demo').spec) } as never;
  const of = (...recipients: string[]) => findings(observation(backup({ recipients }), { consortium }));
  expect(of(good)).toEqual([]);
  expect(of(good, good.replace('3z7', '3z8'))).toMatchObject([
    { kind: 'stalled', reason: 'RecipientInvalid', message: expect.stringContaining('spec.recipients[1]') },
  ]);
});
