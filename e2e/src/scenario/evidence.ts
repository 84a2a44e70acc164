import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField, getJson } from '@quorum-operator/tools/cluster/kubectl.ts';

/**
 * Security facts about a container's process, read from /proc on the host. Shares no code with the evidence that the
 * sidecars serve, so it is an independent check.
 */
export interface ContainerFacts {
  readonly container: string;
  readonly uid: number;
  readonly gid: number;
  readonly capEff: string;
  readonly capBnd: string;
  readonly noNewPrivs: boolean;
  /** 0 off, 1 strict, 2 filter. */
  readonly seccomp: number;
  readonly coreSoftLimit: string;
  readonly coreHardLimit: string;
  readonly coredumpFilter: string;
  readonly rootWritable: boolean;
}

interface PodStatus {
  metadata: { uid: string };
  status: Record<'containerStatuses' | 'initContainerStatuses', { name: string; containerID?: string }[] | undefined>;
}

const read = (pid: string, file: string) => readFileSync(`/proc/${pid}/${file}`, 'utf8');

export function processesOf(containerId: string): string[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .filter((pid) => {
      try {
        return read(pid, 'cgroup').includes(containerId);
      } catch {
        return false; // The process has exited.
      }
    });
}

/** Process IDs of a pod's container, or none while it is not running. Local clusters only. */
export async function processesIn(
  cluster: Cluster,
  namespace: string,
  pod: string,
  container: string,
): Promise<string[]> {
  const path = `{.status.containerStatuses[?(@.name=="${container}")].containerID}`;
  const stdout = await getField(cluster, ['pod', pod, '-n', namespace], path);
  const id = stdout.split('//')[1];
  return id === undefined ? [] : processesOf(id);
}

function facts(container: string, pid: string): ContainerFacts {
  const status = new Map(
    read(pid, 'status')
      .split('\n')
      .map((line) => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 1).trim()]),
  );
  const core = /^Max core file size\s+(\S+)\s+(\S+)/m.exec(read(pid, 'limits'));
  const uid = Number(status.get('Uid')?.split('\t')[0]);
  const gid = Number(status.get('Gid')?.split('\t')[0]);
  return {
    container,
    uid,
    gid,
    capEff: status.get('CapEff') ?? '',
    capBnd: status.get('CapBnd') ?? '',
    noNewPrivs: status.get('NoNewPrivs') === '1',
    seccomp: Number(status.get('Seccomp')),
    coreSoftLimit: core?.[1] ?? '',
    coreHardLimit: core?.[2] ?? '',
    coredumpFilter: read(pid, 'coredump_filter').trim(),
    rootWritable: tryWrite(pid),
  };
}

/** Tries to create a file through the process's root directory. As root, this fails only on a read-only mount. */
function tryWrite(pid: string): boolean {
  const { status } = spawnSync('touch', [`/proc/${pid}/root/written-by-a-test`], { stdio: 'ignore' });
  if (status === 0) execFileSync('rm', ['-f', `/proc/${pid}/root/written-by-a-test`]);
  return status === 0;
}

/** Local clusters only, because it reads the host's /proc. */
export async function podFacts(cluster: Cluster, namespace: string, pod: string): Promise<ContainerFacts[]> {
  const { status } = await getJson<PodStatus>(cluster, ['pod', pod, '-n', namespace]);
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  return containers.flatMap(({ name, containerID }) => {
    const id = containerID?.split('//')[1];
    if (id === undefined) return [];
    return processesOf(id).flatMap((pid) => {
      try {
        return [facts(name, pid)];
      } catch (error) {
        // Postgres workers may exit during the read.
        if (existsSync(`/proc/${pid}`)) throw error;
        return [];
      }
    });
  });
}
