import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { clusterCommands } from '@quorum-operator/common/test/programs/cluster-commands.ts';
import type { Log } from '@quorum-operator/common/test/programs/tools.ts';
import { type LocalOptions, localDown, localLoadImages, localStatus, localUp } from './cluster.ts';
import { layout } from './layout.ts';

export async function openLocal(name: string, log: Log, options: LocalOptions): Promise<Cluster> {
  await localUp(name, log, options);
  return localClusterHandle(name, log);
}

/** Does not start the cluster. */
export function localClusterHandle(name: string, log: Log): Cluster {
  const { kubeconfig, auditLog } = layout(name);
  return {
    ...clusterCommands({ kubeconfig }, log),
    name,
    kind: 'local',
    kubeconfig,
    auditLog,
    async loadImages(archives) {
      const status = await localStatus(name);
      if (status.kind !== 'running') throw new Error(`cluster ${name} is not running. Start it before loading images`);
      await localLoadImages(status.state, archives);
    },
    down: () => localDown(name, log),
  };
}
