import { labels } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { NAMESPACES, PERSISTENTVOLUMECLAIMS, SERVICEACCOUNTS } from '@quorum-operator/common/kube/resources.ts';

/** Creates a namespace with the labels of organization alpha. */
export async function claimNamespace(client: KubeClient, name: string, consortium: string): Promise<void> {
  const metadata = { name, labels: { [labels.consortium]: consortium, [labels.organization]: 'alpha' } };
  await client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata });
}

/** Applies the ServiceAccount that pods need. The test API server has no controller that creates it. */
export async function applyDefaultAccount(client: KubeClient, namespace: string): Promise<void> {
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace, name: 'default' } };
  await client.apply(SERVICEACCOUNTS, account, { fieldManager: 'test' });
}

export async function createBackupsClaim(client: KubeClient, namespace: string): Promise<void> {
  await client.create(PERSISTENTVOLUMECLAIMS, {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'backups', namespace },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
}
