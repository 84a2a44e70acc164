import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { ControllerDeps } from '../deps.ts';
import { gatewayTarget } from '../workload/pod-status/gateway-target.ts';
import type { VotingNode } from './ballot.ts';

/** Annotation on a validator's QuorumNode that stops it from voting other nodes in or out. */
export const WITHHOLD_VOTES_ANNOTATION = 'quorum-operator.io/withhold-votes';

export function withholdsVotes({ metadata }: QuorumNode): boolean {
  return (metadata.annotations?.[WITHHOLD_VOTES_ANNOTATION] ?? 'false') !== 'false';
}

type Informers = Pick<ControllerDeps['informers'], 'of'>;

export function votingNodes(informers: Informers, nodes: readonly QuorumNode[]): VotingNode[] {
  return queryableNodes(
    informers,
    nodes.filter(({ spec, status }) => spec.role === 'Validator' || status?.validator),
  );
}

/** Includes members: they also know the validator set, and a cluster may have no validators. */
export function queryableNodes(informers: Informers, nodes: readonly QuorumNode[]): VotingNode[] {
  return nodes
    .filter(({ status }) => status?.address !== undefined)
    .map((node) => ({
      name: `${node.metadata.namespace}/${node.metadata.name}`,
      organization: node.spec.organization,
      address: node.status!.address!,
      withholds: withholdsVotes(node),
      target: gatewayTarget(informers, node),
    }));
}

/** Finalizer that keeps a validator's QuorumNode and pod until it has been voted out. */
export const VOTE_OUT_FINALIZER = 'quorum-operator.io/vote-out';

export function hasVoteOutFinalizer({ metadata }: QuorumNode): boolean {
  return metadata.finalizers?.includes(VOTE_OUT_FINALIZER) === true;
}

/** A deleted validator is maintained until it is voted out. */
export function isMaintained(node: QuorumNode): boolean {
  return node.metadata.deletionTimestamp === undefined || (hasVoteOutFinalizer(node) && !isBeingCollected(node));
}

/** Whether the garbage collector is deleting or releasing the node's children. Writing a child would undo its work. */
export function isBeingCollected({ metadata: { deletionTimestamp, finalizers = [] } }: QuorumNode): boolean {
  return deletionTimestamp !== undefined && finalizers.some((one) => one === 'orphan' || one === 'foregroundDeletion');
}
