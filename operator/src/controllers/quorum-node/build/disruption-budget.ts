import type { PodDisruptionBudget } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { frameLabels, frameSelector, type NodeFrame } from '../../../domain/workload/children/node-frame.ts';

/** Blocks a drain until the node holds the rollout lock for an eviction, which sets `open`. */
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
    {
      spec: {
        maxUnavailable: open ? 1 : 0,
        // A pod that is not Ready would use up the open budget itself. It still needs the lock, because its geth may seal.
        ...(open && { unhealthyPodEvictionPolicy: 'AlwaysAllow' }),
        selector: { matchLabels: frameSelector(frame) },
      },
    },
  );
}
