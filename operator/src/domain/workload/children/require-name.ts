import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { membershipFinding } from '@quorum-operator/common/api/membership.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { FIELD_MANAGER, objectNames } from '@quorum-operator/common/base/names.ts';
import {
  NETWORKPOLICIES,
  PERSISTENTVOLUMECLAIMS,
  PODDISRUPTIONBUDGETS,
  SECRETS,
  SERVICES,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import {
  controllerReference,
  type KubeObject,
  keyOf,
  keyString,
  type ResourceType,
} from '@quorum-operator/common/kube/types.ts';
import { controllerOf, NAME_CONFLICT_LOSS, NameConflictError } from '../../../runtime/ownership.ts';
import type { ControllerDeps } from '../../deps.ts';
import type { Caches } from '../../informers.ts';
import { podName } from '../pod-status/pod.ts';
import { followNamespace } from './follow.ts';
import { type NameHolder, nameHolder } from './name-holder.ts';

type Resource = QuorumNode | TesseraNode | HsmSigner;
type NameDeps = Pick<ControllerDeps, 'client' | 'informers'>;
type Reader = { readonly informers: Caches };

/**
 * Ends the reconcile of a resource whose name is taken. Call it before reading any child by name.
 * @throws NameConflictError, which `Rejections` reports
 */
export async function requireName(deps: NameDeps, resource: Resource): Promise<void> {
  const { name, namespace, deletionTimestamp } = resource.metadata;
  if (deletionTimestamp || !(await followNamespace(deps, namespace))) return;
  const holder = otherHolder(deps, resource);
  if (!holder) return;
  const rival = resourcesNamed(deps, { namespace, name: holder.name }).find(({ kind }) => kind === holder.kind);
  if (rival && holder.name === name && !rival.metadata.deletionTimestamp) await handOver(deps, resource, rival);
  const object = `${holder.object?.kind} ${holder.object && keyString(keyOf(holder.object))}`;
  const remedy = `Create this ${resource.kind} with another name`;
  throw new NameConflictError(
    rival || !holder.object
      ? `Service ${namespace}/${name} is needed by ${holder.kind} ${holder.name}, which had the name first. ${remedy}. ${NAME_CONFLICT_LOSS}.`
      : `${object} is kept for ${holder.kind} ${holder.name}. ${remedy}, or delete that object if it is not needed. ${NAME_CONFLICT_LOSS}.`,
  );
}

/** Returns the holder of the resource's name, unless that is the resource itself. */
export function otherHolder(deps: Reader, resource: Resource): NameHolder | undefined {
  const { informers } = deps;
  const key = keyOf(resource);
  const isMember = (one: Resource): boolean =>
    !membershipFinding(one, informers.of(CONSORTIUMS).get({ name: one.spec.consortiumRef.name }), 'Either');
  // A StatefulSet would mount the claim that a deleted resource of another kind left behind.
  const claim = informers.of(PERSISTENTVOLUMECLAIMS).get({ ...key, name: `data-${podName(key.name)}` });
  const holder = nameHolder({
    resources: resourcesNamed(deps, key).filter(isMember),
    objects: [
      informers.of(STATEFULSETS).get(key),
      informers.of(SERVICES).get(key),
      mountsClaim(resource) ? claim : undefined,
    ],
  });
  return holder?.kind === resource.kind && holder.name === key.name ? undefined : holder;
}

function mountsClaim(resource: Resource): boolean {
  if (resource.kind === 'TesseraNode') return resource.spec.database.embedded !== undefined;
  return resource.kind === 'QuorumNode';
}

function resourcesNamed({ informers }: Reader, key: { namespace?: string; name: string }): Resource[] {
  return [informers.of(QUORUMNODES), informers.of(TESSERANODES), informers.of(HSMSIGNERS)].flatMap(
    (view): Resource | [] => view.get(key) ?? [],
  );
}

/** Passes on the objects that both resources need. A stored object can be owned by either one. */
async function handOver({ client, informers }: NameDeps, resource: Resource, holder: KubeObject): Promise<void> {
  const { name, namespace, uid } = resource.metadata;
  const shared: [ResourceType, string][] = [
    [SERVICES, name],
    [SERVICES, objectNames.externalPeerService(name)],
    [NETWORKPOLICIES, name],
    [PODDISRUPTIONBUDGETS, name],
    [SECRETS, objectNames.tls(name)],
    [SECRETS, objectNames.issuers(name)],
  ];
  for (const [type, child] of shared) {
    const live = informers.of(type).get({ namespace, name: child });
    if (!live || controllerOf(live)?.uid !== uid) continue;
    const metadata = { resourceVersion: live.metadata.resourceVersion, ownerReferences: [controllerReference(holder)] };
    await client.patch(type, keyOf(live), { metadata }, { fieldManager: `${FIELD_MANAGER}-adoption` });
  }
}
