import type { QuorumBackup, QuorumBackupStatus } from '@quorum-operator/common/api/backup.ts';
import { REQUEST_ANNOTATION } from '@quorum-operator/common/api/backup.ts';
import { membershipFinding } from '@quorum-operator/common/api/membership.ts';
import { backoff } from '@quorum-operator/common/base/backoff.ts';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { isRecipient } from '@quorum-operator/common/formats/backup/recipient.ts';
import { isInFuture } from '@quorum-operator/common/kube/server-clock.ts';
import { type Reason, reasons } from '../../domain/reasons/backup.ts';
import { type Finding as FindingOf, stalled, waiting } from '../../runtime/finding.ts';
import { lastUntil, nextAfter, parseSchedule, type Schedule } from './cron.ts';
import type { BackupObservation, JobObservation } from './observation.ts';

/** Delay before the first retry, in seconds. It doubles with each further failure. */
const RETRY_SECONDS = 600;
const LONGEST_RETRY_SECONDS = 86_400;

const MISSING_REASONS = {
  destination: reasons.DestinationNotFound,
  source: reasons.SourceNotFound,
  terminating: reasons.VolumeTerminating,
} as const;

/** Blocks the Jobs, which are a QuorumBackup's children. */
export type Finding = FindingOf<Reason, 'children'>;

export type Step =
  | { readonly kind: 'start'; readonly why: 'requested' | 'scheduled' | 'first' | 'retry'; readonly request?: string }
  | { readonly kind: 'running'; readonly job: JobObservation }
  /** `until` is when the next backup is due. */
  | { readonly kind: 'wait'; readonly until?: Date | undefined };

/** Returns the problems that prevent any backup from starting. */
export function findings(observation: BackupObservation): Finding[] {
  const { backup, consortium, prepared, missing } = observation;
  const member = membershipFinding(backup, consortium, 'Either');
  if (member) return [member];
  const problem = scheduleProblem(backup);
  if (problem !== undefined) {
    return [stalled('children', reasons.ScheduleInvalid, `spec.schedule: ${problem}.`)];
  }
  const mistyped = backup.spec.recipients.findIndex((recipient) => !isRecipient(recipient));
  if (mistyped >= 0) {
    const message = `spec.recipients[${mistyped}] has a wrong checksum, so no backup is taken. Copy the public key again, as age-keygen -y prints it.`;
    return [stalled('children', reasons.RecipientInvalid, message)];
  }
  if (!prepared) {
    const message = `Waiting for Consortium ${backup.spec.consortiumRef.name} to prepare namespace ${backup.metadata.namespace}.`;
    return [waiting('children', reasons.OrganizationNotPrepared, message)];
  }
  return missing.map(({ what, message }) => ({
    kind: 'waiting',
    blocks: 'children',
    reason: MISSING_REASONS[what],
    message,
  }));
}

function scheduleProblem({ spec }: QuorumBackup): string | undefined {
  if (spec.schedule === undefined) return undefined;
  try {
    return nextAfter(parseSchedule(spec.schedule), new Date(0)) ? undefined : 'the schedule matches no date';
  } catch (error) {
    return messageOf(error);
  }
}

export function scheduleOf({ spec }: QuorumBackup): Schedule | undefined {
  return spec.schedule === undefined ? undefined : parseSchedule(spec.schedule);
}

/** Decides whether to start a backup. Call it only when `findings` is empty. */
export function decide({ backup, jobs }: Pick<BackupObservation, 'backup' | 'jobs'>, now: Date): Step {
  const running = jobs.find(({ state }) => state === 'running');
  if (running) return { kind: 'running', job: running };
  const { spec, status, metadata } = backup;
  const request = metadata.annotations?.[REQUEST_ANNOTATION];
  if (request !== undefined && request !== status?.requestHandled) return { kind: 'start', why: 'requested', request };
  if (spec.suspend) return { kind: 'wait' };
  const last = lastAttempt(backup, now);
  const schedule = scheduleOf(backup);
  const due = schedule && lastUntil(schedule, now);
  // Several missed runs start one backup. Runs from before the resource was created are ignored.
  if (due && due.getTime() > Math.max(last, Date.parse(metadata.creationTimestamp ?? now.toISOString())))
    return { kind: 'start', why: 'scheduled' };
  if (status?.lastFailure) {
    const retry = retryAt(status.lastFailure);
    if (retry <= now || isInFuture(status.lastFailure.time, now)) return { kind: 'start', why: 'retry' };
    return { kind: 'wait', until: earliest(retry, schedule && nextAfter(schedule, now)) };
  }
  if (!schedule && !status?.lastBackup) return { kind: 'start', why: 'first' };
  return { kind: 'wait', until: schedule && nextAfter(schedule, now) };
}

/** Backs off, because each attempt uses space at the destination and, with a cold copy, stops a node. */
function retryAt({ time, times = 1 }: NonNullable<QuorumBackupStatus['lastFailure']>): Date {
  const seconds = backoff(times - 1, RETRY_SECONDS, LONGEST_RETRY_SECONDS);
  return new Date(Date.parse(time) + seconds * 1000);
}

/** A time in the future was written by a fast clock and must not hold back the schedule. */
function lastAttempt({ status }: QuorumBackup, now: Date): number {
  const times = [status?.lastBackup?.time, status?.lastFailure?.time, status?.running?.since];
  return Math.max(
    0,
    ...times.flatMap((time) => (time === undefined || isInFuture(time, now) ? [] : [Date.parse(time)])),
  );
}

function earliest(...times: readonly (Date | undefined)[]): Date {
  return new Date(Math.min(...times.flatMap((time) => (time ? [time.getTime()] : []))));
}

/**
 * Returns an unused name for a backup that starts now. Names have a resolution of one second, so the time advances
 * until the name is free. A duplicate would be mistaken for the earlier backup, and would lose its snapshot if that
 * backup had failed.
 * @param snapshots names of existing snapshots, which outlive an earlier QuorumBackup of this name
 */
export function nextBackupName(
  { backup, jobs }: Pick<BackupObservation, 'backup' | 'jobs'>,
  now: Date,
  snapshots: readonly string[] = [],
): string {
  const { lastBackup, lastFailure, snapshotAwaited } = backup.status ?? {};
  const taken = new Set([
    lastBackup?.name,
    lastFailure?.name,
    snapshotAwaited,
    ...jobs.map(({ name }) => name),
    ...snapshots,
  ]);
  for (let time = now.getTime(); ; time += 1000) {
    const name = backupName(backup.metadata.name, new Date(time));
    if (!taken.has(name)) return name;
  }
}

/** Names a backup, its Job and its folder: the resource's name followed by the UTC time. */
export function backupName(backup: string, now: Date): string {
  return `${backup}-${now
    .toISOString()
    .replace(/\.\d{3}Z$/, '')
    .replaceAll(/[-:T]/g, '')}`;
}
