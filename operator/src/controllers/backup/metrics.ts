import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import { Gauge, type Registry } from 'prom-client';
import { reasons } from '../../domain/reasons/backup.ts';
import { getCondition } from '../../runtime/conditions.ts';

/** Registers the `quorum_backup_*` gauges that the backup alerts use, one series per QuorumBackup. */
export function backupMetrics(registry: Registry, backups: () => readonly QuorumBackup[]): void {
  const define = (name: string, help: string, value: (backup: QuorumBackup) => number | undefined) => {
    const gauge: Gauge = new Gauge({
      name,
      help,
      labelNames: ['namespace', 'name', 'consortium', 'organization'],
      registers: [registry],
      collect: () => {
        gauge.reset();
        for (const backup of backups()) {
          const found = value(backup);
          const { metadata, spec } = backup;
          const seriesLabels = {
            namespace: metadata.namespace,
            name: metadata.name,
            consortium: spec.consortiumRef.name,
            organization: spec.organization,
          };
          if (found !== undefined) gauge.set(seriesLabels, found);
        }
      },
    });
  };
  const seconds = (time: string | undefined) => (time === undefined ? undefined : Date.parse(time) / 1000);
  const isLost = ({ status }: QuorumBackup) =>
    getCondition(status?.conditions, 'BackupsCurrent')?.reason === reasons.BackupLost;
  define(
    'quorum_backup_last_success_timestamp_seconds',
    'Unix time of the last successful backup. If restore tests are enabled, only verified backups count. 0 if there is no such backup or it is missing from its destination.',
    (backup) => {
      const { spec, status, metadata } = backup;
      const good = isLost(backup) ? undefined : spec.restoreTest ? status?.lastVerified : status?.lastBackup;
      return seconds(good?.time) ?? (metadata.deletionTimestamp ? undefined : 0);
    },
  );
  define(
    'quorum_backup_last_size_bytes',
    'Encrypted size of the last backup in bytes.',
    ({ status }) => status?.lastBackup?.size,
  );
  define('quorum_backup_last_verified', '1 if the last backup passed its restore test.', ({ status }) =>
    status?.lastBackup === undefined ? undefined : Number(status.lastBackup.verified),
  );
  define(
    'quorum_backup_failing',
    '1 if the last backup failed, could not be fully restore-tested, or was lost at its destination. Resets when a backup succeeds.',
    (backup) => (backup.status?.lastFailure || backup.status?.lastBackup?.untried || isLost(backup) ? 1 : 0),
  );
  define('quorum_backup_next_timestamp_seconds', 'Unix time of the next scheduled backup.', ({ status }) =>
    seconds(status?.nextSchedule),
  );
  define(
    'quorum_backup_kept',
    'Number of backups at the destination.',
    ({ status }) => status?.keptCount ?? status?.kept?.length,
  );
  define(
    'quorum_backup_retention_failing',
    '1 when old backups could not be listed or deleted after the last backup.',
    ({ status }) => Number(status?.retentionFailure !== undefined),
  );
}
