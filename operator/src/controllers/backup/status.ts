import type { QuorumBackup, QuorumBackupStatus } from '@quorum-operator/common/api/backup.ts';
import { isInFuture } from '@quorum-operator/common/kube/server-clock.ts';
import { timestamp } from '../../base/timestamp.ts';
import { withRetention } from '../../domain/backup/retention.ts';
import { type Reason, reasons } from '../../domain/reasons/backup.ts';
import {
  implausibleResources,
  type SettingWarnings,
  withSettingWarnings,
} from '../../domain/workload/sizing/setting-warnings.ts';
import { readyFrom, setCondition, type Verdict } from '../../runtime/conditions.ts';
import { lastUntil, nextAfter } from './cron.ts';
import { type Finding, type Step, scheduleOf } from './decide.ts';
import type { LoadReport } from './load-decide.ts';
import { withLoads } from './load-status.ts';
import type { BackupObservation, JobObservation } from './observation.ts';

type BackupRecord = Omit<QuorumBackupStatus, 'conditions' | 'observedGeneration'>;
export type Failure = NonNullable<QuorumBackupStatus['lastFailure']>;

/** Counts the failures since the last successful backup in `times`. */
export function failureOf(
  { status }: QuorumBackup,
  name: string,
  { reason, message }: Pick<Failure, 'reason' | 'message'>,
  now: Date,
): Failure {
  const before = status?.lastFailure;
  const times = before ? (before.times ?? 1) + 1 : 1;
  return { name, time: timestamp(now), reason, message: message.slice(0, 2048), times };
}

/** Merges the result of the newest finished Job into the recorded status. Each Job is recorded once. */
export function recorded(backup: QuorumBackup, jobs: readonly JobObservation[], now: Date): BackupRecord {
  const { conditions: _, observedGeneration: __, ...before } = backup.status ?? {};
  const done = jobs.find(({ state }) => state !== 'running');
  if (!done || done.name === before.lastFailure?.name || done.name === before.lastBackup?.name) return before;
  // A failure recorded without a Job may be newer than this Job. Job timestamps have a resolution of one second.
  const known = before.lastFailure ?? before.lastBackup;
  if (known && !isInFuture(known.time, now) && Date.parse(done.createdAt) < Date.parse(timestamp(new Date(known.time))))
    return before;
  const { running: ___, ...rest } = before;
  const { outcome } = done;
  if (outcome?.ok && done.state === 'succeeded') {
    const { lastFailure: ____, keptCount: _count, retentionFailure: _failure, ...cleared } = rest;
    const { backup: written, kept, keptCount, retentionFailure } = outcome;
    const last = { ...written, contents: [...written.contents] };
    return {
      ...cleared,
      lastBackup: last,
      ...(written.verified ? { lastVerified: last } : {}),
      kept: kept.map((each) => ({ ...each })),
      ...(keptCount === undefined ? {} : { keptCount }),
      ...(retentionFailure === undefined ? {} : { retentionFailure }),
    };
  }
  const failure =
    outcome && !outcome.ok
      ? outcome
      : {
          reason: reasons.BackupFailed,
          message: 'the backup pod exited without a termination message. See the logs of the Job',
        };
  return { ...rest, lastFailure: failureOf(backup, done.name, failure, now) };
}

const UNTESTED_SNAPSHOT_ADVICE =
  'Use storage that can restore volumes from snapshots, set spec.chainData.method to ColdCopy, or remove spec.chainData, which leaves the chain out of new backups. Then request a new backup.';

const LOST_BACKUP_ADVICE =
  'Check who has write access to the destination, and request a new backup with kubectl quorum backup.';

function lastVerifiedSentence({ lastVerified }: BackupRecord, loss: string | undefined): string {
  if (loss !== undefined) return ` ${loss}`;
  return lastVerified ? ` The last verified backup is from ${lastVerified.time}.` : ' There is no verified backup.';
}

