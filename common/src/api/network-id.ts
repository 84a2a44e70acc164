import type { ObjectRule } from './definition.ts';

/** The network ID that the spec gives to new pods. */
export function declaredNetworkId({
  spec,
}: {
  readonly spec: { readonly networkId?: number | undefined; readonly chainId: number };
}): number {
  return spec.networkId ?? spec.chainId;
}

const declared = (of: string): string => `(has(${of}.spec.networkId) ? ${of}.spec.networkId : ${of}.spec.chainId)`;
const paused = (of: string): string =>
  `(has(${of}.spec.rollout) && has(${of}.spec.rollout.paused) && ${of}.spec.rollout.paused)`;

/**
 * geth drops a peer with another network ID at the handshake, so the first node that a rollout restarts never returns.
 * A stored wrong value does not block other edits. A paused rollout allows the change, so that all pods can be replaced
 * together, and cannot be resumed until they are.
 */
export const networkIdFollowsChain: ObjectRule = {
  rule: [
    '!has(oldSelf.status) || !has(oldSelf.status.networkId)',
    `${declared('self')} == oldSelf.status.networkId`,
    paused('self'),
    `(${declared('self')} == ${declared('oldSelf')} && !${paused('oldSelf')})`,
  ].join(' || '),
  message:
    'networkId must equal status.networkId, on which the nodes receive blocks: a node that restarts with another ID loses its peers, so no rollout can complete. Without networkId, chainId applies. To change the ID of the whole network, see docs/runbooks/NetworkIdMismatch.md',
  fieldPath: '.spec.networkId',
};
