import { mkdir, readdir, readFile, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { withLock } from '@quorum-operator/common/test/programs/lock.ts';
import { isAlive, type ProcessIdentity } from '@quorum-operator/common/test/programs/process.ts';

/** Persisted state for finding and stopping a running cluster. */
export interface ClusterState {
  name: string;
  directory: string;
  /** Init process of the cluster's pid namespace. When it exits, the kernel kills all others. */
  anchor: ProcessIdentity;
  /** The `unshare` process, which created the namespaces and is the anchor's parent. */
  maker: ProcessIdentity;
  cgroup: string;
  /** Number of nodes, including those that are still starting. */
  nodes: number;
  /** The API server's port on the host's 127.0.0.1. It is 0 until the forwarder runs. */
  port: number;
  ready: boolean;
}

export async function readState(file: string): Promise<ClusterState | undefined> {
  const text = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  });
  return text === undefined ? undefined : (JSON.parse(text) as ClusterState);
}

export async function writeState(file: string, state: ClusterState): Promise<void> {
  await mkdir(dirname(file), { recursive: true });
  await writeFile(`${file}.partial`, JSON.stringify(state, null, 2));
  await rename(`${file}.partial`, file);
}

/** Host-wide registry of clusters, across cache directories. Like the clusters, it does not survive a reboot. */
const REGISTRY = '/run/quorum-operator';

/**
 * Paths that are hard-coded in Kubernetes components. Each cluster mounts its own folder over them, so they must exist.
 * Those created here are removed only with the last cluster, because removing one would unmount it in the others.
 */
const MOUNT_POINTS = ['/var/lib/kubelet', '/var/lib/cni', '/run/containerd', '/run/netns'];

interface Registration {
  directory: string;
  anchor?: ProcessIdentity;
}

/** Reserves a cluster name and creates the mount points. Throws if a cluster in another folder has the name. */
export async function register(name: string, directory: string, anchor?: ProcessIdentity): Promise<void> {
  await locked(async () => {
    const file = join(REGISTRY, `${name}.json`);
    const other = await readRegistration(file);
    if (other && other.directory !== directory && other.anchor && isAlive(other.anchor)) {
      throw new Error(`a cluster named ${name} is already running from ${other.directory}. Choose another name`);
    }
    const created = new Set(await createdMountPoints());
    for (const path of MOUNT_POINTS) {
      if (await mkdir(path, { recursive: true })) created.add(path);
    }
    await writeFile(join(REGISTRY, 'made'), [...created].join('\n'));
    await writeFile(file, JSON.stringify({ directory, anchor } satisfies Registration));
  });
}

/** Releases a cluster name. The last cluster also removes the mount points that `register` created. */
export async function unregister(name: string): Promise<void> {
  const empty = await locked(async () => {
    await rm(join(REGISTRY, `${name}.json`), { force: true });
    for (const entry of await readdir(REGISTRY)) {
      if (!entry.endsWith('.json')) continue;
      const registration = await readRegistration(join(REGISTRY, entry));
      if (registration?.anchor && !isAlive(registration.anchor)) await rm(join(REGISTRY, entry), { force: true });
      else return false;
    }
    for (const path of await createdMountPoints()) await rmdir(path).catch(() => {}); // not empty: another program uses it
    await rm(join(REGISTRY, 'made'), { force: true });
    return true;
  });
  if (empty) await rmdir(REGISTRY).catch(() => {}); // not empty: another cluster has just registered
}

async function locked<T>(body: () => Promise<T>): Promise<T> {
  return withLock(join(REGISTRY, 'lock'), () => {}, body);
}

async function readRegistration(file: string): Promise<Registration | undefined> {
  const text = await readFile(file, 'utf8').catch(() => undefined);
  return text === undefined ? undefined : (JSON.parse(text) as Registration);
}

async function createdMountPoints(): Promise<string[]> {
  const text = await readFile(join(REGISTRY, 'made'), 'utf8').catch(() => '');
  return text.split('\n').filter(Boolean);
}
