import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { LastLook, StoreFindings } from '@quorum-operator/common/contracts/backup-look.ts';
import type { Job, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { JOBS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../deps.ts';
import { LOOK_AFTER_ANNOTATION, LOOK_COMPONENT } from './look-job.ts';

/** A check of a QuorumBackup's destination, requested by the checklist. */
export interface Look {
  readonly job: Job;
  /** Undefined while the check runs, and `lost` if its pod was deleted before the result was read. */
  readonly outcome: Reading<StoreFindings> | 'lost' | undefined;
}

/** Returns the result of the newest successful destination check. */
export function lastSeen(informers: ControllerDeps['informers'], backup: QuorumBackup): DestinationSeen | undefined {
  for (const { job, outcome } of looksOf(informers, backup)) {
    if (typeof outcome !== 'object' || !('value' in outcome)) continue;
    return { found: outcome.value, after: job.metadata.annotations?.[LOOK_AFTER_ANNOTATION] };
  }
  return undefined;
}

/** Returns the destination checks whose Jobs still exist, newest first. */
export function looksOf(
  informers: ControllerDeps['informers'],
  { metadata: { name, namespace, uid } }: QuorumBackup,
): Look[] {
  const isIts = ({ metadata }: KubeObject) =>
    metadata.labels?.[labels.component] === LOOK_COMPONENT && metadata.labels[labels.instance] === name;
  const pods = informers.of(PODS).list(namespace).filter(isIts);
  return (
    informers
      .of(JOBS)
      .list(namespace)
      .filter(isIts)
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

function outcomeOf(job: Job, pod: Pod | undefined): Look['outcome'] {
  const [container] = pod?.status?.containerStatuses ?? [];
  const ended = container?.state?.terminated;
  if (ended) {
    const at = new Date(ended.finishedAt!);
    const said = parse(ended.message) ?? {
      error: `the container exited with code ${ended.exitCode} and no termination message`,
    };
    return 'error' in said ? { at, error: said.error } : { at, value: said };
  }
  const conditions = job.status?.conditions ?? [];
  const condition = conditions.find(({ type, status }) => ['Complete', 'Failed'].includes(type) && status === 'True');
  if (condition?.type === 'Failed') return { at: new Date(condition.lastTransitionTime!), error: condition.message! };
  return condition && !pod ? 'lost' : undefined;
}

function parse(message: string | undefined): LastLook | undefined {
  try {
    return JSON.parse(message ?? '') as LastLook;
  } catch {
    return undefined;
  }
}

/** A timestamped observation, or the error that prevented it. An absent reading means that nothing was checked yet. */
export type Reading<T> = { readonly at: Date; readonly value: T } | { readonly at: Date; readonly error: string };

export interface DestinationSeen {
  readonly found: StoreFindings;
  /** Name of the last backup before the check. */
  readonly after?: string | undefined;
}
