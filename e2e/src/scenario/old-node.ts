import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import type { LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { importNodeKey, namespaceOf, type SmallNetwork } from './small-network.ts';

/** Turns a host node's data directory into a volume and its key into a Secret, as in docs/import.md. */
export async function importNodeData(
  cluster: Cluster,
  network: SmallNetwork,
  name: string,
  { folder }: LocalNode,
): Promise<void> {
  await importNodeKey(cluster, network, name, readFileSync(`${folder}/nodekey`, 'utf8'));
  await createHostVolume(
    cluster,
    network,
    { volume: `${network.name}-${name}`, claimName: `old-${name}` },
    folder,
    dirname(folder),
  );
}

/** Creates a PV and PVC for the host directory `root`, which is the data directory or contains it. */
export async function createHostVolume(
  cluster: Cluster,
  network: SmallNetwork,
  { volume, claimName, uid = 10001 }: { readonly volume: string; readonly claimName: string; readonly uid?: number },
  dataDirectory: string,
  root: string = dataDirectory,
): Promise<void> {
  await run('chown', ['-R', `${uid}:${uid}`, dataDirectory], {});
  const size = { accessModes: ['ReadWriteOnce'], storageClassName: '' };
  await applyManifests(cluster, [
    {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: volume },
      spec: {
        ...size,
        capacity: { storage: '1Gi' },
        hostPath: { path: root },
        persistentVolumeReclaimPolicy: 'Retain',
        claimRef: { namespace: namespaceOf(network), name: claimName },
      },
    },
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: claimName, namespace: namespaceOf(network) },
      spec: { ...size, volumeName: volume, resources: { requests: { storage: '1Gi' } } },
    },
  ]);
}
