import { type QuorumBackup, type QuorumBackupStatus, quorumBackupSpec } from '@quorum-operator/common/api/backup.ts';
import { Registry } from 'prom-client';
import { describe, expect, it } from 'vitest';
import { decide } from '../../controllers/backup/decide.ts';
import { backupMetrics } from '../../controllers/backup/metrics.ts';
import type { BackupObservation, JobObservation } from '../../controllers/backup/observation.ts';
import { planOf } from '../../controllers/backup/plan.ts';
import { recorded, status } from '../../controllers/backup/status.ts';
import { destinationCheckJob } from './destination-check-job.ts';
import { retentionEvent } from './retention.ts';

const now = new Date('2026-03-10T12:00:00Z');

function backup(state: Partial<QuorumBackupStatus> = {}): QuorumBackup {
  return {
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'QuorumBackup',
    metadata: { name: 'nightly', namespace: 'demo-alpha', uid: 'u', creationTimestamp: '2026-03-01T00:00:00Z' },
    spec: quorumBackupSpec.parse({
      consortiumRef: { name: 'demo' },
      organization: 'alpha',
      environment: 'Development',
      schedule: '0 3 * * *',
      recipients: ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'],
      destination: { s3: { endpoint: 'https://s3.example', bucket: 'backups', credentialsSecretRef: { name: 's3' } } },
    }),
    status: state as QuorumBackupStatus,
  };
}

const storedBackup = (name: string, time: string) => ({
  name,
  time,
  size: 1,
  sha256: 'a'.repeat(64),
  verified: true,
  contents: ['NodeKeys'],
});

function observed(of: QuorumBackup): BackupObservation {
  const operator = { sidecarImage: 'sidecar:1' };
  return {
    backup: of,
    operator,
    prepared: true,
    nodes: [],
    tesseras: [],
    signers: [],
    sources: [],
    missing: [],
    jobs: [],
  };
}

function after(before: QuorumBackup, name: string, more: object = {}): QuorumBackup {
  const createdAt = '2026-03-10T11:59:00Z';
  const outcome = {
    ok: true,
    backup: storedBackup(name, createdAt),
    kept: [{ name, verified: true }],
    ...more,
  } as const;
  const job: JobObservation = { name, uid: 'j', createdAt, state: 'succeeded', outcome };
  return backup(status(observed(before), recorded(before, [job], now), [], { kind: 'wait' }, now));
}

const conditionOf = ({ status }: QuorumBackup, type: string) => status?.conditions?.find((one) => one.type === type);

describe('a good backup whose retention failed', () => {
  const failed = () => after(backup(), 'b1', { retentionFailure: '2 old backups could not be deleted', keptCount: 40 });

  it('counts as a success, with a separate condition, event and metric for the failure', async () => {
    expect(conditionOf(failed(), 'Ready')).toMatchObject({ status: 'True', reason: 'BackupCurrent' });
    const message = expect.stringMatching(/2 old backups could not be deleted.*list.*delete/);
    expect(conditionOf(failed(), 'RetentionFailed')).toMatchObject({ status: 'True', message });
    expect(retentionEvent({}, failed().status!)).toMatchObject({ type: 'Warning', reason: 'RetentionFailed', message });
    expect(retentionEvent(failed().status, failed().status!)).toBeUndefined();
    const registry = new Registry();
    backupMetrics(registry, () => [failed()]);
    const metrics = await registry.metrics();
    expect(metrics).toMatch(/quorum_backup_failing\{.*\} 0/);
    expect(metrics).toMatch(/quorum_backup_retention_failing\{.*\} 1/);
    expect(metrics).toMatch(/quorum_backup_kept\{.*\} 40/);
  });

  it('clears the failure once retention succeeds', () => {
    const next = after(failed(), 'b2');
    expect(conditionOf(next, 'RetentionFailed')).toBeUndefined();
    expect(next.status).not.toHaveProperty('retentionFailure');
    expect(next.status).not.toHaveProperty('keptCount');
  });

  it("passes the backup's name to later Jobs, whose credentials may not list the bucket", () => {
    expect(planOf(observed(failed()), 'b2', now.toISOString()).config.known).toEqual(['b1']);
    const { env } = destinationCheckJob(failed(), 'look', 'image', '').spec.template.spec.containers[0]!;
    expect(env).toContainEqual({ name: 'BACKUP_KNOWN', value: 'b1' });
  });
});

describe('future timestamps that a fast clock left in the status', () => {
  const time = '2027-01-01T03:00:00Z';

  it.each([
    ['a backup', { lastBackup: storedBackup('future', time) }],
    ['a failure', { lastFailure: { name: 'future', time, reason: 'BackupFailed', message: 'failed' } }],
  ])('future timestamps on %s delay neither the next backup nor its result', (_, state) => {
    expect(decide({ backup: backup(state), jobs: [] }, now).kind).toBe('start');
    const next = after(backup(state), 'b1');
    expect(next.status?.lastBackup?.name).toBe('b1');
    expect(decide({ backup: next, jobs: [] }, now).kind).toBe('wait');
  });

  it('future timestamps do not delay the retry of a backup without a schedule', () => {
    const once = backup({ lastFailure: { name: 'future', time, reason: 'BackupFailed', message: 'failed' } });
    delete once.spec.schedule;
    expect(decide({ backup: once, jobs: [] }, now)).toEqual({ kind: 'start', why: 'retry' });
  });
});
