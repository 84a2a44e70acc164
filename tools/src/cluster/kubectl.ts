/** Frequent kubectl commands. For `get` and `patch`, `args` select the objects: kinds, names, a namespace or labels. */
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';

export async function getJson<T>(cluster: Cluster, args: readonly string[]): Promise<T> {
  return JSON.parse((await cluster.kubectl(['get', ...args, '-o', 'json'])).stdout);
}

export async function getItems<T>(cluster: Cluster, args: readonly string[]): Promise<T[]> {
  return (await getJson<{ items: T[] }>(cluster, args)).items;
}

export async function getIfExists<T>(cluster: Cluster, args: readonly string[]): Promise<T | undefined> {
  const { stdout } = await cluster.kubectl(['get', ...args, '--ignore-not-found', '-o', 'json']);
  return stdout.trim() === '' ? undefined : JSON.parse(stdout);
}

/** @param template JSONPath, such as `{.status.phase}` */
export async function getField(cluster: Cluster, args: readonly string[], template: string): Promise<string> {
  return (await cluster.kubectl(['get', ...args, '-o', `jsonpath=${template}`])).stdout;
}

export async function mergePatch(cluster: Cluster, args: readonly string[], patch: object): Promise<void> {
  await cluster.kubectl(['patch', ...args, '--type=merge', '-p', JSON.stringify(patch)]);
}

/** Runs a command that takes `--timeout`. The process gets 30 s more, so that kubectl can report what it waited for. */
export async function kubectlWithin(cluster: Cluster, seconds: number, args: readonly string[]): Promise<void> {
  await cluster.kubectl([...args, `--timeout=${seconds}s`], { timeoutMs: (seconds + 30) * 1000 });
}
