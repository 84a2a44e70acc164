import type { StatefulSet } from '@quorum-operator/common/kube/manifests.ts';

export function dataClaim(
  storage: { readonly size: string; readonly storageClassName?: string | undefined },
  labels?: Record<string, string>,
): NonNullable<StatefulSet['spec']['volumeClaimTemplates']>[number] {
  return {
    metadata: labels ? { name: 'data', labels } : { name: 'data' },
    spec: {
      accessModes: ['ReadWriteOnce'],
      storageClassName: storage.storageClassName || undefined,
      resources: { requests: { storage: storage.size } },
    },
  };
}
