import { NO_PRUNE_MARKS } from '@quorum-operator/common/api/marks.ts';
import type { PersistentVolumeClaim } from '@quorum-operator/common/kube/manifests.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { claimLabels, type NodeFrame } from '../../../domain/workload/children/node-frame.ts';

/** A signer's embedded database holds users, nonces and the audit log, so its PVC has no owner. */
export function databaseClaim(frame: NodeFrame, name: string, storageClassName?: string): PersistentVolumeClaim {
  return manifest(
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      name,
      namespace: frame.namespace,
      labels: claimLabels(frame),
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
