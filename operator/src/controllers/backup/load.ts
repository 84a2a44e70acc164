/** Runs the Jobs that load this QuorumBackup's backups into the databases of resources with `spec.database.restore`. */
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { JOBS } from '@quorum-operator/common/kube/resources.ts';
import { destinationOf } from '../../domain/backup/destination.ts';
import { backupPodSettings } from '../../domain/backup/pod-settings.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { isBeingRestored } from '../../domain/tessera/restore.ts';
import { withPodSettings } from '../../domain/workload/pod-template/pod-settings.ts';
import { rejectionOf } from '../../runtime/rejection.ts';
import { ensureNetworkPolicy, ensureOwnCertificate } from './access.ts';
import { loadJob, loadJobName } from './build/load-job.ts';
import {
  decideLeftover,
  decideLoad,
  describeTarget,
  failed,
  type LoadReport,
  type LoadStep,
  wantsLoad,
} from './load-decide.ts';
import type { BackupObservation, LoadAttempt, LoadTarget } from './observation.ts';
import { databaseEgress, gatewayEgress } from './plan.ts';

/** Returns one report per target that waits for a load or has had one. */
export async function reconcileLoads(
  deps: ControllerDeps,
  observation: BackupObservation,
  now: Date,
): Promise<LoadReport[]> {
  const { backup, loads = [], identities } = observation;
  const { namespace } = backup.metadata;
  const existing = [...observation.signers, ...observation.tesseras];
  const waiting = existing.filter((target) => wantsLoad(target, observation));
  const names = new Set([...waiting.map(describeTarget), ...loads.map(({ attempt }) => attempt.target)]);
  const reports: LoadReport[] = [];
  for (const name of [...names].sort()) {
    const target = waiting.find((each) => describeTarget(each) === name);
    const jobs = loads.filter(({ attempt }) => attempt.target === name);
    let step: LoadStep;
    if (target) step = decideLoad(observation, target, identities?.get(target), jobs[0], now);
    else if (existing.some((each) => describeTarget(each) === name)) step = decideLeftover(jobs[0]!);
    // Even a finished pod prevents the deletion of the claim that it mounted.
    else step = { remove: true };
    // Create before deleting, so that the cache never shows the target without a Job and its count of failures.
    const refused = target && step.start && (await start(deps, observation, target, step.start));
    const started = step.start && loadJobName(backup.metadata.name, step.start);
    for (const job of jobs.slice(step.remove ? 0 : 1).filter((each) => each.name !== started))
      await deps.client.delete(JOBS, { namespace, name: job.name });
    const report = refused ? failed(name, refused) : step.report;
    if (report) reports.push(report);
  }
  return reports;
}

/** Returns the reason if the Job cannot be created. */
async function start(
  deps: ControllerDeps,
  observation: BackupObservation,
  target: LoadTarget,
  attempt: LoadAttempt,
): Promise<string | undefined> {
  const { backup } = observation;
  try {
    const missing = await ensureOwnCertificate(deps, observation);
    if (missing) return missing.message;
    // Jobs for several databases can run at once, and share one NetworkPolicy.
    const servers = observation.tesseras.filter((each) => isBeingRestored(each) && !each.spec.database.embedded);
    await ensureNetworkPolicy(deps, backup, {
      egress: [...destinationOf(backup).egress, gatewayEgress(backup), ...servers.map(databaseEgress)],
    });
    await deps.preconditions.requireUnchanged(backup, target);
    await deps.client.create(
      JOBS,
      withPodSettings(loadJob(observation, target, attempt), backupPodSettings(deps, backup)),
    );
  } catch (error) {
    if (error instanceof KubeApiError && error.isAlreadyExists) return undefined;
    const rejection = rejectionOf(error);
    if (!rejection) throw error;
    return rejection.message;
  }
  return undefined;
}
