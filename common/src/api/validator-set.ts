/** Reads the chain's validator set and the state of its nodes from stored status, for the operator and the plugin. */

import type { Consortium } from './consortium.ts';
import { reportsServing } from './hibernation.ts';
import type { QuorumNode } from './quorum-node.ts';
import type { MemberResource } from './standing.ts';
import { declaresValidators } from './validator-selection.ts';

type Network = Pick<Consortium, 'spec' | 'status'>;

/** Size of the chain's validator set. The declared set stands in until a node has reported the chain's. */
export function validatorCount({ spec, status }: Network): number {
  return status?.validatorSet?.length ?? spec.validators.length;
}

/** Whether an entry of `spec.validators` means this node. A node that moved into this cluster may be listed by address. */
export function isEntryOf(
  entry: Network['spec']['validators'][number],
  { metadata, spec, status }: QuorumNode,
): boolean {
  return entry.address === undefined
    ? entry.organization === spec.organization && entry.node === metadata.name
    : entry.address.toLowerCase() === status?.address?.toLowerCase();
}

export function isDeclared({ spec }: Network, node: QuorumNode): boolean {
  return spec.validators.some((entry) => isEntryOf(entry, node));
}

/**
 * Whether the node is in the chain's validator set, or undefined if no node has reported that. The Consortium's record
 * comes first, because a node that is down or syncing reports an earlier set.
 */
export function isInValidatorSet({ status }: Network, node: QuorumNode): boolean | undefined {
  const address = node.status?.address?.toLowerCase();
  return address !== undefined && status?.validatorSet ? status.validatorSet.includes(address) : node.status?.validator;
}

/** Whether the node is a validator of the chain that `spec.validators` omits. A deleted node is being voted out. */
export function isUndeclaredValidator(network: Network, node: QuorumNode): boolean {
  return (
    declaresValidators(network.spec) &&
    node.metadata.deletionTimestamp === undefined &&
    isInValidatorSet(network, node) === true &&
    !isDeclared(network, node)
  );
}

/** Reasons for which Ready is False although the resource may work. */
const UNOBSERVED: ReadonlySet<string> = new Set(['DoorUnreachable', 'StatusUnreadable', 'Suspended']);

/** Counts the ready resources, and those whose state the operator does not know. A missing resource is not ready. */
export function readyCounts(resources: readonly (MemberResource | undefined)[]): { ready: number; unknown: number } {
  const conditions = resources.map((one) => one?.status?.conditions?.find(({ type }) => type === 'Ready'));
  return {
    ready: resources.filter(reportsServing).length,
    unknown: conditions.filter((ready) => ready?.status !== 'True' && UNOBSERVED.has(ready?.reason ?? '')).length,
  };
}
