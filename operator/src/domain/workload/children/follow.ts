import { objectNames } from '@quorum-operator/common/base/names.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import type { ReadDeps } from '../../deps.ts';

/**
 * Starts the informers of an organization's namespace once the Consortium has prepared it. After that, an object that
 * is missing from the cache does not exist.
 * @returns false while the namespace is not prepared, because the operator may lack permission to read it
 */
export async function followNamespace(deps: ReadDeps, namespace: string): Promise<boolean> {
  if (deps.informers.isFollowing(namespace)) return true;
  const key = { namespace, name: objectNames.organizationCa };
  const prepared = deps.informers.of(CONFIGMAPS).get(key) ?? (await getIfAllowed(deps, key));
  if (!prepared) return false;
  await deps.informers.addNamespace(namespace);
  return deps.informers.isFollowing(namespace);
}

async function getIfAllowed(deps: Pick<ReadDeps, 'client'>, key: { namespace: string; name: string }) {
  try {
    return await deps.client.get(CONFIGMAPS, key);
  } catch (error) {
    if (error instanceof KubeApiError && error.isForbidden) return undefined;
    throw error;
  }
}