export function verdict(
  record: BackupRecord,
  observation: BackupObservation,
  found: readonly Finding[],
  step: Step,
  now: Date,
): Verdict {
  const { backup } = observation;
  const loss = lossOf(record, observation);
  const [first] = found;
  if (first)
    return { kind: first.kind === 'stalled' ? 'stalled' : 'progressing', reason: first.reason, message: first.message };
  const { lastFailure, lastBackup } = record;
  const problem =
    step.kind === 'running' && step.job.trouble
      ? ` The pod of Job ${step.job.name} cannot start: ${step.job.trouble}.`
      : '';
  if (lastFailure) {
    const message =
      `Backup ${lastFailure.name} failed: ${lastFailure.message}.${lastVerifiedSentence(record, loss)}`.replace(
        '..',
        '.',
      );
    return { kind: 'failing', reason: lastFailure.reason, message: message + problem };
  }
  if (!lastBackup) {
    if (step.kind === 'running') {
      return {
        kind: 'progressing',
        reason: reasons.BackupRunning,
        message: `Backup ${step.job.name} is running.${problem}`,
      };
    }
    if (backup.spec.suspend)
      return {
        kind: 'suspended',
        reason: reasons.BackupSuspended,
        message: 'Backups are suspended. No backup has been taken yet.',
      };
    const due = step.kind === 'wait' && step.until ? ` The first is scheduled for ${timestamp(step.until)}.` : '';
    // Waiting for the first scheduled run counts as ready.
    return step.kind === 'wait' && step.until
      ? { kind: 'ready', reason: reasons.BackupPending, message: `No backup has been taken yet.${due}` }
      : { kind: 'progressing', reason: reasons.BackupPending, message: `No backup has been taken yet.${due}` };
  }
  if (lastBackup.untried) {
    const message = `Backup ${lastBackup.name} is not fully verified. The restore test could not open ${lastBackup.untried}. ${UNTESTED_SNAPSHOT_ADVICE}${lastVerifiedSentence(record, loss)}`;
    return { kind: 'failing', reason: reasons.SnapshotNotReady, message };
  }
  if (loss !== undefined)
    return { kind: 'failing', reason: reasons.BackupLost, message: `${loss} ${LOST_BACKUP_ADVICE}` };
  const good = lastGoodBackup(record, backup);
  if (!good || tooOld(backup, good.time, now)) {
    const message = good
      ? `The last ${backup.spec.restoreTest ? 'verified ' : ''}backup is from ${good.time}, which is older than the schedule allows${backup.spec.suspend ? ' (suspended)' : ''}.`
      : 'No backup has been verified yet.';
    return { kind: 'failing', reason: reasons.BackupTooOld, message: message + problem };
  }
  const { name, time, contents } = good;
  const restoreTestSentence = good.verified
    ? 'It passed the restore test.'
    : 'The restore test is disabled by spec.restoreTest.';
  const holds = `It contains ${contents.join(', ')}. ${restoreTestSentence}`;
  return {
    kind: 'ready',
    reason: good.verified ? reasons.BackupCurrent : reasons.BackupUnproved,
    message: `Backup ${name} from ${time} is stored at its destination. ${holds}${backup.spec.suspend ? ' Further backups are suspended.' : ''}${problem}`,
  };
}

function lastGoodBackup(record: BackupRecord, { spec }: QuorumBackup): BackupRecord['lastBackup'] {
  return spec.restoreTest ? record.lastVerified : record.lastBackup;
}

/**
 * Returns a message if the last good backup was not found at its destination. A check that ran before the last backup
 * is ignored.
 */
function lossOf(record: BackupRecord, { backup, destination }: BackupObservation): string | undefined {
  const good = lastGoodBackup(record, backup);
  const last = record.lastBackup?.name;
  if (!good || !destination || destination.after !== last) return undefined;
  const { newest, damaged } = destination.found;
  // If no verified archive is left, the newest archive may be one that failed its restore test.
  const counts = newest && (newest.verified || !backup.spec.restoreTest || newest.name === last);
  if (counts && Date.parse(newest.time) >= Date.parse(good.time)) return undefined;
  return `Backup ${good.name} from ${good.time} is ${damaged.includes(good.name) ? 'damaged at' : 'missing from'} its destination.`;
}

/** Whether the backup predates the last two scheduled runs. */
function tooOld(backup: QuorumBackup, time: string, now: Date): boolean {
  const schedule = scheduleOf(backup);
  const last = schedule && lastUntil(schedule, now);
  const before = last && lastUntil(schedule, new Date(last.getTime() - 60_000));
  const created = Date.parse(backup.metadata.creationTimestamp ?? now.toISOString());
  return before !== undefined && before.getTime() > created && Date.parse(time) < before.getTime();
}

function reasonOf(good: BackupRecord['lastBackup'], problem: { lost: boolean; old: boolean }): Reason {
  if (!good) return reasons.BackupPending;
  if (problem.lost) return reasons.BackupLost;
  if (problem.old) return reasons.BackupTooOld;
  return good.verified ? reasons.BackupCurrent : reasons.BackupUnproved;
}

export function status(
  observation: BackupObservation,
  record: BackupRecord,
  found: readonly Finding[],
  step: Step,
  now: Date,
  loads: readonly LoadReport[] = [],
): QuorumBackupStatus {
  const { backup } = observation;
  const generation = backup.metadata.generation ?? 0;
  const result = verdict(record, observation, found, step, now);
  const good = lastGoodBackup(record, backup);
  const stale =
    good !== undefined &&
    found.every(({ reason }) => reason !== reasons.ScheduleInvalid) &&
    tooOld(backup, good.time, now);
  const loss = lossOf(record, observation);
  const conditions = setCondition(
    backup.status?.conditions,
    {
      type: 'BackupsCurrent',
      status: good && !stale && !loss ? 'True' : 'False',
      reason: reasonOf(good, { lost: loss !== undefined, old: stale }),
      message:
        loss ??
        (good
          ? `The last ${good.verified ? 'verified ' : ''}backup is ${good.name}, from ${good.time}.`
          : result.message),
      observedGeneration: generation,
    },
    now,
  );
  const schedule = found.some((finding) => finding.reason === reasons.ScheduleInvalid) ? undefined : scheduleOf(backup);
  const next = schedule && !backup.spec.suspend ? nextAfter(schedule, now) : undefined;
  const { running: _, nextSchedule: __, ...rest } = record;
  const warnings = settingWarnings(backup);
  const warned = withSettingWarnings(withLoads(conditions, loads, generation, now), warnings, generation, now);
  return {
    ...rest,
    ...(step.kind === 'running' ? { running: { name: step.job.name, since: step.job.createdAt } } : {}),
    ...(next ? { nextSchedule: timestamp(next) } : {}),
    ...readyFrom(
      { ...backup.status, conditions: withRetention(warned, record, generation, now) },
      result,
      generation,
      now,
    ),
  };
}

export function settingWarnings({ spec }: QuorumBackup): SettingWarnings {
  return { QuantityImplausible: implausibleResources('spec.resources', spec.resources) };
}
