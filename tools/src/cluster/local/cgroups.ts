import { mkdir, readdir, readFile, rmdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { poll } from '@quorum-operator/common/test/until.ts';

const ROOT = '/sys/fs/cgroup';

export type Hierarchies =
  /** One unified hierarchy at /sys/fs/cgroup. */
  | { version: 2 }
  /** One hierarchy per controller. `hybrid` is the mount of an additional unified hierarchy without controllers. */
  | { version: 1; mounts: string[]; hybrid?: string };

export function parseHierarchies(mountinfo: string): Hierarchies {
  const mounts: string[] = [];
  let unified: string | undefined;
  for (const line of mountinfo.split('\n')) {
    const [before = '', after = ''] = line.split(' - ');
    const path = before.split(' ')[4] ?? '';
    const type = after.split(' ')[0];
    if (type === 'cgroup') mounts.push(path);
    if (type === 'cgroup2') unified = path;
  }
  if (mounts.length === 0) return { version: 2 };
  return { version: 1, mounts: mounts.sort(), ...(unified && { hybrid: unified }) };
}

export async function hierarchies(): Promise<Hierarchies> {
  return parseHierarchies(await readFile('/proc/self/mountinfo', 'utf8'));
}

function folders(layout: Hierarchies, name: string): string[] {
  return (layout.version === 2 ? [ROOT] : layout.mounts).map((mount) => join(mount, name));
}

/** Creates the cluster's cgroup in every hierarchy. The kubelet puts all pods below it. */
export async function createCgroups(layout: Hierarchies, name: string): Promise<void> {
  if (layout.version === 2) await enableControllers();
  for (const folder of folders(layout, name)) {
    await mkdir(folder, { recursive: true });
    if (layout.version === 2) continue;
    for (const file of ['cpuset.cpus', 'cpuset.mems']) {
      // A new v1 cpuset is empty, and no process can join an empty cpuset.
      const all = await readFile(join(folder, '..', file), 'utf8').catch(() => undefined);
      if (all !== undefined) await writeFile(join(folder, file), all);
    }
  }
}

/**
 * Multiplies the CPU weight of a cluster's pods. By default, all pods together weigh as much as one thread of the control
 * plane or of a test, which a real cluster runs on other hosts.
 */
export async function weighPods(layout: Hierarchies, name: string, factor: number): Promise<void> {
  if (layout.version === 2) await writeFile(join(ROOT, name, 'cpu.weight'), String(100 * factor));
  else await writeFile(join(ROOT, 'cpu', name, 'cpu.shares'), String(1024 * factor));
}

/** With v2, a child cgroup has only the controllers that its parent enables. */
async function enableControllers(): Promise<void> {
  const readList = async (file: string) => (await readFile(join(ROOT, file), 'utf8')).trim().split(' ');
  const enabled = await readList('cgroup.subtree_control');
  for (const controller of await readList('cgroup.controllers')) {
    if (enabled.includes(controller)) continue;
    // A controller that cannot be enabled may not be needed. The kubelet reports any that it lacks.
    await writeFile(join(ROOT, 'cgroup.subtree_control'), `+${controller}`).catch(() => {});
  }
}

/** Removes the cluster's cgroups, deepest first. The kernel may hold a cgroup for a moment after its last process. */
export async function removeCgroups(layout: Hierarchies, name: string): Promise<void> {
  for (const folder of folders(layout, name)) {
    await poll(() => removeTree(folder), { timeoutMs: 15_000, what: `cgroup ${folder} to become empty` });
  }
}

async function removeTree(folder: string): Promise<boolean> {
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => undefined);
  if (!entries) return true;
  for (const entry of entries) {
    if (entry.isDirectory()) await removeTree(join(folder, entry.name));
  }
  await rmdir(folder);
  return true;
}
