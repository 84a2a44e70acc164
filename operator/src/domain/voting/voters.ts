import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { ControllerDeps } from '../deps.ts';
import { doorTarget } from '../workload/door-target.ts';
import type { VotingNode } from './ballot.ts';

/** On a validator's QuorumNode: its organization gives no votes, for joining or leaving, while this is there. */
export const WITHHOLD_VOTES_ANNOTATION = 'quorum-operator.io/withhold-votes';

type Informers = Pick<ControllerDeps['informers'], 'of'>;

/** The nodes of a consortium in this cluster that are, were or may become validators. */
export function votingNodes(informers: Informers, nodes: readonly QuorumNode[]): VotingNode[] {
  return witnesses(
    informers,
    nodes.filter(({ spec, status }) => spec.role === 'Validator' || status?.validator),
  );
}

/** The same with those that never vote, which know the set as well: a cluster may have members alone. */
export function witnesses(informers: Informers, nodes: readonly QuorumNode[]): VotingNode[] {
  return nodes
    .filter(({ status }) => status?.address !== undefined)
    .map((node) => ({
      name: `${node.metadata.namespace}/${node.metadata.name}`,
      organization: node.spec.organization,
      address: node.status!.address!,
      withholds: (node.metadata.annotations?.[WITHHOLD_VOTES_ANNOTATION] ?? 'false') !== 'false',
      target: doorTarget(informers, node),
    }));
}

/** Keeps a validator's QuorumNode, and with it the running node, until the network has voted it out. */
export const VOTE_OUT_FINALIZER = 'quorum-operator.io/vote-out';
