import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { restOf } from '@quorum-operator/common/test/api-server/rest.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { clusterCommands } from '@quorum-operator/common/test/programs/cluster-commands.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { expect, onTestFinished, test } from 'vitest';
import { PROVISIONER } from './layout.ts';
import { SnapshotDriver } from './snapshots.ts';
import { PROVISIONED_BY } from './volumes.ts';

const SNAPSHOTS = 'snapshot.storage.k8s.io/v1';

// Runs only nightly: only a nightly scenario uses the driver, and it downloads the real CRDs.
test.skipIf(process.env.QUORUM_NIGHTLY !== '1')(
  'snapshots a volume, restores it, and deletes the copy with its VolumeSnapshot (QUORUM_NIGHTLY=1)',
  async () => {
    const { kubeconfig } = apiServer();
    const rest = restOf(await readFile(kubeconfig, 'utf8'));
    const directory = await mkdtemp(join(tmpdir(), 'quorum-operator-snapshots-'));
    const volumes = join(directory, 'volumes');
    const name = `snapshots-${Date.now().toString(36)}`;
    const namespaced = (group: string, kind: string) => `${group}/namespaces/${name}/${kind}`;
    const claims = namespaced('/api/v1', 'persistentvolumeclaims');
    const snapshots = namespaced(`/apis/${SNAPSHOTS}`, 'volumesnapshots');
    const get = async (path: string) => (await rest.request('GET', path)).json();
    const becomes = (what: string, condition: () => Promise<boolean>) => poll(condition, { timeoutMs: 30_000, what });
    const spec = {
      storageClassName: name,
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
    };
    const claim = (claimed: string, more: object) =>
      rest.apply(`${claims}/${claimed}`, {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name: claimed },
        spec: { ...spec, ...more },
      });

    const logLines: string[] = [];
    const cluster = { ...clusterCommands({ kubeconfig }, () => {}), kubeconfig };
    const driver = await SnapshotDriver.open(cluster, { volumes, node: 'node' }, (line) => void logLines.push(line));
    onTestFinished(async () => {
      await driver.close();
      rest.close();
      await rm(directory, { recursive: true, force: true });
    });
    await rest.apply(`/apis/storage.k8s.io/v1/storageclasses/${name}`, {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name },
      provisioner: PROVISIONER,
    });
    await rest.apply(`/api/v1/namespaces/${name}`, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
    const volume = `${name}-volume`;
    await rest.apply(`/api/v1/persistentvolumes/${volume}`, {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: volume, annotations: { [PROVISIONED_BY]: PROVISIONER } },
      spec: { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, hostPath: { path: '/nowhere' } },
    });
    await mkdir(join(volumes, volume, 'geth'), { recursive: true });
    await writeFile(join(volumes, volume, 'geth', 'blocks'), 'before');
    await claim('data', { volumeName: volume });

    await rest.apply(`${snapshots}/one`, {
      apiVersion: SNAPSHOTS,
      kind: 'VolumeSnapshot',
      metadata: { name: 'one' },
      spec: { source: { persistentVolumeClaimName: 'data' } },
    });
    await becomes(`a snapshot: ${logLines}`, async () => (await get(`${snapshots}/one`)).status?.readyToUse === true);
    const { metadata, status } = await get(`${snapshots}/one`);
    expect(status).toMatchObject({
      restoreSize: '1Gi',
      boundVolumeSnapshotContentName: `snapcontent-${metadata.uid}`,
    });
    const content = `/apis/${SNAPSHOTS}/volumesnapshotcontents/${status.boundVolumeSnapshotContentName}`;
    expect(await get(content)).toMatchObject({ spec: { deletionPolicy: 'Delete' }, status: { readyToUse: true } });

    await writeFile(join(volumes, volume, 'geth', 'blocks'), 'after');
    const dataSource = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'one' };
    await claim('restored', { dataSource });
    const restoredVolume = `pvc-${(await get(`${claims}/restored`)).metadata.uid}`;
    const isProvisioned = async () =>
      (await rest.request('GET', `/api/v1/persistentvolumes/${restoredVolume}`)).status === 200;
    await becomes(`a volume of it: ${logLines}`, isProvisioned);
    const blocks = join(volumes, restoredVolume, 'geth', 'blocks');
    expect(await readFile(blocks, 'utf8')).toBe('before');

    expect(await readdir(join(directory, 'snapshots'))).toEqual([metadata.uid]);
    await rest.request('DELETE', `${snapshots}/one`);
    await becomes('its end', async () => (await rest.request('GET', content)).status === 404);
    expect(await readdir(join(directory, 'snapshots'))).toEqual([]);
    expect(existsSync(blocks)).toBe(true);
  },
  120_000,
);
