import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { StoreCheckResult, StoreFindings } from '@quorum-operator/common/contracts/backup-store-check.ts';
import type { Job, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { JOBS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../deps.ts';
import { CHECK_AFTER_ANNOTATION, DESTINATION_CHECK_COMPONENT } from './destination-check-job.ts';

/** A check of a QuorumBackup's destination, requested by the checklist. */
export interface DestinationCheck {
  readonly job: Job;
  /** Undefined while the check runs, and `lost` if its pod was deleted before the result was read. */
  readonly outcome: Reading<StoreFindings> | 'lost' | undefined;
}

export function lastDestinationObservation(
  informers: ControllerDeps['informers'],
  backup: QuorumBackup,
): DestinationObservation | undefined {
  for (const { job, outcome } of destinationChecksOf(informers, backup)) {
    if (typeof outcome !== 'object' || !('value' in outcome)) continue;
    return { found: outcome.value, after: job.metadata.annotations?.[CHECK_AFTER_ANNOTATION] };
  }
  return undefined;
}

/** Returns the destination checks whose Jobs still exist, newest first. */
export function destinationChecksOf(
  informers: ControllerDeps['informers'],
  { metadata: { name, namespace, uid } }: QuorumBackup,
): DestinationCheck[] {
  const belongsToBackup = ({ metadata }: KubeObject) =>
    metadata.labels?.[labels.component] === DESTINATION_CHECK_COMPONENT && metadata.labels[labels.instance] === name;
  const pods = informers.of(PODS).list(namespace).filter(belongsToBackup);
  return (
    informers
      .of(JOBS)
      .list(namespace)
      .filter(belongsToBackup)
      // Ignore Jobs of a deleted QuorumBackup of the same name.
      .filter(({ metadata }) => !metadata.deletionTimestamp && metadata.ownerReferences?.some((one) => one.uid === uid))
      .sort((a, b) => (a.metadata.creationTimestamp! < b.metadata.creationTimestamp! ? 1 : -1))
      .map((job) => {
        const pod = pods.find(
          ({ metadata }) => metadata.labels?.['batch.kubernetes.io/job-name'] === job.metadata.name,
        );
        return { job, outcome: outcomeOf(job, pod) };
      })
  );
}

function outcomeOf(job: Job, pod: Pod | undefined): DestinationCheck['outcome'] {
  const [container] = pod?.status?.containerStatuses ?? [];
  const terminated = container?.state?.terminated;
  if (terminated) {
    const at = new Date(terminated.finishedAt!);
    const result = parse(terminated.message) ?? {
      error: `the container exited with code ${terminated.exitCode} and no termination message`,
    };
    return 'error' in result ? { at, error: result.error } : { at, value: result };
  }
  const conditions = job.status?.conditions ?? [];
  const condition = conditions.find(({ type, status }) => ['Complete', 'Failed'].includes(type) && status === 'True');
  if (condition?.type === 'Failed') return { at: new Date(condition.lastTransitionTime!), error: condition.message! };
  return condition && !pod ? 'lost' : undefined;
}

function parse(message: string | undefined): StoreCheckResult | undefined {
  return parseJson(message ?? '') as StoreCheckResult | undefined;
}

/** A timestamped observation, or the error that prevented it. An absent reading means that nothing was checked yet. */
export type Reading<T> = { readonly at: Date; readonly value: T } | { readonly at: Date; readonly error: string };

export interface DestinationObservation {
  readonly found: StoreFindings;
  /** Name of the last backup before the check. */
  readonly after?: string | undefined;
}
