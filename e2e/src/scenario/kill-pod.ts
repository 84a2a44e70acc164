import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { getField, getIfExists, getItems } from '@quorum-operator/tools/cluster/kubectl.ts';
import { processesOf } from './evidence.ts';
import { isLocal } from './shared-cluster.ts';

interface Pod {
  metadata: { name: string; uid: string };
  status: { conditions?: { type: string; status: string }[] };
}

export async function getPod(cluster: Cluster, namespace: string, name: string): Promise<Pod | undefined> {
  return getIfExists<Pod>(cluster, ['pod', name, '-n', namespace]);
}

export function isReplaced(pod: Pod | undefined, before: Pod | undefined): boolean {
  const ready = pod?.status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true;
  return ready && pod?.metadata.uid !== before?.metadata.uid;
}

/**
 * Sends SIGKILL to all of a pod's containers and deletes the pod. A forced deletion alone sends SIGTERM and allows two
 * seconds, enough for geth to flush. Only that is possible on a non-local cluster.
 */
export async function killPod(cluster: Cluster, namespace: string, name: string): Promise<void> {
  if (isLocal()) {
    const ids = ['containerStatuses', 'initContainerStatuses'].map((list) => `{.status.${list}[*].containerID}`);
    const stdout = await getField(cluster, ['pod', name, '-n', namespace], ids.join(' '));
    // Match full IDs only. An empty ID would match every process.
    const containers = stdout.match(/\b[0-9a-f]{64}\b/g) ?? [];
    for (const pid of containers.flatMap(processesOf)) signal(Number(pid), 'SIGKILL');
  }
  await cluster.kubectl(['delete', 'pod', name, '-n', namespace, '--grace-period=0', '--force']);
}

/** Returns the seconds until the replacement is Ready. */
export async function killUntilReplaced(cluster: Cluster, namespace: string, name: string): Promise<number> {
  const before = await getPod(cluster, namespace, name);
  const killed = performance.now();
  await killPod(cluster, namespace, name);
  await poll(async () => isReplaced(await getPod(cluster, namespace, name), before), {
    timeoutMs: 300_000,
    everyMs: 500,
    what: `the successor of ${name}`,
  });
  return (performance.now() - killed) / 1000;
}

/** Returns the seconds until as many replacements are Ready. */
export async function killAllUntilReplaced(cluster: Cluster, namespace: string, label: string): Promise<number> {
  const labelled = async () => getItems<Pod>(cluster, ['pods', '-n', namespace, '-l', label]);
  const before = await labelled();
  const killed = performance.now();
  await Promise.all(before.map(({ metadata }) => killPod(cluster, namespace, metadata.name)));
  const isNew = (pod: Pod) => before.every((old) => isReplaced(pod, old));
  await poll(async () => (await labelled()).filter(isNew).length >= before.length, {
    timeoutMs: 300_000,
    everyMs: 500,
    what: `the successors of ${before.map(({ metadata }) => metadata.name).join(', ')}`,
  });
  return (performance.now() - killed) / 1000;
}

export function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
