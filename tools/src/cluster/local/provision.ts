import { chmod, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Rest } from '@quorum-operator/common/test/api-server/rest.ts';
import { type Claim, isWanted, persistentVolume, type StorageClass, volumeName } from './volumes.ts';

/** Where volumes are. */
export interface VolumePlace {
  /** Folder of the folders that are volumes. */
  readonly volumes: string;
  /** Node of a volume that is made before a pod waits for it. */
  readonly node: string;
}

/**
 * Makes the volume of a claim, if it is to have one of ours now.
 * @param fill puts into its folder what is in it from the start
 * @returns what was made, in words
 */
export async function provision(
  rest: Rest,
  claim: Claim,
  { volumes, node }: VolumePlace,
  fill?: (folder: string) => Promise<void>,
): Promise<string | undefined> {
  if (!claim.spec.storageClassName || claim.spec.volumeName) return undefined;
  const reply = await rest.request('GET', `/apis/storage.k8s.io/v1/storageclasses/${claim.spec.storageClassName}`);
  if (reply.status !== 200) return undefined;
  const storageClass = reply.json() as StorageClass;
  if (!isWanted(claim, storageClass)) return undefined;
  const folder = join(volumes, volumeName(claim));
  await mkdir(folder, { recursive: true });
  await chmod(folder, 0o777); // pods without an fsGroup write as any user
  await fill?.(folder);
  const body = persistentVolume(claim, storageClass, volumes, node);
  const created = await rest.request('POST', '/api/v1/persistentvolumes', { body });
  if (created.status === 409) return undefined; // made before, its claim is about to be bound
  const what = `${claim.metadata.namespace}/${claim.metadata.name} ${volumeName(claim)}`;
  if (created.status >= 300)
    throw new Error(`cannot create a volume for ${what}: ${created.status} ${created.text.slice(0, 300)}`);
  return what;
}
