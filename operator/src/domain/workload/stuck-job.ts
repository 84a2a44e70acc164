import type { PodSettings } from '@quorum-operator/common/api/pod.ts';
import type { Job, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { podProblem } from './pod.ts';
import { hasOtherSettings } from './pod-settings.ts';

function podsOf(job: Job, pods: readonly Pod[]): Pod[] {
  return pods.filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === job.metadata.uid));
}

export function jobProblem(job: Job, pods: readonly Pod[]): string | undefined {
  return podsOf(job, pods).flatMap((pod) => podProblem(pod)?.message ?? [])[0];
}

/** A Job is replaced if it cannot start and the pod settings have changed. A running or finished Job is left alone. */
export function isStuckWithOldSettings(job: Job, pods: readonly Pod[], settings: PodSettings): boolean {
  const { conditions = [], active, failed, succeeded } = job.status ?? {};
  const ended = conditions.some(({ status }) => status === 'True');
  if (ended || job.metadata.deletionTimestamp || !hasOtherSettings(job, settings)) return false;
  const own = podsOf(job, pods);
  // A Job without any pod had its pod rejected by admission.
  return own.length === 0 ? !active && !failed && !succeeded : own.every((pod) => podProblem(pod) !== undefined);
}

/** Termination message of the Job's most recently terminated pod; empty if there is none. */
export function lastTerminationMessage(job: Job, pods: readonly Pod[]): string {
  const last = pods
    .filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === job.metadata.uid))
    .flatMap((pod) => pod.status?.containerStatuses?.[0]?.state?.terminated ?? [])
    .sort((one, other) => (one.finishedAt ?? '').localeCompare(other.finishedAt ?? ''))
    .at(-1);
  return last?.message ?? '';
}
