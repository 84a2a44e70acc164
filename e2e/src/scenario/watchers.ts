import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';

/** What the platform runs on every machine: its DaemonSet, and the labels of its pods as the chart's values name them. */
export interface Watchers {
  readonly namespace: string;
  readonly daemonSet: string;
  readonly selector: string;
}

/** Has them run on machines with this label `e2e` alone; null: on all. */
export async function moveWatchers(
  cluster: Cluster,
  { namespace, daemonSet }: Watchers,
  label: string | null,
): Promise<void> {
  const patch = { spec: { template: { spec: { nodeSelector: { e2e: label } } } } };
  await cluster.kubectl(['patch', 'daemonset', daemonSet, '-n', namespace, '-p', JSON.stringify(patch)]);
}

/** Ids of the containers that are ready, one on each machine. */
export async function readyWatchers(cluster: Cluster, { namespace, selector }: Watchers): Promise<string[]> {
  const ready = 'jsonpath={.items[*].status.containerStatuses[?(@.ready==true)].containerID}';
  const { stdout } = await cluster.kubectl(['get', 'pods', '-n', namespace, '-l', selector, '-o', ready]);
  return stdout.split(' ').flatMap((id) => id.split('//')[1] ?? []);
}
