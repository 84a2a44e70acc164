import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { PODDISRUPTIONBUDGETS, PODS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf, keyString, parseKey } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import type { LockHolder } from '../../../domain/rollout/consortium-lock.ts';
import { isBudgetOpen } from '../../../domain/rollout/disruption-budget.ts';
import { podIsReady, podRevision } from '../../../domain/workload/pod-status/pod.ts';
import type { NodeObservation } from '../observation.ts';

/**
 * Returns the holder if its lock may be taken over: it is deleted, suspended with a ready pod and a closed budget, or
 * failed and not in the validator set. A node that reverts to its previous template may also take over from a failed
 * validator.
 */
export function replaceableHolder(
  { informers }: Pick<ControllerDeps, 'informers'>,
  holder: LockHolder | undefined,
  observation: NodeObservation,
): LockHolder | undefined {
  if (!holder || holder.node === keyString(keyOf(observation.node))) return undefined;
  const node = informers.of(QUORUMNODES).get(parseKey(holder.node));
  // An observation from before the failure lacks the failed images, and would let this node restart into them.
  const isOutdated = observation.others.some((other) => keyString(other) === holder.node && !other.rolloutFailed);
  const failed = node?.status?.rollout?.failed !== undefined && !isOutdated;
  const address = node?.status?.address?.toLowerCase() ?? '';
  const isNew = observation.gateway?.status?.validators?.includes(address) === false && !node?.status?.validator;
  const isMember = node?.spec.role === 'Member' && !node.status?.validator;
  const passes = failed && (isMember || isNew || isReverting(observation));
  const pod = node && informers.of(PODS).get({ ...keyOf(node), name: `${node.metadata.name}-0` });
  const evictable =
    holder.purpose === 'Drain' && isBudgetOpen(informers.of(PODDISRUPTIONBUDGETS).get(parseKey(holder.node)));
  const untouched = node?.spec.suspend === true && !evictable && pod !== undefined && podIsReady(pod);
  return !node || passes || untouched ? holder : undefined;
}

/** Whether the pod has images that failed on another node, while its StatefulSet has already reverted. */
export function isReverting({ kept, pod, statefulSet }: NodeObservation): boolean {
  const failed = kept?.failed !== undefined;
  return failed && pod !== undefined && statefulSet !== undefined && podRevision(statefulSet, pod) === 'outdated';
}
