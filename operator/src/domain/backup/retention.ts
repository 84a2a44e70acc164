/** Reports failed retention, which never makes a good backup count as failed. */
import type { QuorumBackup, QuorumBackupStatus } from '@quorum-operator/common/api/backup.ts';
import type { Condition } from '@quorum-operator/common/kube/types.ts';
import { removeCondition, setCondition } from '../../runtime/conditions.ts';
import type { EventNote } from '../../runtime/events.ts';
import { reasons } from '../reasons/backup.ts';

type Retention = Pick<QuorumBackupStatus, 'lastBackup' | 'retentionFailure'>;

/** The RetentionFailed condition exists only while it is true. */
export function withRetention(
  conditions: readonly Condition[],
  { retentionFailure }: Retention,
  observedGeneration: number,
  now: Date,
): Condition[] {
  const type = 'RetentionFailed';
  if (retentionFailure === undefined) return removeCondition(conditions, type);
  const message = messageOf(retentionFailure);
  return setCondition(
    conditions,
    { type, status: 'True', reason: reasons.RetentionFailed, message, observedGeneration },
    now,
  );
}

export function retentionEvent(before: Retention | undefined, after: Retention): EventNote | undefined {
  if (after.retentionFailure === undefined || before?.lastBackup?.name === after.lastBackup?.name) return undefined;
  return {
    type: 'Warning',
    reason: reasons.RetentionFailed,
    message: messageOf(after.retentionFailure),
    action: 'Backup',
  };
}

function messageOf(failure: string): string {
  return `The last backup is stored, but ${failure}. Allow the credentials to list and delete, or expire old backups with a lifecycle rule of the bucket. Such a rule also deletes the last backup if no newer one is taken. Retention is tried again after the next backup.`;
}

/** Latest first. Jobs check these backups by name if they may not list the bucket. */
export function knownBackups({ status }: QuorumBackup): string[] {
  const all = [status?.lastBackup, status?.lastVerified, ...(status?.kept ?? [])];
  return [...new Set(all.flatMap((one) => one?.name ?? []))];
}
