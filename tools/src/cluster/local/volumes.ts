import { join } from 'node:path';
import type { PersistentVolume, PersistentVolumeClaim, StorageClass } from '@quorum-operator/common/kube/manifests.ts';
import { PROVISIONER } from './layout.ts';

const SELECTED_NODE = 'volume.kubernetes.io/selected-node';
export const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by';

export function shouldProvision(claim: PersistentVolumeClaim, storageClass: StorageClass): boolean {
  if (storageClass.provisioner !== PROVISIONER) return false;
  if (claim.spec.volumeName || claim.metadata.deletionTimestamp) return false;
  if (claim.spec.volumeMode === 'Block') return false;
  return (
    storageClass.volumeBindingMode !== 'WaitForFirstConsumer' || Boolean(claim.metadata.annotations?.[SELECTED_NODE])
  );
}

export function volumeName(claim: PersistentVolumeClaim): string {
  return `pvc-${claim.metadata.uid}`;
}

/**
 * Builds the PersistentVolume for a claim, on the claim's selected node or else on `first`. It is `local` instead of
 * `hostPath` because Kubernetes applies a pod's fsGroup only to local volumes.
 */
export function persistentVolume(
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
  volumes: string,
  first: string,
): PersistentVolume {
  const { name, namespace, uid, annotations } = claim.metadata;
  const node = annotations?.[SELECTED_NODE] ?? first;
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: volumeName(claim), annotations: { [PROVISIONED_BY]: PROVISIONER } },
    spec: {
      capacity: { storage: String(claim.spec.resources?.requests?.storage) },
      accessModes: claim.spec.accessModes,
      volumeMode: 'Filesystem',
      storageClassName: storageClass.metadata.name,
      persistentVolumeReclaimPolicy: storageClass.reclaimPolicy ?? 'Delete',
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', name, namespace, uid },
      local: { path: join(volumes, volumeName(claim)) },
      nodeAffinity: {
        required: {
          nodeSelectorTerms: [
            { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }] },
          ],
        },
      },
    },
  };
}

/**
 * Returns the folder to delete for a released volume, or undefined. It is derived from the volume's name, never from
 * its path, so that an API object cannot make the provisioner delete other files.
 */
export function reclaimable(volume: PersistentVolume, volumes: string): string | undefined {
  const { name, annotations, deletionTimestamp } = volume.metadata;
  if (annotations?.[PROVISIONED_BY] !== PROVISIONER || deletionTimestamp) return undefined;
  if (volume.status?.phase !== 'Released' || volume.spec.persistentVolumeReclaimPolicy !== 'Delete') return undefined;
  return /^pvc-[0-9a-f-]{36}$/.test(name) ? join(volumes, name) : undefined;
}
