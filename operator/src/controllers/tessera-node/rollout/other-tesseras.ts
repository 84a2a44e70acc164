import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { Pod, PodDisruptionBudget, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { keyOf, keyString } from '@quorum-operator/common/kube/types.ts';
import { isBudgetOpen } from '../../../domain/rollout/disruption-budget.ts';
import { isRestarting, isServing, isStranded, isUnschedulable } from '../../../domain/tessera/pod-state.ts';
import { podRevision } from '../../../domain/workload/pod-status/pod.ts';
import { getCondition } from '../../../runtime/conditions.ts';
import type { OtherTesserasObservation } from '../observation.ts';
import { isStillDown } from './baseline.ts';
import { isSurging } from './decide.ts';
import { failedImages, type OtherTessera } from './failed-images.ts';

export interface Workload {
  readonly tessera: TesseraNode;
  readonly statefulSet?: StatefulSet | undefined;
  readonly budget?: PodDisruptionBudget | undefined;
  readonly pods: readonly Pod[];
  /** Whether one of its pods is on a cordoned Kubernetes node. */
  readonly cordoned: boolean;
}

/**
 * Summarizes the states of the consortium's other Tesseras that can delay a restart or eviction.
 * @param ownPods count as evidence for an image, never against it
 * @param nodesRunning see `failedImages`
 */
export function observeOtherTesseras(
  others: readonly Workload[],
  ownPods: readonly Pod[],
  now: Date,
  nodesRunning?: (image: string) => number,
): OtherTesserasObservation {
  const awaited = others.filter(({ tessera, pods }) => !isStillDown(tessera.status?.baseline, pods));
  const restarting = awaited.find(
    ({ pods, statefulSet }) => pods.some((pod) => isRestarting(pod, now)) || isSurging(statefulSet, pods, now),
  );
  const pending = awaited.find(
    ({ pods }) => !pods.some(isServing) && pods.some((pod) => isUnschedulable(pod) && !isStranded(pod, now)),
  );
  const own: OtherTessera = { name: '', pods: ownPods.filter(isServing), databaseLost: false };
  return {
    restartingElsewhere: restarting?.tessera.metadata.name,
    pendingElsewhere: pending && keyString(keyOf(pending.tessera)),
    evictableElsewhere: others.some(
      ({ tessera, budget, cordoned }) => cordoned && tessera.spec.replicas === 1 && isBudgetOpen(budget),
    ),
    outdatedElsewhere: others.some(
      ({ pods, statefulSet }) => statefulSet && pods.some((pod) => podRevision(statefulSet, pod) === 'outdated'),
    ),
    failedImages: failedImages([...others.map(evidenceOf), own], now, nodesRunning),
  };
}

function evidenceOf({ tessera, pods }: Workload): OtherTessera {
  const isFalse = (type: string): boolean => getCondition(tessera.status?.conditions, type)?.status === 'False';
  return {
    name: keyString(keyOf(tessera)),
    pods,
    databaseLost: isFalse('DatabaseReachable'),
    keysLost: isFalse('KeysAvailable'),
    baseline: tessera.status?.baseline,
  };
}
