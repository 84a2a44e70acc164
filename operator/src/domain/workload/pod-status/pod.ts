import { FIELD_MANAGER } from '@quorum-operator/common/base/names.ts';
import type { ContainerStatus, Pod, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { removalOfAdditions } from '../../../runtime/additions.ts';
import { crashMessage } from './crash.ts';

export type Terminated = NonNullable<NonNullable<ContainerStatus['state']>['terminated']>;

export function podName(statefulSet: string): string {
  return `${statefulSet}-0`;
}

/** Names of the pod's claims. Kubernetes names the claim of an ephemeral volume after the pod and the volume. */
export function mountedClaims(pod: Pod | undefined): string[] {
  return (pod?.spec?.volumes ?? []).flatMap(({ name, ephemeral, persistentVolumeClaim }) =>
    ephemeral ? `${pod!.metadata.name}-${name}` : (persistentVolumeClaim?.claimName ?? []),
  );
}

export function podIsReady(pod: Pod): boolean {
  const conditions = pod.status?.conditions ?? [];
  return conditions.some((condition) => condition.type === 'Ready' && condition.status === 'True');
}

/** Time of the last transition of the pod's Ready condition, in either direction. Undefined without the condition. */
export function readySince(pod: Pod): Date | undefined {
  const conditions = pod.status?.conditions ?? [];
  const time = conditions.find(({ type }) => type === 'Ready')?.lastTransitionTime;
  return time ? new Date(time) : undefined;
}

/**
 * Compares a pod with its StatefulSet's template. The result is `unknown` until the StatefulSet controller has observed
 * the newest template. It is also `unknown` while the template has manual additions that the operator is about to
 * remove, because a new pod would run them.
 */
export function podRevision(statefulSet: StatefulSet, pod: Pod): 'current' | 'outdated' | 'unknown' {
  const { status } = statefulSet;
  if (!status?.updateRevision || (status.observedGeneration ?? 0) < (statefulSet.metadata.generation ?? 0))
    return 'unknown';
  if (pod.metadata.labels?.['controller-revision-hash'] === status.updateRevision) return 'current';
  return removalOfAdditions(statefulSet, FIELD_MANAGER) === undefined ? 'outdated' : 'unknown';
}

export function runningImage(pod: Pod | undefined, container: string): { image?: string; digest?: string } {
  const statuses = pod?.status?.containerStatuses ?? [];
  const status = statuses.find((entry) => entry.name === container);
  const digest = /sha256:[0-9a-f]{64}/.exec(status?.imageID ?? '')?.[0];
  return { ...(status?.image ? { image: status.image } : {}), ...(digest ? { digest } : {}) };
}

/** A user-facing reason why a pod does not run. */
export interface PodProblem {
  readonly kind: 'unschedulable' | 'failing';
  readonly container?: string;
  readonly exitCode?: number;
  readonly message: string;
}

/** Reasons of a waiting container that are part of a normal start. */
const STARTING = new Set(['PodInitializing', 'ContainerCreating']);

export function podProblem(pod: Pod): PodProblem | undefined {
  const conditions = pod.status?.conditions ?? [];
  const scheduled = conditions.find((condition) => condition.type === 'PodScheduled');
  if (scheduled?.status === 'False' && scheduled.reason === 'Unschedulable') {
    return { kind: 'unschedulable', message: scheduled.message ?? 'no Kubernetes node can run it' };
  }
  for (const status of containerStatuses(pod)) {
    const waiting = status.state?.waiting;
    if (!waiting?.reason || STARTING.has(waiting.reason)) continue;
    const exitCode = status.lastState?.terminated?.exitCode;
    const ended = exitCode === undefined ? '' : `, last exit code ${exitCode}`;
    return {
      kind: 'failing',
      container: status.name,
      ...(exitCode === undefined ? {} : { exitCode }),
      message:
        waiting.reason === 'CrashLoopBackOff'
          ? crashMessage(pod, status)
          : `container ${status.name}: ${waiting.reason}${ended}${waiting.message ? ` (${waiting.message})` : ''}`,
    };
  }
  return undefined;
}

export function containerStatuses({ status }: Pod): readonly ContainerStatus[] {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
}
