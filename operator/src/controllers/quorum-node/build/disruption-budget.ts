import type { PodDisruptionBudget } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/manifest.ts';
import { frameLabels, frameSelector, type NodeFrame } from '../../../domain/workload/node-frame.ts';

/**
 * Builds the PodDisruptionBudget that blocks a node's eviction. A drain waits until the rollout lock opens the budget,
 * when that is safe for the network.
 * @param open whether the node holds the lock for an eviction
 */
export function disruptionBudget(frame: NodeFrame, open = false): PodDisruptionBudget {
  return manifest(
    {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      name: frame.name,
      namespace: frame.namespace,
      labels: frameLabels(frame),
      owner: frame.owner,
    },
    { spec: { maxUnavailable: open ? 1 : 0, selector: { matchLabels: frameSelector(frame) } } },
  );
}
