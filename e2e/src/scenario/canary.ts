import { lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { type Found, searchBytes } from '@quorum-operator/signer-sidecar/test/credentials/canary-fixture.ts';
import { processesOf } from './evidence.ts';

/** What was looked through, and where a secret stood. */
export interface Search {
  readonly found: readonly Found[];
  readonly logs: number;
  readonly processes: number;
  readonly files: number;
  /** Files of Postgres among them: tables, indices and the log from which it would restore them. */
  readonly databaseFiles: number;
}

interface PodList {
  items: {
    metadata: { name: string };
    status: Record<'containerStatuses' | 'initContainerStatuses', { name: string; containerID?: string }[] | undefined>;
  }[];
}

/** File systems that hold nothing of a program's own. */
const kernel = /^(proc|sysfs|cgroup2?|mqueue|devpts|devtmpfs|securityfs|debugfs|bpf)$/;

/**
 * Looks for secrets, in any form, in what pods of a namespace have: logs of all containers, environment and arguments of all
 * processes, and every file of every volume, as root of the machine sees them. Local clusters only.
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
      const place = `${metadata.name}/${name}`;
      const args = ['logs', metadata.name, '-c', name, '-n', namespace];
      const log = (await cluster.kubectl(args, { allowFailure: true })).stdout;
      counts.logs += log.length > 0 ? 1 : 0;
      found.push(...searchBytes(`log of ${place}`, Buffer.from(log), secrets));
      const pids = containerID === undefined ? [] : processesOf(containerID.split('//')[1]!);
      for (const pid of pids) found.push(...ofProcess(place, pid, secrets));
      counts.processes += pids.length;
      if (pids[0] === undefined) continue;
      for (const file of filesOf(pids[0])) {
        const content = contentOf(file);
        if (content === undefined) continue;
        counts.files += 1;
        if (/\/(base|pg_wal)\//.test(file)) counts.databaseFiles += 1;
        found.push(...searchBytes(`${place} ${file.replace(/^\/proc\/\d+\/root/, '')}`, content, secrets));
      }
    }
  }
  return { found, ...counts };
}

function ofProcess(place: string, pid: string, secrets: readonly string[]): Found[] {
  return ['environ', 'cmdline'].flatMap((name) => {
    const content = contentOf(`/proc/${pid}/${name}`);
    return content === undefined ? [] : searchBytes(`${name} of ${place}`, content, secrets);
  });
}

/** Undefined for what has gone meanwhile, or is read by nobody. */
function contentOf(file: string): Buffer | undefined {
  try {
    return readFileSync(file);
  } catch {
    return undefined;
  }
}

/** Files of all volumes that a process sees: everything that is mounted but the image and the kernel's own. */
function filesOf(pid: string): string[] {
  const mounts = (contentOf(`/proc/${pid}/mountinfo`) ?? Buffer.alloc(0)).toString().split('\n').filter(Boolean);
  return mounts.flatMap((line) => {
    const [mount, source] = line.split(' - ') as [string, string];
    const folder = mount.split(' ')[4]!;
    if (folder === '/' || kernel.test(source.split(' ')[0]!) || /^\/(proc|sys|dev)(\/|$)/.test(folder)) return [];
    return below(`/proc/${pid}/root${folder}`);
  });
}

/** Links are not followed: what they lead to is looked at where it is. */
function below(path: string): string[] {
  try {
    const seen = lstatSync(path);
    if (seen.isFile()) return [path];
    return seen.isDirectory() ? readdirSync(path).flatMap((name) => below(join(path, name))) : [];
  } catch {
    return []; // gone meanwhile
  }
}
