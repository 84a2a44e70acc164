import type { QuorumNode } from '../api/quorum-node.ts';
import { QUORUMNODES } from '../api/resources.ts';
import type { ControllerDeps } from '../deps.ts';
import { getCondition, isTrue } from '../kube/conditions.ts';
import { APPLIED } from '../kube/rejected-status.ts';
import { PODS, STATEFULSETS } from '../kube/resources.ts';
import type { StoreReader } from '../kube/store.ts';
import type { Condition, KubeObject } from '../kube/types.ts';
import type { NodeObservation, OtherNode } from '../quorum-node/observation.ts';
import { reasons } from '../quorum-node/reasons.ts';
import { podIsReady, podName, podRevision } from '../workload/pod.ts';
import { imagesGiven, imagesOf } from './roll-back.ts';

/** Index of QuorumNodes by the name of their Consortium; the controller adds it. */
export const BY_CONSORTIUM = 'consortium';

/** The QuorumNodes of a Consortium in this cluster. */
export function nodesOf(nodes: Pick<StoreReader, 'byIndex'>, consortium: string): QuorumNode[] {
  return nodes.byIndex(BY_CONSORTIUM, consortium) as unknown as QuorumNode[];
}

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

interface Run {
  readonly startedAt?: string;
}

interface ContainerStatus {
  readonly name: string;
  readonly state?: {
    readonly running?: Run;
    readonly terminated?: Run;
    readonly waiting?: { readonly reason?: string };
  };
  readonly lastState?: { readonly terminated?: Run };
}

function geth(pod: KubeObject | undefined): ContainerStatus | undefined {
  return ((pod?.status?.containerStatuses ?? []) as ContainerStatus[]).find(({ name }) => name === 'geth');
}

/** Since when geth of the pod runs; undefined while it does not. */
export function gethStartedAt(pod: KubeObject | undefined): Date | undefined {
  const startedAt = geth(pod)?.state?.running?.startedAt;
  return startedAt === undefined ? undefined : new Date(startedAt);
}

/** Start of the last run of geth that has ended; undefined where none has, or where something else keeps it from its next one: an image that cannot be had. */
export function gethTriedAt(pod: KubeObject): Date | undefined {
  const { state, lastState } = geth(pod) ?? {};
  const goesOn = state?.waiting === undefined || state.waiting.reason === 'CrashLoopBackOff';
  const startedAt = (state?.terminated ?? lastState?.terminated)?.startedAt;
  return goesOn && startedAt !== undefined ? new Date(startedAt) : undefined;
}

/** geth of the pod runs. */
export function gethRuns(pod: KubeObject): boolean {
  return geth(pod)?.state?.running !== undefined;
}
