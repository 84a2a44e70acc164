/** Finds the pods that a signer needs in order to sign and send. */
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { listAccepted } from '@quorum-operator/operator/domain/directory/accepted.ts';
import { nodesOfSigner } from '@quorum-operator/operator/domain/gateway/database-node.ts';
import { hostNodes } from '@quorum-operator/operator/domain/gateway/tenancy.ts';
import { titleOf } from '../../manifests/identify.ts';
import type { Effect } from '../effect.ts';
import type { Settled } from '../model/network.ts';
import type { Workload } from '../model/workloads.ts';
import { networkOf, ofKind } from '../revision.ts';
import { type Comparison, pairsOf } from './comparison.ts';

/** Titles of the nodes in which the signer runs, or through which its own pods send. */
export function nodesServing({ applied: { informers }, published }: Settled, signer: HsmSigner): string[] {
  const { placement, host } = signer.spec;
  const { namespace } = signer.metadata;
  if (placement !== 'Deployment')
    return nodesOfSigner(informers, signer).map((name) =>
      titleOf({ kind: 'QuorumNode', metadata: { namespace, name } }),
    );
  const consortium = published.get(networkOf(signer))?.observation.consortium;
  return (host ? hostNodes(informers, signer, consortium) : listAccepted(informers, QUORUMNODES, namespace)).map(
    titleOf,
  );
}

/** @param down the workloads that have no serving pod at the same time */
export function signersPausedBy(side: Settled, down: readonly Workload[]): HsmSigner[] {
  const owners = new Set(down.map(({ owner }) => titleOf(owner)));
  const own = down.flatMap(({ owner }) => (owner.kind === 'HsmSigner' ? owner : []));
  if (!down.some(({ kind }) => kind === 'node')) return own;
  return ofKind(side, 'HsmSigner').filter((signer) => {
    const nodes = nodesServing(side, signer);
    return nodes.length > 0 && nodes.every((node) => owners.has(node));
  });
}

/** Lists the signers that lose their last gateway, or whose gateways move. A missing node is among the refusals. */
export function signingEffects(comparison: Comparison): Effect[] {
  return pairsOf(comparison, 'HsmSigner').flatMap(([stored, signer]): Effect | [] => {
    const common = { section: 'restarts', severity: 'Danger', resource: titleOf(signer) } as const;
    const { placement } = signer.spec;
    const hadGateway = stored.spec.placement === 'Deployment' || nodesServing(comparison.before, stored).length > 0;
    if (placement !== 'Deployment' && hadGateway && nodesServing(comparison.after, signer).length === 0)
      return {
        ...common,
        reason: 'SigningStops',
        message: 'Signing stops, because no QuorumNode names the signer in spec.signerRef.',
      };
    if (placement === stored.spec.placement) return [];
    const message = `The gateways move from placement ${stored.spec.placement} to ${placement}. Signing can pause until the first new one is ready.`;
    return { ...common, reason: 'PlacementChanged', message };
  });
}
