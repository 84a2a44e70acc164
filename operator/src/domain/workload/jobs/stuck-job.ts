import type { PodSettings } from '@quorum-operator/common/api/pod.ts';
import type { Job, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { containerStatuses, podProblem } from '../pod-status/pod.ts';
import { hasOtherSettings } from '../pod-template/pod-settings.ts';
import { stallOf } from '../pod-template/stall-watchdog.ts';

function podsOf(job: Job, pods: readonly Pod[]): Pod[] {
  return pods.filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === job.metadata.uid));
}

type JobCondition = NonNullable<NonNullable<Job['status']>['conditions']>[number];

export function jobCondition(job: Job | undefined, type: string): JobCondition | undefined {
  return job?.status?.conditions?.find((condition) => condition.type === type && condition.status === 'True');
}

export function jobProblem(job: Job, pods: readonly Pod[]): string | undefined {
  return podsOf(job, pods).flatMap((pod) => podProblem(pod)?.message ?? [])[0];
}

export function jobStall(job: Job, pods: readonly Pod[]): string | undefined {
  return podsOf(job, pods).flatMap(({ status }) => stallOf(status?.containerStatuses?.[0]?.state) ?? [])[0];
}

/** Time since which an unfinished Job has waited for a container to start. Undefined while a container runs. */
export function waitingSince(job: Job, pods: readonly Pod[]): Date | undefined {
  const own = podsOf(job, pods);
  // A Job whose pod was deleted is about to fail.
  if (own.length === 0 && (job.status?.active || job.status?.failed)) return undefined;
  const states = own.flatMap(containerStatuses).map(({ state }) => state);
  if (states.some((state) => state?.running)) return undefined;
  const times = [job.metadata.creationTimestamp!, ...states.flatMap((state) => state?.terminated?.finishedAt ?? [])];
  return new Date(Math.max(...times.map((time) => Date.parse(time))));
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
  const last = podsOf(job, pods)
    .flatMap((pod) => pod.status?.containerStatuses?.[0]?.state?.terminated ?? [])
    .sort((one, other) => (one.finishedAt ?? '').localeCompare(other.finishedAt ?? ''))
    .at(-1);
  return last?.message ?? '';
}
