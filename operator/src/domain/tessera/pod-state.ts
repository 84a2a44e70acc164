import { labels } from '@quorum-operator/common/base/names.ts';
import type { Container, Pod, PodSpec } from '@quorum-operator/common/kube/manifests.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Key } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../deps.ts';
import { containerStatuses, podIsReady, podProblem, readySince } from '../workload/pod-status/pod.ts';

/** How long other Tesseras wait for a pod. Tessera starts within a minute, but its image may be large. */
export const POD_WAIT_MS = 5 * 60_000;

/** The API server rejects a pod whose container has no image. */
type ContainerWithImage = Container & { readonly image: string };

export function containersOf(spec: PodSpec | undefined): readonly ContainerWithImage[] {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  return containers.filter((container): container is ContainerWithImage => container.image !== undefined);
}

/** A terminating pod still reports Ready, but has left its Service. */
export function isServing(pod: Pod): boolean {
  return podIsReady(pod) && !pod.metadata.deletionTimestamp;
}

export function isUnschedulable(pod: Pod): boolean {
  return podProblem(pod)?.kind === 'unschedulable';
}

/** A pod that stays unschedulable this long may need the Kubernetes node that is being drained. */
export function isStranded(pod: Pod, now: Date): boolean {
  const conditions = pod.status?.conditions ?? [];
  const since = conditions.find(({ type }) => type === 'PodScheduled')?.lastTransitionTime ?? now;
  return isUnschedulable(pod) && now.getTime() - new Date(since).getTime() > POD_WAIT_MS;
}

/** Whether the pod has been Ready, not Ready or terminating for longer than `POD_WAIT_MS`. */
export function isUnchangedForLong(pod: Pod, now: Date): boolean {
  const { deletionTimestamp, creationTimestamp } = pod.metadata;
  const since = deletionTimestamp ?? readySince(pod) ?? creationTimestamp ?? now;
  return now.getTime() - new Date(since).getTime() > POD_WAIT_MS;
}

/** Detects a crash loop by restart count, because between two crashes a container appears to be starting. */
export function keepsFailing(pod: Pod): boolean {
  return containerStatuses(pod).some(
    ({ ready, restartCount = 0, lastState }) => !ready && restartCount > 1 && Boolean(lastState?.terminated?.exitCode),
  );
}

/** Whether a pod that is not Ready was scheduled and crashes or hangs. */
export function hasFailed(pod: Pod, now: Date): boolean {
  const problem = podProblem(pod);
  return problem ? problem.kind === 'failing' : keepsFailing(pod) || isUnchangedForLong(pod, now);
}

/** Returns a TesseraNode's pods, sorted by ordinal. Other pods that carry its labels are ignored. */
export function podsOf(deps: Pick<ControllerDeps, 'informers'>, { name, namespace }: Key): Pod[] {
  const ordinal = ({ metadata: pod }: Pod) => Number(pod.name.slice(name.length + 1));
  return deps.informers
    .of(PODS)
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
 * Whether a Tessera pod is briefly down, so that other Tesseras must wait. A pod that crash-loops, is unschedulable or
 * hangs does not count: otherwise one organization's wrong password would block certificate renewal for all.
 */
export function isRestarting(pod: Pod, now: Date): boolean {
  const stops = pod.metadata.deletionTimestamp !== undefined;
  const starts = !podIsReady(pod) && !podProblem(pod) && !keepsFailing(pod);
  return (stops || starts) && !isUnchangedForLong(pod, now);
}
