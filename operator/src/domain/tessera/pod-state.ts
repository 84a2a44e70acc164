import { labels } from '@quorum-operator/common/base/names.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../deps.ts';
import { podIsReady, podTrouble, readySince } from '../workload/pod.ts';

/** How long others wait for a pod to become Ready or to go. Tessera starts within a minute, but its image may be large. */
export const PATIENCE_MS = 5 * 60_000;

export interface Container {
  readonly name: string;
  readonly image: string;
}

export interface ContainerStatus {
  readonly name: string;
  readonly ready?: boolean;
  readonly restartCount?: number;
  readonly state?: ContainerState;
  readonly lastState?: ContainerState;
}

interface ContainerState {
  readonly waiting?: { readonly reason?: string };
  readonly terminated?: { readonly exitCode?: number; readonly message?: string };
}

/** Init containers included. */
export function containersOf(spec: KubeObject['spec']): readonly Container[] {
  return [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
}

/** Init containers included. */
export function containerStatuses({ status }: KubeObject): readonly ContainerStatus[] {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
}

/** A terminating pod still reports Ready, but has left its Service. */
export function isServing(pod: KubeObject): boolean {
  return podIsReady(pod) && !pod.metadata.deletionTimestamp;
}

export function isUnschedulable(pod: KubeObject): boolean {
  return podTrouble(pod)?.kind === 'unschedulable';
}

/** Unschedulable for longer than others wait. It may need the very Kubernetes node that is being drained. */
export function isStranded(pod: KubeObject, now: Date): boolean {
  const conditions = (pod.status?.conditions ?? []) as { type: string; lastTransitionTime?: string | null }[];
  const since = conditions.find(({ type }) => type === 'PodScheduled')?.lastTransitionTime ?? now;
  return isUnschedulable(pod) && now.getTime() - new Date(since).getTime() > PATIENCE_MS;
}

/** Whether the pod has been Ready, not Ready or terminating for longer than others wait. */
export function isUnchangedForLong(pod: KubeObject, now: Date): boolean {
  const { deletionTimestamp, creationTimestamp } = pod.metadata;
  const since = deletionTimestamp ?? readySince(pod) ?? creationTimestamp ?? now;
  return now.getTime() - new Date(since).getTime() > PATIENCE_MS;
}

/** Between two crashes a container looks as if it were starting. */
export function keepsFailing(pod: KubeObject): boolean {
  return containerStatuses(pod).some(
    ({ ready, restartCount = 0, lastState }) => !ready && restartCount > 1 && Boolean(lastState?.terminated?.exitCode),
  );
}

/** For a pod that is not Ready: it was scheduled, and crashes or hangs. */
export function hasFailed(pod: KubeObject, now: Date): boolean {
  const trouble = podTrouble(pod);
  return trouble ? trouble.kind === 'failing' : keepsFailing(pod) || isUnchangedForLong(pod, now);
}

/** The pods of a manager by their ordinal; whatever else carries its labels is none. */
export function podsOf(deps: Pick<ControllerDeps, 'informers'>, { name, namespace }: Key): KubeObject[] {
  const ordinal = ({ metadata: pod }: KubeObject) => Number(pod.name.slice(name.length + 1));
  return deps.informers
    .of<KubeObject>(PODS)
    .list(namespace)
    .filter(
      (pod) =>
        pod.metadata.labels?.[labels.component] === 'tessera' &&
        pod.metadata.labels[labels.instance] === name &&
        /^[0-9]+$/.test(pod.metadata.name.slice(name.length + 1)),
    )
    .sort((a, b) => ordinal(a) - ordinal(b));
}

/**
 * Whether a pod of another manager is away for a moment, so that ours waits. One that ends again and again, fits no machine or hangs is not
 * waited for: the wrong password of one organization would hold back the certificates of all.
 */
export function isRestarting(pod: KubeObject, now: Date): boolean {
  const stops = pod.metadata.deletionTimestamp !== undefined;
  const starts = !podIsReady(pod) && !podTrouble(pod) && !keepsFailing(pod);
  return (stops || starts) && !isUnchangedForLong(pod, now);
}
