import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { Condition, KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { reasons } from '../../../domain/reasons/quorum-node.ts';
import { gethStartedAt, nodesOf } from '../../../domain/rollout/others.ts';
import type { OtherNode } from '../../../domain/rollout/rules.ts';
import { podIsReady, podName, podRevision } from '../../../domain/workload/pod.ts';
import { getCondition, isTrue } from '../../../runtime/conditions.ts';
import { APPLIED } from '../../../runtime/rejected-status.ts';
import type { NodeObservation } from '../observation.ts';
import { imagesGiven, imagesOf } from './roll-back.ts';

/**
 * The other nodes of the consortium in this cluster, as a decision about this one sees them.
 * @param operator the images that it gives to nodes
 */
export function otherNodes(
  deps: Pick<ControllerDeps, 'informers'>,
  node: QuorumNode,
  operator: NodeObservation['operator'],
): OtherNode[] {
  const all = nodesOf(deps.informers.of<KubeObject>(QUORUMNODES), node.spec.consortiumRef.name);
  const failed = new Set(all.map(({ status }) => status?.rollout?.failed?.images));
  return all
    .filter((other) => other.metadata.uid !== node.metadata.uid)
    .map((other) => {
      const { name, namespace } = other.metadata;
      const pod = deps.informers.of(PODS).get({ namespace: namespace!, name: podName(name) });
      const statefulSet = deps.informers.of(STATEFULSETS).get({ namespace: namespace!, name });
      const images = imagesOf({ node: other, operator });
      return otherNode(other, pod, statefulSet, failed.has(images) ? undefined : images);
    });
}

/** @param images that it is to run, unless a node did not come up with them */
function otherNode(
  node: QuorumNode,
  pod: KubeObject | undefined,
  statefulSet: KubeObject | undefined,
  images: string | undefined,
): OtherNode {
  const conditions = node.status?.conditions as Condition[] | undefined;
  const terminating = pod?.metadata.deletionTimestamp !== undefined;
  const ready = pod !== undefined && podIsReady(pod);
  const outdated = pod !== undefined && statefulSet !== undefined && podRevision(statefulSet, pod) === 'outdated';
  // Its StatefulSet gets new images in its turn, which comes while it serves, or says that it waits.
  const changes = pod !== undefined && images !== undefined && imagesGiven(statefulSet) !== images;
  const { status, reason } = getCondition(conditions, 'Ready') ?? {};
  // A rejected write makes a serving node not Ready. It keeps its place, so that new images still reach a member before any validator.
  const isRejected = ready && getCondition(conditions, APPLIED)?.status === 'False';
  const hasTurn =
    isRejected || status === 'True' || reason === reasons.RolloutWaiting || reason === reasons.RolloutPaused;
  const sound = ready && node.status?.lastStop?.headVerified !== false;
  return {
    name: node.metadata.name,
    namespace: node.metadata.namespace!,
    role: node.spec.role,
    address: node.status?.address?.toLowerCase(),
    seated: node.status?.validator,
    serving: sound && isTrue(conditions, 'Sealing'),
    silent: sound && getCondition(conditions, 'Sealing')?.reason === reasons.NotProposing,
    restarting: pod !== undefined && (terminating || !ready),
    terminating,
    due: (outdated || (changes && hasTurn)) && !terminating && !isHeld(node, conditions),
    failedImages: node.status?.rollout?.failed?.images,
    startedAt: gethStartedAt(pod),
  };
}

/** Nobody may wait for its turn: a person holds it back, or has to help it first. */
function isHeld(node: QuorumNode, conditions: Condition[] | undefined): boolean {
  return (
    node.spec.suspend === true ||
    node.spec.rollout.paused === true ||
    node.metadata.deletionTimestamp !== undefined ||
    isTrue(conditions, 'Stalled')
  );
}
