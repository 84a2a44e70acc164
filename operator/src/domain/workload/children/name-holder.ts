/**
 * QuorumNodes, TesseraNodes and HsmSigners each have a Service of their own name, so one namespace can use a name for
 * only one of them. The Applier guards each object. This rule keeps two resources from getting half of the objects
 * each, and from observing or restarting each other's pods.
 */
import { labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import type { KubeObject, ResourceWithStatus } from '@quorum-operator/common/kube/types.ts';
import { getCondition } from '../../../runtime/conditions.ts';
import { controllerOf } from '../../../runtime/ownership.ts';
import { rejectionReasons } from '../../../runtime/rejection.ts';

const KIND_OF_PROGRAM: Readonly<Record<string, string>> = {
  goquorum: 'QuorumNode',
  tessera: 'TesseraNode',
  'hsm-signer': 'HsmSigner',
  postgres: 'HsmSigner',
};

export interface NameUse {
  /** The resources with the name, in the order of precedence for equal ages. */
  readonly resources: readonly ResourceWithStatus[];
  /** The objects that show who uses the name, the most binding first. */
  readonly objects: readonly (KubeObject | undefined)[];
}

export interface NameHolder {
  readonly kind: string;
  readonly name: string;
  /** The object that the holder has or left behind. */
  readonly object?: KubeObject;
}

/** A resource that uses a name keeps it, so that no running pod loses its objects. Otherwise the oldest gets it. */
export function nameHolder({ resources, objects }: NameUse): NameHolder | undefined {
  const user = objects.map((object) => object && resourceOf(object)).find((holder) => holder !== undefined);
  const [oldest] = resources.toSorted((one, other) => rank(one).localeCompare(rank(other)));
  return user ?? (oldest && { kind: oldest.kind, name: oldest.metadata.name });
}

/** Creation times have whole seconds. Within one second, a resource that has lost the name stays behind. */
function rank({ metadata, status }: ResourceWithStatus): string {
  const hasLost = getCondition(status?.conditions, 'Ready')?.reason === rejectionReasons.NameConflict;
  return `${metadata.creationTimestamp} ${Number(hasLost)}`;
}

function resourceOf(object: KubeObject): NameHolder | undefined {
  const found = object.metadata.labels ?? {};
  const kind = KIND_OF_PROGRAM[found[labels.name] ?? ''];
  // A claim's owner can be its StatefulSet, and a claim that a user restored can have another instance label.
  const isClaim = object.kind === 'PersistentVolumeClaim';
  const owner = isClaim ? undefined : controllerOf(object);
  if (owner) return { kind: owner.kind, name: owner.name, object };
  const name = isClaim ? object.metadata.name.replace(/^data-(.*)-0$/, '$1') : found[labels.instance];
  return kind && name && found[labels.managedBy] === MANAGED_BY ? { kind, name, object } : undefined;
}
