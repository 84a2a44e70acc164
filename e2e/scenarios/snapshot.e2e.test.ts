import { join } from 'node:path';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import { layout } from '@quorum-operator/tools/cluster/local/layout.ts';
import { SnapshotDriver } from '@quorum-operator/tools/cluster/local/snapshots.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import { organizationNamespace, waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { BackupVolume } from '../src/scenario/backup-volume.ts';
import { callGeth } from '../src/scenario/geth-rpc.ts';
import { lightExample } from '../src/scenario/light-example.ts';
import { applyRestored, identityOf, volumesOf } from '../src/scenario/lost-organization.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { head } from '../src/scenario/roll-out.ts';
import { hasCluster, hasGoQuorum, isLocal, openSharedCluster } from '../src/scenario/shared-cluster.ts';

const possible = hasCluster() && isLocal() && hasGoQuorum() && process.env.QUORUM_NIGHTLY === '1';
const NAMESPACE = organizationNamespace('alpha');
const MEMBER = 'alpha-member';
const CLAIM = `data-${MEMBER}-0`;

describe.skipIf(!possible)(
  'chain data by VolumeSnapshot, with a stand-in for the CSI driver (QUORUM_NIGHTLY=1, GOQUORUM_BIN, a local cluster)',
  () => {
    let cluster: Cluster;
    let driver: SnapshotDriver | undefined;
    let volume: BackupVolume | undefined;

    beforeAll(async () => {
      ({ cluster } = await openSharedCluster());
      await lightExample(cluster);
      driver = await SnapshotDriver.open(cluster, layout(cluster.name), consoleOutput().line);
      volume = await BackupVolume.open(cluster, 'alpha');
    });
    afterAll(async () => {
      await volume?.close();
      if (cluster) await removeNetworks(cluster);
      await driver?.close();
    });

    test("restores a member's lost volume from its snapshot by the steps of docs/RESTORE.md", async () => {
      const before = await identityOf(cluster, 'alpha');
      const reached = await head(cluster, 'alpha');
      const chainData = { nodeRef: { name: MEMBER }, method: 'VolumeSnapshot' };
      const created = await volume!.create('alpha-snapshot', 500, { chainData });
      expect(created).toMatchObject({ verified: true });
      expect(created).not.toHaveProperty('untried');
      const opened = Number(/VolumeSnapshot[^)]*block (\d+)/.exec(created.contents.join())?.[1]);
      expect(opened).toBeGreaterThanOrEqual(reached);
      const { hash } = await block('alpha-validator', opened);
      const restored = join(volume!.folder, 'restored');
      const text = await volume!.restore(await volume!.copyOut('alpha-snapshot'), '--to', restored);
      const snapshot = /VolumeSnapshot (\S+) in the cluster\./.exec(text)?.[1];
      expect(snapshot, text).toBeDefined();

      const lost = await getField(cluster, ['pvc', CLAIM, '-n', NAMESPACE], '{.spec.volumeName}');
      await cluster.kubectl(['delete', 'pvc', CLAIM, '-n', NAMESPACE, '--wait=false']);
      await cluster.kubectl(['delete', 'quorumnode', MEMBER, '-n', NAMESPACE, '--cascade=foreground'], {
        timeoutMs: 300_000,
      });
      await expect.poll(() => volumesOf(cluster, NAMESPACE), { timeout: 60_000 }).not.toContain(lost);

      await applyManifests(cluster, [
        {
          apiVersion: 'v1',
          kind: 'PersistentVolumeClaim',
          metadata: { name: 'old-chain', namespace: NAMESPACE },
          spec: {
            accessModes: ['ReadWriteOnce'],
            resources: { requests: { storage: '1Gi' } },
            dataSource: { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: snapshot },
          },
        },
      ]);
      const adopt = { [MEMBER]: { adopt: { claimName: 'old-chain' } } };
      await applyRestored(cluster, restored, (_kind, name) => name === MEMBER, adopt);
      await waitReady(cluster, consoleOutput(), 400);

      // The adoption block is read from the volume before geth starts, so it cannot have come from peers.
      const adoptedBlock = await getField(cluster, ['quorumnode', MEMBER, '-n', NAMESPACE], '{.status.adoption.block}');
      expect(Number(adoptedBlock)).toBeGreaterThanOrEqual(opened);
      expect((await block(MEMBER, opened)).hash).toBe(hash);
      expect(await identityOf(cluster, 'alpha')).toEqual(before);
      const now = Number(await callGeth<string>(cluster, NAMESPACE, 'alpha-validator-0', 'eth_blockNumber'));
      await expect.poll(() => head(cluster, 'alpha'), { timeout: 120_000, interval: 1_000 }).toBeGreaterThan(now);
    }, 1_500_000);

    const block = (node: string, number: number) =>
      callGeth<{ hash: string }>(cluster, NAMESPACE, `${node}-0`, 'eth_getBlockByNumber', [hex(number), false]);
  },
);
