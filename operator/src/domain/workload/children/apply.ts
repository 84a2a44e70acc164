import { type KubeObject, keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../deps.ts';

/** Applies a manifest against the cached object, and creates the object if the cache has none. */
export function applyChild<T extends KubeObject>(
  { applier, informers }: Pick<ControllerDeps, 'applier' | 'informers'>,
  type: ResourceType<T>,
  manifest: KubeObject & { kind: NoInfer<T>['kind'] },
): Promise<{ object: T; changed: boolean }> {
  return applier.apply(type, manifest, informers.of(type).get(keyOf(manifest)) ?? null);
}
