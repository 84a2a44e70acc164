/** The key and the claims of a node, which can outlive it. */

import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { isEmbedded } from '@quorum-operator/common/api/signer-database.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { PERSISTENTVOLUMECLAIMS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps, ReadDeps } from '../../domain/deps.ts';
import { PRIVATE_STATE_ANNOTATION } from '../../domain/gateway/tenancy.ts';
import { chainDataClaim, patchObject, readHeads, recordUsedKeys } from '../../domain/retention/objects.ts';
import { remnantFinding, usedKeys, wasCreatedFor } from '../../domain/retention/remnants.ts';
import type { Volumes } from '../../domain/retention/restored-volumes.ts';
import {
  differingClaim,
  type ObjectHead,
  ownedKeys,
  type Risks,
  terminatingClaims,
  volumeReasons,
} from '../../domain/retention/risks.ts';
import { mountedClaims } from '../../domain/workload/pod-status/pod.ts';
import type { Policy } from './finding.ts';
import type { NodeObservation } from './observation.ts';
import { embeddedDatabaseClaim } from './plan.ts';
import { deployedTesseras } from './tessera-connection.ts';

type RetentionDeps = Pick<ControllerDeps, 'client' | 'informers'>;

function ownClaims(node: QuorumNode): string[] {
  return [chainDataClaim(node), embeddedDatabaseClaim(node.metadata.name)];
}

/** Asks the API server only for an uncached claim that is mounted or adopted, so most nodes cost no request. */
export function readClaims(deps: ReadDeps, node: QuorumNode, pod: Pod | undefined): Promise<ObjectHead[]> {
  const cache = deps.informers.of(PERSISTENTVOLUMECLAIMS);
  const own = ownClaims(node).filter(
    (name) => name === node.spec.adopt?.claimName || cache.get({ ...keyOf(node), name }),
  );
  return readHeads(deps, PERSISTENTVOLUMECLAIMS, node.metadata.namespace, [...own, ...mountedClaims(pod)]);
}

/** Reads the claims of a pod that is about to be stopped. The cache may not show their deletion yet. */
export async function readLiveClaims({ client }: ReadDeps, pod: Pod): Promise<ObjectHead[]> {
  const claims = await Promise.all(
    mountedClaims(pod).map((name) => client.get(PERSISTENTVOLUMECLAIMS, { ...keyOf(pod), name })),
  );
  return claims.filter((claim) => claim !== undefined);
}

export function volumesOf({ node, signer, claims }: Pick<NodeObservation, 'node' | 'signer' | 'claims'>): Volumes {
  const { name } = node.metadata;
  // An existing database counts without its signer, because the node would mount it as soon as it has one.
  const hasDatabase =
    (signer && isEmbedded(signer.spec.database)) ||
    claims?.some(({ metadata }) => metadata.name === embeddedDatabaseClaim(name));
  return { statefulSet: name, claims: hasDatabase ? ownClaims(node) : [chainDataClaim(node)], observed: claims };
}

export function risksOf({ node, claims = [], keySecret, statefulSet }: NodeObservation): Risks {
  const { storage, adopt } = node.spec;
  const [data, database] = ownClaims(node).map((name) => claims.find(({ metadata }) => metadata.name === name));
  const differing = [
    adopt?.mode !== 'InPlace' && differingClaim(data, storage, statefulSet),
    differingClaim(database, { storageClassName: storage.storageClassName }),
  ];
  return {
    VolumeTerminating: terminatingClaims(claims),
    VolumeDiffers: differing.filter(Boolean).join(' '),
    KeyHasOwner: ownedKeys(node, [keySecret]),
  };
}

/** Compares a node that has recorded no address with what an earlier node of its name left behind. */
export const matchesRemnants: Policy = ({ node, claims, keySecret, statefulSet, identity, keyProblem }) => {
  if (node.status?.address || keyProblem || !claims) return undefined;
  // The HsmSigner's record on its database says nothing about the node key.
  const concernsNode = (claim: ObjectHead): boolean => {
    const keys = usedKeys(node, claim);
    return claim.metadata.name === chainDataClaim(node) || keys === undefined || keys.nodekey !== undefined;
  };
  const workload = statefulSet && { kind: 'StatefulSet', metadata: statefulSet.metadata };
  return remnantFinding('template', {
    resource: node,
    remnants: [...claims.filter(concernsNode), keySecret, workload].filter((one) => one !== undefined),
    hasKey: (address) => address === identity?.address,
    missingSecrets: identity ? [] : [objectNames.nodeKey(node.metadata.name)],
    provesKeys: (remnant) => wasCreatedFor(node, 'node', remnant),
  });
};

/** Records the node's address on its claims, where `matchesRemnants` finds it after the status is gone. */
export async function recordAddress(deps: RetentionDeps, { node, claims = [] }: NodeObservation): Promise<void> {
  const own = claims.filter(({ metadata }) => ownClaims(node).includes(metadata.name));
  if (node.status?.address) await recordUsedKeys(deps, node, own, { nodekey: node.status.address });
}

export async function recordPrivateState(deps: RetentionDeps, observation: NodeObservation): Promise<void> {
  const claim = observation.claims?.find(({ metadata }) => metadata.name === chainDataClaim(observation.node));
  if (!claim || claim.metadata.annotations?.[PRIVATE_STATE_ANNOTATION] || deployedTesseras(observation).length === 0)
    return;
  await patchObject(deps, claim, {
    metadata: { annotations: { [PRIVATE_STATE_ANNOTATION]: 'true' } },
  });
}

export function reportsTerminatingClaim({ status }: QuorumNode): boolean {
  return status?.conditions?.some(({ reason }) => reason === volumeReasons.VolumeTerminating) === true;
}
