/** Decides whether a Consortium may hibernate, for the operator and the plugin. */
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { GROUP } from '@quorum-operator/common/base/names.ts';
import { quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';

/** Consortium annotation that allows hibernation in Production. Its value is the Consortium's name. */
export const CONFIRM_HIBERNATION = `${GROUP}/confirm-hibernation`;

export interface HibernationRefusal {
  readonly reason: 'HibernationRefused' | 'HibernationNeedsConfirmation';
  readonly message: string;
}

/**
 * Explains why `spec.hibernate` has no effect. Undefined if it is allowed, is not set, or has already taken effect.
 * @param nodes the Consortium's QuorumNodes. Their status shows the hosted validators that the spec does not name.
 */
export function hibernationRefusal(
  consortium: Consortium,
  nodes: readonly QuorumNode[] = [],
): HibernationRefusal | undefined {
  const { metadata, spec, status } = consortium;
  if (!spec.hibernate || status?.hibernation) return undefined;
  const halted = validatorCounts(consortium, nodes).find(({ all, remote }) => remote > 0 && remote < quorumSize(all));
  if (halted) {
    const { all, remote } = halted;
    return {
      reason: 'HibernationRefused',
      message: `spec.hibernate would halt the chain for other clusters: they run ${remote} of ${all} validators, and a block needs ${quorumSize(all)}. The network keeps running. Remove spec.hibernate, or first remove the hosted validators.`,
    };
  }
  if (spec.environment === 'Development' || metadata.annotations?.[CONFIRM_HIBERNATION] === metadata.name)
    return undefined;
  return {
    reason: 'HibernationNeedsConfirmation',
    message: `spec.hibernate stops all nodes and signers of a Production network. The network keeps running until you confirm: kubectl annotate --overwrite consortium ${metadata.name} ${CONFIRM_HIBERNATION}=${metadata.name}`,
  };
}

/** Counts the declared validator set and the chain's. They differ during a vote, which other clusters may complete. */
function validatorCounts(
  { spec, status }: Consortium,
  nodes: readonly QuorumNode[],
): { all: number; remote: number }[] {
  // Without a remote organization, a validator that no node accounts for is lost, and not in another cluster.
  const isLocal = spec.organizations.every(({ hosted }) => hosted);
  const recorded = status?.validators?.filter(({ node }) => node !== undefined) ?? [];
  const hosted = new Set([...recorded, ...nodes.map((node) => node.status)].map((one) => one?.address?.toLowerCase()));
  const isRemote = (address: string | undefined): boolean =>
    !isLocal && address !== undefined && !hosted.has(address.toLowerCase());
  return [spec.validators.map(({ address }) => address), status?.validatorSet ?? []].map((set) => ({
    all: set.length,
    remote: set.filter(isRemote).length,
  }));
}
