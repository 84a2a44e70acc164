import type { KubeNode } from '@quorum-operator/common/kube/manifests.ts';

/**
 * Taints that announce the removal of a Kubernetes node. Their controllers evict pods without setting `spec.unschedulable`.
 * Taints of mere candidates, such as DeletionCandidateOfClusterAutoscaler, are not among them.
 */
const REMOVAL_TAINTS: ReadonlySet<string> = new Set([
  'karpenter.sh/disrupted',
  'karpenter.sh/disruption', // before Karpenter 1.0
  'ToBeDeletedByClusterAutoscaler',
  'cloud.google.com/impending-node-termination',
  'aws-node-termination-handler/spot-itn',
  'aws-node-termination-handler/asg-lifecycle-termination',
  'aws-node-termination-handler/scheduled-maintenance',
]);

type Taint = NonNullable<NonNullable<KubeNode['spec']>['taints']>[number];

export function removalTaints(node: KubeNode | undefined): Taint[] {
  return (node?.spec?.taints ?? []).filter(({ key }) => REMOVAL_TAINTS.has(key));
}

/** The deletion is under way or announced, so a deadline may be running. */
export function isBeingRemoved(node: KubeNode | undefined): boolean {
  return Boolean(node?.metadata.deletionTimestamp) || removalTaints(node).length > 0;
}

/** Whether evictions from the Kubernetes node are expected. */
export function isDraining(node: KubeNode | undefined): boolean {
  return node?.spec?.unschedulable === true || isBeingRemoved(node);
}
