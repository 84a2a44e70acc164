import { NO_PRUNE_MARKS } from '@quorum-operator/common/api/marks.ts';
import type { PersistentVolumeClaim } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { claimLabels, type NodeParent } from '../../../domain/workload/children/node-parent.ts';

/** A signer's embedded database holds users, nonces and the audit log, so its PVC has no owner. */
export function databaseClaim(parent: NodeParent, name: string, storageClassName?: string): PersistentVolumeClaim {
  return manifest(
    {
      kind: 'PersistentVolumeClaim',
      name,
      namespace: parent.namespace,
      labels: claimLabels(parent),
      annotations: NO_PRUNE_MARKS,
    },
    {
      spec: {
        accessModes: ['ReadWriteOnce'],
        storageClassName: storageClassName || undefined,
        resources: { requests: { storage: '1Gi' } },
      },
    },
  );
}
