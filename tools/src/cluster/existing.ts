import { access, readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { basename, delimiter, dirname, join } from 'node:path';
import { cacheDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import type { Cluster, ImageFile, OpenOptions } from '@quorum-operator/common/test/programs/cluster.ts';
import { clusterCommands } from '@quorum-operator/common/test/programs/cluster-commands.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { ensurePrograms, type Log } from '@quorum-operator/common/test/programs/tools.ts';
import { parse } from 'yaml';
import { findCluster } from './find.ts';

/** `down` leaves the cluster in place. Throws if its kubeconfig or API server is unreachable. */
export async function existingCluster(options: OpenOptions): Promise<Cluster> {
  const kubeconfig = options.kubeconfig ?? defaultKubeconfig();
  await access(kubeconfig).catch(() => {
    throw new Error(`cannot read kubeconfig ${kubeconfig}. Specify another file, or set KUBECONFIG`);
  });
  const target = { kubeconfig, ...(options.context !== undefined && { context: options.context }) };
  const commands = clusterCommands(target, options.log);
  const label = options.context ? `of context ${options.context}` : `of ${kubeconfig}`;
  const readyz = await commands.kubectl(['get', '--raw', '/readyz'], { timeoutMs: 20_000, allowFailure: true });
  if (readyz.code !== 0) throw new Error(`the cluster ${label} is not responding: ${readyz.stderr.trim()}`);
  return {
    ...target,
    ...commands,
    name: options.name,
    kind: 'given',
    async loadImages(archives) {
      if (archives.length > 0) await load(archives, target, label, options.log);
    },
    async down() {},
  };
}

/** Archives can be loaded only into kind clusters and our local clusters. */
async function load(
  archives: readonly ImageFile[],
  { kubeconfig, context }: { kubeconfig: string; context?: string },
  label: string,
  log: Log,
): Promise<void> {
  const current = context ?? (await currentContext(kubeconfig));
  if (current.startsWith('kind-')) {
    const { kind } = await ensurePrograms(['kind'], log);
    for (const { file } of archives)
      await run(kind, ['load', 'image-archive', file, `--name=${current.slice('kind-'.length)}`]);
    return;
  }
  const name = basename(dirname(kubeconfig));
  if (kubeconfig === join(cacheDirectory(), 'clusters', name, 'kubeconfig')) {
    const cluster = await findCluster(name, log);
    if (cluster) return cluster.loadImages(archives);
  }
  const names = archives.map((archive) => archive.name).join(', ');
  throw new Error(
    `cannot load image archives (${names}) into the cluster ${label}. Set --registry to a registry that the cluster can pull from`,
  );
}

async function currentContext(kubeconfig: string): Promise<string> {
  const config = parse(await readFile(kubeconfig, 'utf8')) as { 'current-context'?: string } | null;
  return config?.['current-context'] ?? '';
}

/** KUBECONFIG may list several files, but --kubeconfig takes only one, so use the first. */
function defaultKubeconfig(): string {
  const named = (process.env.KUBECONFIG ?? '').split(delimiter).filter(Boolean)[0];
  return named ?? join(homedir(), '.kube', 'config');
}
