import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { GROUP } from '@quorum-operator/common/base/names.ts';
import type { StoreFindings } from '@quorum-operator/common/contracts/backup-store-check.ts';
import { NETWORKPOLICIES } from '@quorum-operator/common/kube/resources.ts';
import {
  CHECK_FOR_ANNOTATION,
  destinationCheckJob,
  destinationCheckNetworkPolicy,
} from '../../../domain/backup/destination-check-job.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import { type DestinationCheck, destinationChecksOf } from '../../../domain/backup/destination-checks.ts';
import { backupPodSettings } from '../../../domain/backup/pod-settings.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { shortHash, stableJson } from '../../../domain/workload/children/hash.ts';
import { deleteJob, ensureJob } from '../../../domain/workload/jobs/job.ts';
import { withPodSettings } from '../../../domain/workload/pod-template/pod-settings.ts';
import { MAX_AGE } from '../control.ts';

/** Interval between checks of an unchanged destination. */
const INTERVAL_SECONDS = 600;
/** Delay after a failed check. */
const RETRY_SECONDS = 120;
/** Minimum interval between two Jobs. */
const MIN_INTERVAL_SECONDS = 20;
/** QuorumBackup annotation. Any new value triggers an immediate check of the destination. */
export const CHECK_DESTINATION_ANNOTATION = `${GROUP}/look-requested`;

type Deps = Pick<ControllerDeps, 'applier' | 'client' | 'informers' | 'config' | 'now'>;

/**
 * Returns the contents of a QuorumBackup's destination from the termination messages of check Jobs, and starts the next
 * check when it is due. A Job is kept until the next one finishes, so that a new leader can read its result.
 * @returns undefined until a check has finished
 */
export async function observeDestination(
  deps: Deps,
  backup: QuorumBackup,
): Promise<Reading<StoreFindings> | undefined> {
  const now = deps.now();
  // An unbound volume binds to the host of the first pod that mounts it, so a backup must run before any check.
  if (backup.status?.lastBackup === undefined) return { at: now, error: 'no backup has completed yet' };
  const checks = destinationChecksOf(deps.informers, backup);
  const newest = checks.find(({ outcome }) => outcome !== 'lost');
  const ended = checks.flatMap(({ job, outcome }) =>
    outcome === undefined || outcome === 'lost' ? [] : [{ job, reading: outcome }],
  );
  // After a failed check, the previous result is used until it expires. Its Job is kept longer, for the QuorumBackup's
  // conditions.
  const observed = ended.find(({ reading }) => 'value' in reading);
  const counts = observed !== undefined && now.getTime() - observed.reading.at.getTime() <= MAX_AGE.store * 1000;
  const result = counts ? observed : ended[0];
  const kept = [newest?.job, ended[0]?.job, observed?.job];
  for (const { job } of checks) if (!kept.includes(job)) await deleteJob(deps.client, job);
  const trigger = triggerHash(backup);
  try {
    if (isDue(newest, trigger, now)) await startCheck(deps, backup, trigger);
  } catch (error) {
    return result?.reading ?? { at: now, error: messageOf(error) };
  }
  return result?.reading;
}

/**
 * Hashes the triggers of a check: the request annotation, the latest backup and the destination. None of them is used
 * as evidence.
 */
function triggerHash({ metadata, spec, status }: QuorumBackup): string {
  const requested = metadata.annotations?.[CHECK_DESTINATION_ANNOTATION] ?? '';
  return shortHash(requested, status?.lastBackup?.name ?? '', stableJson(spec.destination));
}

function isDue(newest: DestinationCheck | undefined, trigger: string, now: Date): boolean {
  if (newest === undefined) return true;
  const { job, outcome } = newest;
  if (outcome === undefined || outcome === 'lost') return false;
  const age = (now.getTime() - Date.parse(job.metadata.creationTimestamp!)) / 1000;
  const every = 'error' in outcome ? RETRY_SECONDS : INTERVAL_SECONDS;
  return job.metadata.annotations?.[CHECK_FOR_ANNOTATION] !== trigger || age >= every;
}

async function startCheck(deps: Deps, backup: QuorumBackup, trigger: string): Promise<void> {
  const { client, config, now } = deps;
  const policy = destinationCheckNetworkPolicy(backup);
  const job = withPodSettings(
    destinationCheckJob(backup, destinationCheckName(backup.metadata.name, now()), config.sidecarImage, trigger),
    backupPodSettings(deps, backup),
  );
  if (policy) await deps.applier.apply(NETWORKPOLICIES, policy);
  await ensureJob(client, job);
}

/** The name is stable for a while, so a Job that is not in the cache yet is not created twice. */
export function destinationCheckName(backup: string, now: Date): string {
  return `${backup}-look-${Math.floor(now.getTime() / (MIN_INTERVAL_SECONDS * 1000)).toString(36)}`;
}
