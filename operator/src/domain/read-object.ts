import type { Key, KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { ReadDeps } from './deps.ts';

/**
 * Reads an object from the cache, falling back to the API server. User-owned objects are not cached, and a lagging cache
 * must not make a key look lost or cause a second one to be created.
 */
export async function readObject<T extends KubeObject>(
  { client, informers }: ReadDeps,
  type: ResourceType<T>,
  key: Key,
): Promise<T | undefined> {
  return informers.of(type).get(key) ?? (await client.get(type, key));
}
