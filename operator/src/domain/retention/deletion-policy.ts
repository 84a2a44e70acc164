import { labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import type { StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { controllerReference, type KubeObject, keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../deps.ts';
import { MARKS_FIELD_MANAGER, patchMetadata, patchObject } from './objects.ts';
import { isLeaving } from './remnants.ts';
import type { ObjectHead } from './risks.ts';

type Resource = KubeObject & { readonly spec: { readonly deletionPolicy: 'Retain' | 'Delete' } };

export interface Governed {
  /** The Secrets, claims and other objects that the operator or its StatefulSet created for the resource. */
  readonly objects: readonly ObjectHead[];
  /** Names of the Secrets that other resources use. They are always retained. */
  readonly shared: readonly string[];
  readonly statefulSet: StatefulSet | undefined;
}

/**
 * Makes the garbage collector carry out the current `deletionPolicy`. Call it even while the resource is stalled: a user
 * who sets Retain may delete the resource next.
 */
export async function followDeletionPolicy<T extends Resource>(
  deps: Pick<ControllerDeps, 'client'>,
  type: ResourceType<T>,
  resource: T,
  { objects, shared, statefulSet }: Governed,
): Promise<void> {
  const policy = resource.spec.deletionPolicy;
  const isResource = ({ uid }: { readonly uid?: string }): boolean => uid === resource.metadata.uid;
  // A lagging cache must not undo a change to Retain, or a deletion with --cascade=orphan.
  const stillDeletes = async (): Promise<boolean> => {
    const live = await deps.client.get(type, keyOf(resource));
    return live?.spec.deletionPolicy === 'Delete' && isResource(live.metadata) && !live.metadata.deletionTimestamp;
  };
  const workload = statefulSet?.metadata.ownerReferences?.some(isResource) ? statefulSet : undefined;
  if (workload) await retainClaims(deps, workload);
  for (const object of objects.filter((one) => !isLeaving(resource, one))) {
    const { name, ownerReferences = [], labels: own } = object.metadata;
    const others = ownerReferences.filter(
      ({ uid }) => ![resource, workload, object].some((one) => one?.metadata.uid === uid),
    );
    // The claim of a provisioned Postgres has only the labels of its StatefulSet's selector.
    const isManaged = object.kind === 'PersistentVolumeClaim' || own?.[labels.managedBy] === MANAGED_BY;
    const deletes = policy === 'Delete' && isManaged && others.length === 0 && !shared.includes(name);
    const owners = deletes ? [controllerReference(resource)] : others;
    if (uidsOf(owners) === uidsOf(ownerReferences)) continue;
    if (!deletes) await patchMetadata(deps, object, { ownerReferences: owners });
    else if (await stillDeletes()) await takeOwnership(deps, resource, object, stillDeletes);
  }
}

/**
 * Makes `resource` the only owner of an object, unless its deletion began before the reference was stored. The garbage
 * collector would not orphan such an object, and can delete it before the reference is withdrawn. It spares an object
 * with any existing owner, so the object also owns itself until the resource has been read again.
 */
async function takeOwnership(
  deps: Pick<ControllerDeps, 'client'>,
  resource: Resource,
  object: ObjectHead,
  stillDeletes: () => Promise<boolean>,
): Promise<void> {
  const itself = { apiVersion: 'v1', kind: object.kind, name: object.metadata.name, uid: object.metadata.uid! };
  await patchMetadata(deps, object, { ownerReferences: [itself, controllerReference(resource)] });
  // A JSON patch neither conflicts with the garbage collector nor restores a reference that it has removed.
  const path = '/metadata/ownerReferences';
  await patchObject(deps, object, [
    { op: 'test', path: `${path}/0/uid`, value: itself.uid },
    { op: 'remove', path: (await stillDeletes()) ? `${path}/0` : path },
  ]);
}

const uidsOf = (owners: readonly { readonly uid: string }[]): string => owners.map(({ uid }) => uid).join();

/** Repairs a stored StatefulSet that owns its claim, because deleting that StatefulSet alone would destroy the data. */
async function retainClaims({ client }: Pick<ControllerDeps, 'client'>, statefulSet: StatefulSet): Promise<void> {
  if (statefulSet.spec.persistentVolumeClaimRetentionPolicy?.whenDeleted !== 'Delete') return;
  const spec = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain' } };
  await client.patch(STATEFULSETS, keyOf(statefulSet), { spec }, { fieldManager: MARKS_FIELD_MANAGER });
}
