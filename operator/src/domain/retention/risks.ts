/** Keys and volumes in use that Kubernetes is about to delete, could delete without confirmation, or that differ from the spec. */

import type { PersistentVolumeClaim, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { warningConditions } from '../../runtime/warnings.ts';

export const volumeReasons = { VolumeTerminating: 'VolumeTerminating' } as const;
export const ownerReasons = { KeyHasOwner: 'KeyHasOwner' } as const;

/** Velero sets this label on every object that it restores. Users remove it to accept a volume as it is. */
export const RESTORE_LABEL = 'velero.io/restore-name';

const CONDITIONS = {
  VolumeTerminating: 'VolumesRetained',
  VolumeDiffers: 'VolumesMatch',
  KeyHasOwner: 'KeysRetained',
} as const;

/** Message by reason. */
export type Risks = { readonly [Reason in keyof typeof CONDITIONS]?: string | undefined };

/** A Secret, claim or other object without its content. */
export type ObjectHead = Pick<KubeObject, 'kind' | 'metadata'>;

/** Describes the deleted claims. Such a claim lasts only as long as its pod, so the caller must not stop that pod. */
export function terminatingClaims(claims: readonly (ObjectHead | undefined)[]): string | undefined {
  const names = claims.flatMap((claim) => (claim?.metadata.deletionTimestamp ? claim.metadata.name : []));
  if (names.length === 0) return undefined;
  return `PersistentVolumeClaim ${names.join(', ')} is Terminating. Its data is lost when no pod uses it, so the operator restarts no pod that does. To keep the data, follow docs/runbooks/VolumeTerminating.md first. To discard the data, delete the pod.`;
}

/** A claim, of which only the head may be known. */
export type ClaimHead = ObjectHead & Partial<Pick<PersistentVolumeClaim, 'spec' | 'status'>>;

/** Whether a claim has never had a volume. `volumeName` cannot be removed once it is set. */
export function isUnbound({ spec, status }: ClaimHead): boolean {
  return spec !== undefined && !spec.volumeName && status?.phase === 'Pending';
}

/** Whether a claim is unbound, and does not stand for a restore either. The deletion policies of the chart agree. */
export function holdsNoData(claim: ClaimHead): boolean {
  const { dataSource, dataSourceRef, selector } = claim.spec ?? {};
  return isUnbound(claim) && !(dataSource ?? dataSourceRef ?? selector ?? claim.metadata.labels?.[RESTORE_LABEL]);
}

/**
 * Describes a claim that differs from a resource's `storage`. A StatefulSet uses an existing claim as it is.
 * @param statefulSet if its claim template has another size, the size was edited, and `growVolume` reports on it
 */
export function differingClaim(
  claim: ClaimHead | undefined,
  { size, storageClassName }: { readonly size?: string | number; readonly storageClassName?: string | undefined },
  statefulSet?: StatefulSet,
): string | undefined {
  if (!claim?.spec || claim.metadata.deletionTimestamp) return undefined;
  const isOther = (other: string | number | undefined) =>
    other !== undefined && parseQuantity(other) !== parseQuantity(size);
  const requested = claim.spec.resources?.requests?.storage;
  const isEdited = isOther(statefulSet?.spec?.volumeClaimTemplates?.[0]?.spec?.resources?.requests?.storage);
  // A withdrawn expansion can leave the request above the capacity.
  const sizeDiffers =
    size !== undefined && !isEdited && isOther(requested) && isOther(claim.status?.capacity?.storage ?? requested);
  const differences = [
    sizeDiffers && `size ${requested} instead of ${size}`,
    storageClassName &&
      claim.spec.storageClassName !== storageClassName &&
      `storage class ${claim.spec.storageClassName || '(none)'} instead of ${storageClassName}`,
  ].filter(Boolean);
  if (differences.length === 0) return undefined;
  const deletion = holdsNoData(claim) ? 'but this one is unbound and holds no data' : 'and deleting it loses its data';
  return `PersistentVolumeClaim ${claim.metadata.name} has ${differences.join(', and ')}. An existing claim is used as it is, ${deletion}. See docs/runbooks/VolumeDiffers.md.`;
}

/** CloudNativePG deletes a password only together with its database. */
const DATABASE_GROUP = 'postgresql.cnpg.io/';

/** Describes the Secrets that the garbage collector would delete with an object other than `resource`. */
export function ownedKeys(resource: ObjectHead, secrets: readonly (ObjectHead | undefined)[]): string | undefined {
  const owned = secrets.flatMap((secret) => {
    const owners = (secret?.metadata.ownerReferences ?? [])
      .filter(({ kind, name }) => kind !== resource.kind || name !== resource.metadata.name)
      .filter(({ uid }) => uid !== secret?.metadata.uid)
      .filter(({ apiVersion }) => !apiVersion.startsWith(DATABASE_GROUP))
      .map(({ kind, name }) => `${kind} ${name}`);
    if (!secret || owners.length === 0) return [];
    return `Secret ${secret.metadata.namespace}/${secret.metadata.name} is owned by ${owners.join(' and ')}.`;
  });
  if (owned.length === 0) return undefined;
  return `${[...new Set(owned)].join(' ')} Kubernetes deletes a Secret with its owner, even while it is in use. Remove the owner reference as described in docs/runbooks/KeyHasOwner.md.`;
}

export const { set: withRisks, events: riskEvents } = warningConditions(CONDITIONS);
