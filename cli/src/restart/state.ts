import type { Condition } from '@quorum-operator/common/api/common.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { isRestartRequested } from '@quorum-operator/common/api/restart-request.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { reasons } from '@quorum-operator/operator/domain/reasons/quorum-node.ts';

export interface RestartState {
  readonly node: QuorumNode;
  readonly pod: Pod | undefined;
}

export interface RestartProgress {
  readonly kind: 'waiting' | 'underway' | 'done' | 'failed';
  readonly message: string;
}

/** Explains why the operator would not act on a request now. Such a request would restart the node unexpectedly later. */
export function restartObstacle({ node, pod }: RestartState): string | undefined {
  if (node.metadata.deletionTimestamp) return 'it is being deleted';
  if (node.spec.suspend) return 'spec.suspend is true. Remove it first';
  const stalled = conditionOf(node, 'Stalled');
  const afterFailure = stalled?.reason === reasons.RolloutFailed || stalled?.reason === reasons.RolledBack;
  if (stalled?.status === 'True' && !afterFailure) return describe(stalled);
  if (!pod) return `it has no pod. ${describe(conditionOf(node, 'Ready'))}`;
  return pod.metadata.deletionTimestamp ? 'its pod is already stopping' : undefined;
}

/** @param start the node as the request left it, and the pod that the request names */
export function restartProgress(start: RestartState, { node, pod }: RestartState): RestartProgress {
  const ready = conditionOf(node, 'Ready');
  const hasReported = node.metadata.resourceVersion !== start.node.metadata.resourceVersion;
  const message = hasReported ? describe(ready) : 'Waiting for the operator.';
  if (pod && pod.metadata.uid === start.pod?.metadata.uid) {
    if (pod.metadata.deletionTimestamp) return { kind: 'underway', message };
    if (!isRestartRequested(node, pod)) return { kind: 'failed', message: 'the request was withdrawn' };
    return { kind: 'waiting', message };
  }
  const { phase } = node.status?.rollout ?? {};
  const podIsReady = pod?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True');
  // A node that was rolled back keeps that phase until its spec changes.
  if (phase === 'RolledBack' && start.node.status?.rollout?.phase === phase)
    return podIsReady
      ? { kind: 'done', message: 'The node has restarted with the configuration that it was rolled back to.' }
      : { kind: 'underway', message: 'The pod is being replaced.' };
  if (!hasReported) return { kind: 'underway', message };
  if (conditionOf(node, 'Stalled')?.status === 'True') return { kind: 'failed', message };
  return podIsReady && ready?.status === 'True' && phase !== 'Restarting'
    ? { kind: 'done', message: 'The node has restarted and is Ready.' }
    : { kind: 'underway', message };
}

function conditionOf({ status }: QuorumNode, conditionType: string): Condition | undefined {
  return status?.conditions?.find(({ type }) => type === conditionType);
}

function describe(condition: Condition | undefined): string {
  return condition ? `${condition.reason}: ${condition.message}` : 'The node has no status yet.';
}
