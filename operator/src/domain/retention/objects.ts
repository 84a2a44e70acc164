import { isDeepStrictEqual } from 'node:util';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { FIELD_MANAGER } from '@quorum-operator/common/base/names.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { CONFIGMAPS, PERSISTENTVOLUMECLAIMS, SECRETS, SERVICES } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps, ReadDeps } from '../deps.ts';
import { podName } from '../workload/pod-status/pod.ts';
import { isLeaving, USED_KEYS_ANNOTATION, type UsedKeys, usedKeys, withUsedKeys } from './remnants.ts';
import type { ClaimHead, ObjectHead, Risks } from './risks.ts';

/** Separate from the applier's field manager, whose next apply would otherwise remove the fields. */
export const MARKS_FIELD_MANAGER = `${FIELD_MANAGER}-marks`;

const MARKED_TYPES: readonly ResourceType[] = [PERSISTENTVOLUMECLAIMS, SECRETS, CONFIGMAPS, SERVICES];

/** The objects that can outlive a resource. */
export interface Retained {
  readonly claims: readonly ObjectHead[];
  /** The key Secrets and the database record that the operator created for a resource of this name. */
  readonly created: readonly ObjectHead[];
  /** Whether the database is external and has no record yet. */
  readonly needsRecord: boolean;
  readonly risks: Risks;
}

/** Merges the records of the objects that will stay. */
export function recordedKeys(
  resource: ObjectHead,
  retained: Pick<Retained, 'claims' | 'created'> | undefined,
): UsedKeys {
  const staying = [...(retained?.created ?? []), ...(retained?.claims ?? [])].filter(
    (one) => !isLeaving(resource, one),
  );
  return Object.fromEntries(staying.flatMap((object) => Object.entries(usedKeys(resource, object) ?? {})));
}

/** Reads the objects that exist, and the spec and status of claims. Falls back to the API server, because only labelled objects are cached. */
export async function readHeads(
  { client, informers }: ReadDeps,
  type: ResourceType,
  namespace: string,
  names: readonly string[],
): Promise<ClaimHead[]> {
  const keys = [...new Set(names)].map((name) => ({ namespace, name }));
  const objects = await Promise.all(keys.map((key) => informers.of(type).get(key) ?? client.get(type, key)));
  const contentOf = (object: KubeObject) => (type === PERSISTENTVOLUMECLAIMS ? object : { metadata: object.metadata });
  return objects.flatMap((object) => (object ? { ...contentOf(object), kind: type.kind } : []));
}

/** Records the keys that a resource uses on its claims and Secrets. Writes only what differs. */
export async function recordUsedKeys(
  deps: Pick<ControllerDeps, 'client'>,
  resource: ObjectHead,
  objects: readonly ObjectHead[],
  keys: UsedKeys,
): Promise<void> {
  for (const object of objects) {
    if (isLeaving(resource, object) || isDeepStrictEqual(usedKeys(resource, object), keys)) continue;
    const annotations = { [USED_KEYS_ANNOTATION]: withUsedKeys(resource, object, keys) };
    // The next reconcile records the keys on an object that has changed since it was read.
    await patchMetadata(deps, object, { annotations }).catch((error: unknown) => {
      if (!(error instanceof KubeApiError && error.isConflict)) throw error;
    });
  }
}

/** @throws KubeApiError with a conflict if the object has changed since it was read */
export function patchMetadata(
  deps: Pick<ControllerDeps, 'client'>,
  object: ObjectHead,
  fields: Partial<KubeObject['metadata']>,
): Promise<void> {
  return patchObject(deps, object, { metadata: { resourceVersion: object.metadata.resourceVersion, ...fields } });
}

/** Sends a merge patch, or an array as a JSON patch. Ignores an object that is gone. */
export async function patchObject(
  { client }: Pick<ControllerDeps, 'client'>,
  { kind, metadata: { name, namespace } }: ObjectHead,
  patch: object,
): Promise<void> {
  const type = MARKED_TYPES.find((one) => one.kind === kind);
  if (!type) return;
  try {
    await client.patch(type, { namespace, name }, patch, { fieldManager: MARKS_FIELD_MANAGER });
  } catch (error) {
    if (!(error instanceof KubeApiError && error.isNotFound)) throw error;
  }
}

export function chainDataClaim({ metadata, spec }: QuorumNode): string {
  return spec.adopt?.mode === 'InPlace' ? spec.adopt.claimName : `data-${podName(metadata.name)}`;
}
