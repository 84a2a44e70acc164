/** Decides whether a resource is part of its network. A rejected resource affects nothing but its own status. */
import type { QuorumBackup } from './backup.ts';
import type { Consortium } from './consortium.ts';
import type { HsmSigner } from './hsm-signer.ts';
import {
  membershipFinding,
  type NamespaceRule,
  namespaceOf,
  organizationOf,
  tesseraNamespaceOf,
} from './membership.ts';
import type { QuorumNode } from './quorum-node.ts';
import type { TesseraNode } from './tessera-node.ts';

export type MemberResource = QuorumNode | TesseraNode | HsmSigner | QuorumBackup;

/**
 * - `accepted`: valid, or has run. A resource that became invalid still has pods to check and keys to back up.
 * - `misplaced`: rejected because its Consortium, organization, namespace and environment do not match, or because it is
 *   a new node of a tenant.
 * - `invalid`: rejected by its controller before its first start.
 */
export type Standing = 'accepted' | 'misplaced' | 'invalid';

/** Whether pods or data of a resource exist, which a restored resource's status does not show. */
type HasWorkload = (only?: 'StatefulSet') => boolean;

export function standingOf(
  resource: MemberResource,
  consortium: Consortium | undefined,
  hasWorkload: HasWorkload = () => false,
): Standing {
  if (isNewNodeOfTenant(resource, consortium, hasWorkload)) return 'misplaced';
  const mismatch = membershipFinding(resource, consortium, namespaceRule(resource));
  if (!mismatch && (!isRefused(resource) || isAwaited(resource, consortium!))) return 'accepted';
  // In another organization's namespace, the status can describe that organization's objects of the same name.
  const isForeign = mismatch?.reason === 'NamespaceMismatch' && isInOtherOrganization(resource, consortium!);
  if ((!isForeign && reportsRun(resource)) || hasWorkload()) return 'accepted';
  return mismatch ? 'misplaced' : 'invalid';
}

/** Retained data does not count as a start, or a tenant could bring back a node that was deleted. */
export function isNewNodeOfTenant(
  resource: MemberResource,
  consortium: Consortium | undefined,
  hasWorkload: HasWorkload,
): boolean {
  if (resource.kind !== 'QuorumNode' && resource.kind !== 'TesseraNode') return false;
  return organizationOf(resource, consortium)?.tenant === true && !reportsRun(resource) && !hasWorkload('StatefulSet');
}

/** Keeps the resources that name the Consortium and are accepted, judging by their status alone. */
export function acceptedBy<T extends MemberResource>(consortium: Consortium, resources: readonly T[]): T[] {
  return resources.filter(
    (one) => one.spec.consortiumRef.name === consortium.metadata.name && standingOf(one, consortium) === 'accepted',
  );
}

/** Approximates `standingOf` for a caller that cannot read the Consortium. */
export function reportsRejection(resource: MemberResource): boolean {
  return isRefused(resource) && !reportsRun(resource);
}

function namespaceRule(resource: MemberResource): NamespaceRule {
  if (resource.kind === 'TesseraNode') return resource.spec.segment;
  return resource.kind === 'QuorumBackup' ? 'Either' : 'Shared';
}

/** KeyLost and VolumeNotRestored mean that a resource of this name has run. */
function isRefused({ status }: MemberResource): boolean {
  const stalled = status?.conditions?.find(({ type }) => type === 'Stalled');
  return stalled?.status === 'True' && stalled.reason !== 'KeyLost' && stalled.reason !== 'VolumeNotRestored';
}

/** A declared validator or an adopted node is part of the chain before it starts in this cluster. */
function isAwaited(resource: MemberResource, { spec: { validators } }: Consortium): boolean {
  if (resource.kind !== 'QuorumNode') return false;
  const { metadata, spec } = resource;
  return (
    spec.adopt !== undefined ||
    validators.some(({ organization, node }) => organization === spec.organization && node === metadata.name)
  );
}

function isInOtherOrganization({ metadata, spec }: MemberResource, consortium: Consortium): boolean {
  return consortium.spec.organizations
    .filter(({ name, hosted }) => hosted && name !== spec.organization)
    .some((one) => [namespaceOf(consortium, one), tesseraNamespaceOf(consortium, one)].includes(metadata.namespace));
}

function reportsRun({ kind, status }: MemberResource): boolean {
  switch (kind) {
    case 'TesseraNode':
      return (status?.image ?? status?.version) !== undefined;
    case 'HsmSigner':
      return status?.token !== undefined;
    case 'QuorumBackup':
      return status?.lastBackup !== undefined;
    default:
      return (status?.image ?? status?.lastBlock ?? status?.validator ?? status?.genesisHash) !== undefined;
  }
}
