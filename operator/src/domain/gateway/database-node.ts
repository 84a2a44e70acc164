import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { type Caches, standing } from '../directory/accepted.ts';

/** Names of the nodes that reference a signer, oldest first. */
export function nodesOfSigner(informers: Caches, { metadata }: HsmSigner): string[] {
  const age = ({ metadata: { creationTimestamp, name } }: QuorumNode): string => `${creationTimestamp} ${name}`;
  return (
    informers
      .of(QUORUMNODES)
      .list(metadata.namespace)
      // An invalid node keeps its place. Once corrected, it would otherwise take the database from a running node.
      .filter((node) => node.spec.signerRef?.name === metadata.name && standing(informers, node) !== 'misplaced')
      .sort((one, other) => (age(one) < age(other) ? -1 : 1))
      .map((node) => node.metadata.name)
  );
}

/** Picks the one node that runs an embedded database: its `holder` while that references the signer, else the oldest. */
export function databaseNode(nodes: readonly string[], holder: string | undefined): string | undefined {
  return holder !== undefined && nodes.includes(holder) ? holder : nodes[0];
}
