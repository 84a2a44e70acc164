import type { PodDisruptionBudget } from '@quorum-operator/common/kube/manifests.ts';
import { type TesseraParent, tesseraLabels, tesseraSelector } from '../../../domain/tessera/parent.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';

/**
 * Builds the PodDisruptionBudget. GoQuorum exits during a long Tessera outage, so a single pod can be evicted only
 * during its eviction turn. One of two replicas can always be evicted.
 * @param open whether this Tessera has the eviction turn
 * @param stranded unschedulable pods, which count as unavailable and would use up the open budget
 */
export function disruptionBudget(
  parent: TesseraParent,
  replicas: number,
  open = false,
  stranded = 0,
): PodDisruptionBudget {
  const { name, namespace, owner } = parent;
  return manifest(
    { kind: 'PodDisruptionBudget', name, namespace, labels: tesseraLabels(parent), owner },
    {
      spec: {
        maxUnavailable: open ? 1 + stranded : replicas > 1 ? 1 : 0,
        // By default a pod that is not Ready uses up the budget itself, and can never be evicted.
        unhealthyPodEvictionPolicy: 'AlwaysAllow',
        selector: { matchLabels: tesseraSelector(parent) },
      },
    },
  );
}
