import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';

/** A platform DaemonSet, with the pod selector that the chart's values use. */
export interface NodeAgents {
  readonly namespace: string;
  readonly daemonSet: string;
  readonly selector: string;
}

/** Restricts the DaemonSet to Kubernetes nodes with this value of label `e2e`. Null removes the restriction. */
export async function restrictNodeAgents(
  cluster: Cluster,
  { namespace, daemonSet }: NodeAgents,
  label: string | null,
): Promise<void> {
  const patch = { spec: { template: { spec: { nodeSelector: { e2e: label } } } } };
  await cluster.kubectl(['patch', 'daemonset', daemonSet, '-n', namespace, '-p', JSON.stringify(patch)]);
}

/** IDs of the DaemonSet's ready containers, one per Kubernetes node. */
export async function readyNodeAgents(cluster: Cluster, { namespace, selector }: NodeAgents): Promise<string[]> {
  const ready = '{.items[*].status.containerStatuses[?(@.ready==true)].containerID}';
  const stdout = await getField(cluster, ['pods', '-n', namespace, '-l', selector], ready);
  return stdout.split(' ').flatMap((id) => id.split('//')[1] ?? []);
}
