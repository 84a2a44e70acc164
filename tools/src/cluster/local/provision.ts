import { chmod, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { PersistentVolumeClaim, StorageClass } from '@quorum-operator/common/kube/manifests.ts';
import type { Rest } from '@quorum-operator/common/test/api-server/rest.ts';
import { persistentVolume, shouldProvision, volumeName } from './volumes.ts';

export interface VolumeLocation {
  /** Parent folder of all volumes. */
  readonly volumes: string;
  /** Default node, for a volume whose claim has no selected node. */
  readonly node: string;
}

/**
 * Creates the volume for a claim, if the claim is ready to be provisioned by this provisioner.
 * @param fill writes the volume's initial content
 * @returns a description of the created volume, for the log
 */
export async function provision(
  rest: Rest,
  claim: PersistentVolumeClaim,
  { volumes, node }: VolumeLocation,
  fill?: (folder: string) => Promise<void>,
): Promise<string | undefined> {
  if (!claim.spec.storageClassName || claim.spec.volumeName) return undefined;
  const reply = await rest.request('GET', `/apis/storage.k8s.io/v1/storageclasses/${claim.spec.storageClassName}`);
  if (reply.status !== 200) return undefined;
  const storageClass = reply.json() as StorageClass;
  if (!shouldProvision(claim, storageClass)) return undefined;
  const folder = join(volumes, volumeName(claim));
  await mkdir(folder, { recursive: true });
  await chmod(folder, 0o777); // pods without an fsGroup may run as any user
  await fill?.(folder);
  const body = persistentVolume(claim, storageClass, volumes, node);
  const created = await rest.request('POST', '/api/v1/persistentvolumes', { body });
  if (created.status === 409) return undefined; // already created; the claim is about to be bound
  const description = `${claim.metadata.namespace}/${claim.metadata.name} ${volumeName(claim)}`;
  if (created.status >= 300)
    throw new Error(`cannot create a volume for ${description}: ${created.status} ${created.text.slice(0, 300)}`);
  return description;
}
