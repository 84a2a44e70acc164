import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { manifest } from '../../../domain/workload/manifest.ts';
import { frameLabels, frameSelector, type NodeFrame } from '../../../domain/workload/node-frame.ts';

/**
 * Nobody evicts a node, until the roll-out lock opens its budget at a moment that is safe for the whole network: a drain waits for that.
 * @param open while the node holds the lock for that
 */
export function disruptionBudget(frame: NodeFrame, open = false): KubeObject {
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
