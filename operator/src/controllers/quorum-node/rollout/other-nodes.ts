import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { Pod, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { type Condition, keyOf } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { reasons } from '../../../domain/reasons/quorum-node.ts';
import { gethStartedAt, nodesOf, onlyGatewayCrashes } from '../../../domain/rollout/other-nodes.ts';
import type { OtherNode } from '../../../domain/rollout/rules.ts';
import { readSupersession } from '../../../domain/rollout/superseded.ts';
import { podIsReady, podName, podRevision } from '../../../domain/workload/pod-status/pod.ts';
import { getCondition, isTrue } from '../../../runtime/conditions.ts';
import { APPLIED } from '../../../runtime/rejected-status.ts';
import type { NodeObservation } from '../observation.ts';
import { reportsTerminatingClaim } from '../retention.ts';
import { imagesApplied, imagesIn, imagesOf } from './roll-back.ts';

export function otherNodes(
  deps: Pick<ControllerDeps, 'informers' | 'now'>,
  node: QuorumNode,
  operator: NodeObservation['operator'],
): OtherNode[] {
  const all = nodesOf(deps.informers, node.spec.consortiumRef.name);
  const failed = new Set(all.map((one) => failedImages(one, deps.informers.of(STATEFULSETS).get(keyOf(one)))));
  return all
    .filter((other) => other.metadata.uid !== node.metadata.uid)
    .map((other) => {
      const { name, namespace } = other.metadata;
      const pod = deps.informers.of(PODS).get({ namespace, name: podName(name) });
      const statefulSet = deps.informers.of(STATEFULSETS).get({ namespace, name });
      const images = imagesOf({ node: other, operator });
      const state = otherNode(other, pod, statefulSet, failed.has(images) ? undefined : images);
      return { ...state, goesFirst: state.due && readSupersession(deps, pod) === 'first' };
    });
}

/** Lists the pods that must be up for a validator to stop. Empty for a member. */
export function validatorPods({ informers }: Pick<ControllerDeps, 'informers'>, node: QuorumNode): Pod[] {
  const validates = ({ spec, status }: QuorumNode): boolean => spec.role === 'Validator' || status?.validator === true;
  return (validates(node) ? nodesOf(informers, node.spec.consortiumRef.name) : [])
    .filter((other) => validates(other) && other.metadata.uid !== node.metadata.uid)
    .flatMap(({ metadata: { name, namespace } }) => informers.of(PODS).get({ namespace, name: podName(name) }) ?? []);
}

/** @param images the node's requested images, or undefined if a node has failed with them */
function otherNode(
  node: QuorumNode,
  pod: Pod | undefined,
  statefulSet: StatefulSet | undefined,
  images: string | undefined,
): OtherNode {
  const conditions = node.status?.conditions;
  const terminating = pod?.metadata.deletionTimestamp !== undefined;
  const ready = pod !== undefined && podIsReady(pod);
  const outdated = pod !== undefined && statefulSet !== undefined && podRevision(statefulSet, pod) === 'outdated';
  // New images reach a StatefulSet only in the node's turn, which it can get while it serves or waits for the rollout.
  const changes = pod !== undefined && images !== undefined && imagesApplied(statefulSet) !== images;
  const { status, reason } = getCondition(conditions, 'Ready') ?? {};
  // A rejected write makes a serving node not Ready. It keeps its place, so that new images still reach a member before any validator.
  const isRejected = ready && getCondition(conditions, APPLIED)?.status === 'False';
  const unreadable = ready && !terminating && getCondition(conditions, 'Sealing')?.reason === reasons.StatusUnreadable;
  const hasTurn =
    isRejected ||
    unreadable ||
    status === 'True' ||
    reason === reasons.RolloutWaiting ||
    reason === reasons.RolloutPaused;
  const sound = ready && node.status?.lastStop?.headVerified !== false;
  return {
    name: node.metadata.name,
    namespace: node.metadata.namespace,
    role: node.spec.role,
    address: node.status?.address?.toLowerCase(),
    inValidatorSet: node.status?.validator,
    serving: sound && isTrue(conditions, 'Sealing'),
    silent: sound && getCondition(conditions, 'Sealing')?.reason === reasons.NotProposing,
    restarting: pod !== undefined && (terminating || !ready),
    terminating,
    onlyGatewayCrashes: onlyGatewayCrashes(pod) && node.status?.lastStop?.headVerified !== false,
    unreadable,
    due: (outdated || (changes && hasTurn)) && !terminating && !isHeld(node, conditions),
    rolloutFailed: node.status?.rollout?.failed !== undefined,
    failedImages: failedImages(node, statefulSet),
    startedAt: gethStartedAt(pod),
  };
}

/** A rollback that kept the images shows that another setting failed, so other nodes need not avoid them. */
function failedImages({ status }: QuorumNode, statefulSet: StatefulSet | undefined): string | undefined {
  const { phase, failed, goodRevision } = status?.rollout ?? {};
  const isRestored = phase === 'RolledBack' && statefulSet?.status?.updateRevision === goodRevision;
  return isRestored && imagesIn(statefulSet?.spec?.template) === failed?.images ? undefined : failed?.images;
}

/** Whether the node is suspended, paused, deleted, stalled or held by a claim, so that other nodes must not wait for its turn. */
function isHeld(node: QuorumNode, conditions: Condition[] | undefined): boolean {
  return (
    node.spec.suspend === true ||
    node.spec.rollout.paused === true ||
    node.metadata.deletionTimestamp !== undefined ||
    reportsTerminatingClaim(node) ||
    isTrue(conditions, 'Stalled')
  );
}
