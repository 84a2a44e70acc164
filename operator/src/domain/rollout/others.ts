import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { StoreReader } from '../../runtime/store.ts';

/** Index of QuorumNodes by Consortium name, registered by the QuorumNode controller. */
export const BY_CONSORTIUM = 'consortium';

/** The QuorumNodes of a Consortium in this cluster. */
export function nodesOf(nodes: Pick<StoreReader, 'byIndex'>, consortium: string): QuorumNode[] {
  return nodes.byIndex(BY_CONSORTIUM, consortium) as unknown as QuorumNode[];
}

interface Run {
  readonly startedAt?: string;
}

interface ContainerStatus {
  readonly name: string;
  readonly state?: {
    readonly running?: Run;
    readonly terminated?: Run;
    readonly waiting?: { readonly reason?: string };
  };
  readonly lastState?: { readonly terminated?: Run };
}

function geth(pod: KubeObject | undefined): ContainerStatus | undefined {
  return ((pod?.status?.containerStatuses ?? []) as ContainerStatus[]).find(({ name }) => name === 'geth');
}

/** Start time of the pod's geth, or undefined if it is not running. */
export function gethStartedAt(pod: KubeObject | undefined): Date | undefined {
  const startedAt = geth(pod)?.state?.running?.startedAt;
  return startedAt === undefined ? undefined : new Date(startedAt);
}

/**
 * Start time of the latest geth run that has exited. Undefined if none has, or if something other than a back-off
 * prevents the next run, such as an image pull error.
 */
export function gethTriedAt(pod: KubeObject): Date | undefined {
  const { state, lastState } = geth(pod) ?? {};
  const goesOn = state?.waiting === undefined || state.waiting.reason === 'CrashLoopBackOff';
  const startedAt = (state?.terminated ?? lastState?.terminated)?.startedAt;
  return goesOn && startedAt !== undefined ? new Date(startedAt) : undefined;
}

export function gethRuns(pod: KubeObject): boolean {
  return geth(pod)?.state?.running !== undefined;
}
