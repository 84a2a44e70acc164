import { lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { type Found, searchBytes } from '@quorum-operator/signer-sidecar/test/credentials/canary-fixture.ts';
import { processesOf } from './evidence.ts';

export interface Search {
  readonly found: readonly Found[];
  readonly logs: number;
  readonly processes: number;
  readonly files: number;
  /** Postgres data and WAL files among `files`. */
  readonly databaseFiles: number;
}

interface PodList {
  items: {
    metadata: { name: string };
    status: Record<'containerStatuses' | 'initContainerStatuses', { name: string; containerID?: string }[] | undefined>;
  }[];
}

/** Kernel file systems, which hold no application data. */
const kernel = /^(proc|sysfs|cgroup2?|mqueue|devpts|devtmpfs|securityfs|debugfs|bpf)$/;

/**
 * Searches a namespace's pods for secrets in any encoding: container logs, process environments and arguments, and all
 * volume files. Reads as root on the host, so local clusters only.
 */
export async function searchPods(cluster: Cluster, namespace: string, secrets: readonly string[]): Promise<Search> {
  const { stdout } = await cluster.kubectl(['get', 'pods', '-n', namespace, '-o', 'json']);
  const found: Found[] = [];
  const counts = { logs: 0, processes: 0, files: 0, databaseFiles: 0 };
  for (const { metadata, status } of (JSON.parse(stdout) as PodList).items) {
    for (const { name, containerID } of [
      ...(status.initContainerStatuses ?? []),
      ...(status.containerStatuses ?? []),
    ]) {
      const location = `${metadata.name}/${name}`;
      const args = ['logs', metadata.name, '-c', name, '-n', namespace];
      const log = (await cluster.kubectl(args, { allowFailure: true })).stdout;
      counts.logs += log.length > 0 ? 1 : 0;
      found.push(...searchBytes(`log of ${location}`, Buffer.from(log), secrets));
      const pids = containerID === undefined ? [] : processesOf(containerID.split('//')[1]!);
      for (const pid of pids) found.push(...searchProcess(location, pid, secrets));
      counts.processes += pids.length;
      if (pids[0] === undefined) continue;
      for (const file of filesOf(pids[0])) {
        const content = contentOf(file);
        if (content === undefined) continue;
        counts.files += 1;
        if (/\/(base|pg_wal)\//.test(file)) counts.databaseFiles += 1;
        found.push(...searchBytes(`${location} ${file.replace(/^\/proc\/\d+\/root/, '')}`, content, secrets));
      }
    }
  }
  return { found, ...counts };
}

function searchProcess(location: string, pid: string, secrets: readonly string[]): Found[] {
  return ['environ', 'cmdline'].flatMap((name) => {
    const content = contentOf(`/proc/${pid}/${name}`);
    return content === undefined ? [] : searchBytes(`${name} of ${location}`, content, secrets);
  });
}

function contentOf(file: string): Buffer | undefined {
  try {
    return readFileSync(file);
  } catch {
    return undefined;
  }
}

function filesOf(pid: string): string[] {
  const mounts = (contentOf(`/proc/${pid}/mountinfo`) ?? Buffer.alloc(0)).toString().split('\n').filter(Boolean);
  return mounts.flatMap((line) => {
    const [mount, source] = line.split(' - ') as [string, string];
    const folder = mount.split(' ')[4]!;
    if (folder === '/' || kernel.test(source.split(' ')[0]!) || /^\/(proc|sys|dev)(\/|$)/.test(folder)) return [];
    return filesBelow(`/proc/${pid}/root${folder}`);
  });
}

/** Skips symlinks, whose targets are found under their own paths. */
function filesBelow(path: string): string[] {
  try {
    const stats = lstatSync(path);
    if (stats.isFile()) return [path];
    return stats.isDirectory() ? readdirSync(path).flatMap((name) => filesBelow(join(path, name))) : [];
  } catch {
    return []; // Deleted in the meantime.
  }
}
