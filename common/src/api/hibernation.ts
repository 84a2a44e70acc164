/** Decides whether a Consortium may hibernate, for the operator and the plugin. See docs/adr/0095. */
import { z } from 'zod';
import { GROUP } from '../base/names.ts';
import { quorumSize } from '../ethereum/quorum.ts';
import type { Condition } from '../kube/types.ts';
import { text } from './common.ts';
import type { Consortium } from './consortium.ts';
import type { QuorumNode } from './quorum-node.ts';

/** Consortium annotation that allows hibernation in Production. Its value is the Consortium's name. */
export const CONFIRM_HIBERNATION = `${GROUP}/confirm-hibernation`;

/** Reason of condition Ready. The condition is True, so that GitOps tools treat the state as intended. */
export const HIBERNATED = 'Hibernated';

/** Reason of condition Ready while pods are still stopping, or a deleted validator waits for its vote. */
export const HIBERNATING = 'Hibernating';

export const hibernate = z
  .boolean()
  .optional()
  .describe(
    `Stops all pods of the consortium in this cluster while true. Keys and volumes are kept. It is refused if validators in other clusters would lose their quorum. In Production, it requires annotation ${CONFIRM_HIBERNATION} with the Consortium's name.`,
  );

export const hibernationStatus = z
  .object({
    phase: z.enum(['Stopping', 'Stopped']).describe('Stopping while pods remain, and then Stopped.'),
    since: text(64).describe('Time at which the hibernation began, RFC 3339.'),
    waitingFor: text(1024).optional().describe('The pods and Jobs that must end before the next ones are stopped.'),
  })
  .optional()
  .describe('Present from the start of a hibernation until the network wakes.');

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

/** Whether the Consortium's pods are stopped or being stopped. One that is created with `hibernate` starts none. */
export function isHibernating(consortium: Pick<Consortium, 'spec' | 'status'> | undefined): boolean {
  const { spec, status } = consortium ?? {};
  return status?.hibernation !== undefined || (spec?.hibernate === true && (status?.observedGeneration ?? -1) < 0);
}

type Resource = { readonly status?: { readonly conditions?: readonly Condition[] | undefined } | undefined };

/** Returns the message of condition Ready if it says that the pods are stopped or stopping. */
export function hibernationMessage(resource: Resource | undefined): string | undefined {
  const ready = resource?.status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.reason === HIBERNATED || ready?.reason === HIBERNATING ? ready.message : undefined;
}

/** Whether the resource is Ready because it works, and not because it is stopped as requested. */
export function reportsServing(resource: Resource | undefined): boolean {
  const ready = resource?.status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.status === 'True' && ready.reason !== HIBERNATED;
}
