import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import type { Log } from '@quorum-operator/common/test/programs/tools.ts';
import { findKind } from './kind.ts';
import { localStatus } from './local/cluster.ts';
import { localClusterHandle } from './local/provider.ts';

/** Finds a kind or local cluster by name, including a broken one so that it can be deleted. */
export async function findCluster(name: string, log: Log = () => {}): Promise<Cluster | undefined> {
  if ((await localStatus(name)).kind !== 'absent') return localClusterHandle(name, log);
  return findKind(name, log);
}
