import { labels } from '@quorum-operator/common/base/names.ts';
import { type KubeObject, keyOf, keyString, type OwnerReference } from '@quorum-operator/common/kube/types.ts';

/** An object with a child's name exists and is not that child. The message names both and says what to do. */
export class NameConflictError extends Error {
  override readonly name = 'NameConflictError';
}

export function controllerOf({ metadata }: KubeObject): OwnerReference | undefined {
  return metadata.ownerReferences?.find(({ controller }) => controller === true);
}

/** Ignores the UID, which changes when the owner is recreated or restored. */
function isSameOwner(one: OwnerReference, other: OwnerReference): boolean {
  const id = ({ apiVersion, kind, name }: OwnerReference): string => `${apiVersion.split('/')[0]}/${kind}/${name}`;
  return id(one) === id(other);
}

/** Ends a remedy that deletes the conflicting object or renames the resource. */
export const NAME_CONFLICT_LOSS =
  'Deleting a Secret or claim destroys its content, and a renamed resource starts without its keys and data; see docs/data-loss.md';

/**
 * Decides whether `live` is the child that `desired` describes. The controller reference decides if there is one.
 * Otherwise the labels do, which an orphaned or restored child still has.
 * @param hashAnnotation identifies a child whose labels were removed
 * @returns undefined if the object may be written
 */
export function nameConflict(
  desired: KubeObject,
  live: KubeObject,
  hashAnnotation?: string,
): NameConflictError | undefined {
  const [owner, holder] = [controllerOf(desired), controllerOf(live)];
  const found = live.metadata.labels ?? {};
  const has = (label: string): boolean => found[label] === desired.metadata.labels?.[label];
  const hasOther = (label: string): boolean => found[label] !== undefined && !has(label);
  const conflict = (cause: string, remedy: string): NameConflictError =>
    new NameConflictError(`${desired.kind} ${keyString(keyOf(desired))} already exists and ${cause}. ${remedy}.`);
  const orRename = owner ? `, or create this ${owner.kind} with another name` : '';
  const deleteOrRename = `Delete it if it is not needed${orRename}. ${NAME_CONFLICT_LOSS}`;

  // Users create Namespaces themselves, and the caller decides which ones it may use.
  if (desired.kind === 'Namespace') return undefined;
  if (holder) {
    if (owner ? isSameOwner(owner, holder) : has(labels.name) && has(labels.instance)) return undefined;
    return conflict(
      `belongs to ${holder.kind} ${holder.name}`,
      `One of the two resources needs another name. ${NAME_CONFLICT_LOSS}`,
    );
  }
  if (!has(labels.managedBy) && !(hashAnnotation && live.metadata.annotations?.[hashAnnotation]))
    return conflict('was not created by the operator', deleteOrRename);
  // A child that never has an owner is shared, so a different instance label is an edit to revert.
  if (!hasOther(labels.name) && !(owner && hasOther(labels.instance))) return undefined;
  return conflict(`is labelled for another resource (${found[labels.name]} ${found[labels.instance]})`, deleteOrRename);
}
