import type { PodDisruptionBudget } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { type NodeParent, nodeChild, nodePodSelector } from '../../../domain/workload/children/node-parent.ts';

/** Blocks a drain until the node holds the rollout lock for an eviction, which sets `open`. */
export function disruptionBudget(parent: NodeParent, open = false): PodDisruptionBudget {
  return manifest(
    { kind: 'PodDisruptionBudget', name: parent.name, ...nodeChild(parent) },
    {
      spec: {
        maxUnavailable: open ? 1 : 0,
        // A pod that is not Ready would use up the open budget itself. It still needs the lock, because its geth may seal.
        ...(open && { unhealthyPodEvictionPolicy: 'AlwaysAllow' }),
        selector: { matchLabels: nodePodSelector(parent) },
      },
    },
  );
}
