import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { ContainerStatus, Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { StoreReader } from '../../runtime/store.ts';

/** Index of QuorumNodes by Consortium name, registered by the QuorumNode controller. */
export const BY_CONSORTIUM = 'consortium';

export function nodesOf(nodes: Pick<StoreReader<QuorumNode>, 'byIndex'>, consortium: string): QuorumNode[] {
  return nodes.byIndex(BY_CONSORTIUM, consortium);
}

function geth(pod: Pod | undefined): ContainerStatus | undefined {
  return pod?.status?.containerStatuses?.find(({ name }) => name === 'geth');
}

export function gethStartedAt(pod: Pod | undefined): Date | undefined {
  const startedAt = geth(pod)?.state?.running?.startedAt;
  return startedAt === undefined ? undefined : new Date(startedAt);
}

/**
 * Start time of the latest geth run that has exited. Undefined if none has, or if something other than a back-off
 * prevents the next run, such as an image pull error.
 */
export function gethLastAttemptAt(pod: Pod): Date | undefined {
  const { state, lastState } = geth(pod) ?? {};
  const willRetry = state?.waiting === undefined || state.waiting.reason === 'CrashLoopBackOff';
  const startedAt = (state?.terminated ?? lastState?.terminated)?.startedAt;
  return willRetry && startedAt !== undefined ? new Date(startedAt) : undefined;
}

export function gethRuns(pod: Pod): boolean {
  return geth(pod)?.state?.running !== undefined;
}
