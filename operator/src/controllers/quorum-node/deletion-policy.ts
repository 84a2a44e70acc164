/**
 * Carries out `deletionPolicy: Delete`. A member has no finalizer, so it owns its key and claims, and the garbage
 * collector deletes them. A validator owns none of them until it has left the validator set.
 */

import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { PERSISTENTVOLUMECLAIMS, SECRETS, SERVICES, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { controllerReference, keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { followDeletionPolicy } from '../../domain/retention/deletion-policy.ts';
import { chainDataClaim, patchMetadata } from '../../domain/retention/objects.ts';
import { wasCreatedFor } from '../../domain/retention/remnants.ts';
import type { ObjectHead } from '../../domain/retention/risks.ts';
import { deletesDataAtOnce, type NodeObservation } from './observation.ts';
import { embeddedDatabaseClaim } from './plan.ts';

type PolicyDeps = Pick<ControllerDeps, 'client' | 'informers'>;

/** Sets or removes the owner references. A change to Retain takes effect even while the node is blocked or suspended. */
export async function updateOwners(
  deps: PolicyDeps,
  subject: Pick<NodeObservation, 'node' | 'consortium'>,
): Promise<void> {
  const { node } = subject;
  const deletes = deletesDataAtOnce(subject);
  // Without an address, the objects may be those of an earlier node.
  if (deletes && (node.spec.suspend || !node.status?.address)) return;
  const statefulSet = deps.informers.of(STATEFULSETS).get(keyOf(node));
  const effective: QuorumNode = { ...node, spec: { ...node.spec, deletionPolicy: deletes ? 'Delete' : 'Retain' } };
  const objects = [...identityOf(deps, node), ...chainClaimOf(deps, node), ...signerClaimOf(deps, node)];
  await followDeletionPolicy(deps, QUORUMNODES, effective, { objects, shared: [], statefulSet });
}

/** Makes the garbage collector delete a validator's claims with it. The operator may not delete claims itself. */
export async function destroyClaims(deps: PolicyDeps, node: QuorumNode): Promise<void> {
  const ownerReferences = [{ ...controllerReference(node), controller: false }];
  for (const claim of [...chainClaimOf(deps, node), ...signerClaimOf(deps, node)]) {
    if (!claim.metadata.ownerReferences?.length)
      await patchMetadata(deps, claim, { ownerReferences }).catch(unlessGone);
  }
}

export async function destroyIdentity({ client }: PolicyDeps, node: QuorumNode): Promise<void> {
  const key = keyOf(node);
  await client.delete(SECRETS, { ...key, name: objectNames.nodeKey(key.name) }).catch(unlessGone);
  await client.delete(SERVICES, { ...key, name: objectNames.peerService(key.name) }).catch(unlessGone);
}

/** Without permissions in the namespace, the operator has nothing left to delete. */
function unlessGone(error: unknown): void {
  if (!(error instanceof KubeApiError && (error.isForbidden || error.isNotFound))) throw error;
}

function identityOf(deps: PolicyDeps, node: QuorumNode): ObjectHead[] {
  const { name } = node.metadata;
  return [
    ...created(deps, node, SECRETS, objectNames.nodeKey(name)),
    ...created(deps, node, SERVICES, objectNames.peerService(name)),
  ];
}

/** An adopted claim remains the user's. */
function chainClaimOf(deps: PolicyDeps, node: QuorumNode): ObjectHead[] {
  return node.spec.adopt?.mode === 'InPlace' ? [] : created(deps, node, PERSISTENTVOLUMECLAIMS, chainDataClaim(node));
}

function signerClaimOf(deps: PolicyDeps, node: QuorumNode): ObjectHead[] {
  return created(deps, node, PERSISTENTVOLUMECLAIMS, embeddedDatabaseClaim(node.metadata.name));
}

function created({ informers }: PolicyDeps, node: QuorumNode, type: ResourceType, name: string): ObjectHead[] {
  const object = informers.of(type).get({ ...keyOf(node), name });
  return object && wasCreatedFor(node, 'node', object) ? [{ kind: type.kind, metadata: object.metadata }] : [];
}
