/** Runs the Jobs that load this QuorumBackup's backups into the databases of signers with `spec.database.restore`. */
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { JOBS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import { destinationOf } from '../../domain/backup/destination.ts';
import { backupPodSettings } from '../../domain/backup/pod-settings.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { readObject } from '../../domain/read-object.ts';
import { withPodSettings } from '../../domain/workload/pod-template/pod-settings.ts';
import { rejectionOf } from '../../runtime/rejection.ts';
import { ensureNetworkPolicy, ensureOwnCertificate } from './access.ts';
import { loadJob, loadJobName } from './build/load-job.ts';
import { decideLeftover, decideLoad, failed, type LoadReport, type LoadStep, wantsLoad } from './load-decide.ts';
import type { BackupObservation, LoadAttempt } from './observation.ts';
import { gatewayEgress } from './plan.ts';

/** Returns one report per signer that waits for a load or has had one. */
export async function reconcileLoads(
  deps: ControllerDeps,
  observation: BackupObservation,
  now: Date,
): Promise<LoadReport[]> {
  const { backup, loads = [], prepared } = observation;
  const { namespace } = backup.metadata;
  const waiting = observation.signers.filter((signer) => wantsLoad(signer, observation));
  const names = new Set([
    ...waiting.map(({ metadata }) => metadata.name),
    ...loads.map(({ attempt }) => attempt.signer),
  ]);
  const reports: LoadReport[] = [];
  for (const name of [...names].sort()) {
    const signer = waiting.find(({ metadata }) => metadata.name === name);
    const jobs = loads.filter(({ attempt }) => attempt.signer === name);
    let step: LoadStep;
    if (signer) {
      const key = { namespace, name: signer.spec.database.restore!.identitySecretRef.name };
      const identity = prepared ? await readObject(deps, SECRETS, key) : undefined;
      step = decideLoad(observation, signer, identity, jobs[0], now);
    } else step = decideLeftover(jobs[0]!);
    // Create before deleting, so that the cache never shows the signer without a Job and its count of failures.
    const refused = signer && step.start && (await start(deps, observation, signer, step.start));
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
  signer: HsmSigner,
  attempt: LoadAttempt,
): Promise<string | undefined> {
  const { backup } = observation;
  try {
    const missing = await ensureOwnCertificate(deps, observation);
    if (missing) return missing.message;
    await ensureNetworkPolicy(deps, backup, { egress: [...destinationOf(backup).egress, gatewayEgress(backup)] });
    await deps.client.create(
      JOBS,
      withPodSettings(loadJob(observation, signer, attempt), backupPodSettings(deps, backup)),
    );
  } catch (error) {
    if (error instanceof KubeApiError && error.isAlreadyExists) return undefined;
    const rejection = rejectionOf(error);
    if (!rejection) throw error;
    return rejection.message;
  }
  return undefined;
}
