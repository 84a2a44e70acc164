import { existsSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { clusterDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { clusterCommands } from '@quorum-operator/common/test/programs/cluster-commands.ts';
import { withLock } from '@quorum-operator/common/test/programs/lock.ts';
import { findProgram, run } from '@quorum-operator/common/test/programs/process.ts';
import { ensurePrograms, findTool, type Log } from '@quorum-operator/common/test/programs/tools.ts';

// Clusters in Docker with kind. Its defaults suffice: kindnet enforces NetworkPolicies, and class `standard` provisions
// volumes. Tests that run without Docker do not cover this file, so keep it small.

/** Returns the reason why kind cannot be used on this host, or undefined. */
export async function kindObstacle(): Promise<string | undefined> {
  if (!(await findProgram('docker'))) return 'kind needs Docker, which is not installed';
  const result = await run('docker', ['version', '--format', '{{.Server.Version}}'], {
    timeoutMs: 10_000,
    allowFailure: true,
  }).catch((error: Error) => ({ code: 1, stdout: '', stderr: error.message }));
  if (result.code === 0) return undefined;
  const reason = result.stderr.trim().split('\n').at(-1)?.slice(0, 160);
  return `kind needs Docker, which is not responding (${reason})`;
}

/**
 * Opens the named cluster, creating it from kind's default node image or QUORUM_KIND_NODE_IMAGE if needed. A cluster
 * whose creation was interrupted is removed first, because kind would treat it as complete.
 */
export async function openKind(name: string, log: Log): Promise<Cluster> {
  const { kind } = await ensurePrograms(['kind'], log);
  const cluster = clusterHandle(name, kind, log);
  const directory = clusterDirectory(name);
  const unfinished = join(directory, 'unfinished');
  const waiting = (pid: number) => log(`waiting for process ${pid}, which has locked cluster ${name}`);
  return withLock(`${directory}.lock`, waiting, async () => {
    if (await exists(name, kind)) {
      if (!existsSync(unfinished)) {
        await mkdir(directory, { recursive: true });
        await run(kind, ['export', 'kubeconfig', `--name=${kindName(name)}`, `--kubeconfig=${cluster.kubeconfig}`]);
        log(`${name}: already up`);
        return cluster;
      }
      log(`${name}: the previous start did not finish. Recreating the cluster`);
      await remove(name, kind);
    }
    const image = process.env.QUORUM_KIND_NODE_IMAGE;
    log(`${name}: creating a cluster with kind${image ? ` from ${image}` : ''} (the first run pulls the node image)`);
    await mkdir(directory, { recursive: true });
    await writeFile(unfinished, '');
    const create = [
      'create',
      'cluster',
      `--name=${kindName(name)}`,
      `--kubeconfig=${cluster.kubeconfig}`,
      '--wait=180s',
    ];
    if (image) create.push(`--image=${image}`);
    const { code, stderr } = await run(kind, create, { allowFailure: true });
    if (code !== 0) {
      await rm(directory, { recursive: true, force: true });
      throw new Error(`kind could not create the cluster: ${reasonOf(stderr)}`);
    }
    await rm(unfinished);
    return cluster;
  });
}

/** Does not call Docker if kind is not installed. */
export async function findKind(name: string, log: Log): Promise<Cluster | undefined> {
  const kind = await findTool('kind');
  if (kind === undefined || (await kindObstacle()) || !(await exists(name, kind))) return undefined;
  return clusterHandle(name, kind, log);
}

async function exists(name: string, kind: string): Promise<boolean> {
  return (await run(kind, ['get', 'clusters'])).stdout.split('\n').includes(kindName(name));
}

function clusterHandle(name: string, kind: string, log: Log): Cluster {
  const kubeconfig = join(clusterDirectory(name), 'kubeconfig');
  return {
    ...clusterCommands({ kubeconfig }, log),
    name,
    kind: 'kind',
    kubeconfig,
    async loadImages(archives) {
      const loaded = await imagesOf(`${kindName(name)}-control-plane`);
      for (const image of archives.filter((one) => !loaded.has(one.name))) {
        await run(kind, ['load', 'image-archive', image.file, `--name=${kindName(name)}`]);
      }
    },
    async down() {
      await remove(name, kind);
      log(`${name}: removed`);
    },
  };
}

/** Lists a node's images, with Docker Hub names in Docker's short form. */
async function imagesOf(node: string): Promise<Set<string>> {
  const { stdout } = await run('docker', ['exec', node, 'ctr', '--namespace=k8s.io', 'images', 'list', '--quiet']);
  return new Set(stdout.split('\n').map((name) => name.replace(/^docker\.io\/(library\/)?/, '')));
}

/** Extracts kind's error message, without the thousands of lines of kubeadm output that follow it. */
function reasonOf(stderr: string): string {
  const reason = /^ERROR: .+/ms.exec(stderr)?.[0] ?? stderr;
  return reason.replaceAll(/\s+/g, ' ').slice(0, 700);
}

async function remove(name: string, kind: string): Promise<void> {
  const directory = clusterDirectory(name);
  await run(kind, ['delete', 'cluster', `--name=${kindName(name)}`, `--kubeconfig=${join(directory, 'kubeconfig')}`]);
  await rm(directory, { recursive: true, force: true });
}

function kindName(name: string): string {
  return `quorum-operator-${name}`;
}
