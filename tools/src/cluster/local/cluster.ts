import { rm } from 'node:fs/promises';
import type { ClusterDns, ImageFile, PreloadedImages } from '@quorum-operator/common/test/programs/cluster.ts';
import { withLock } from '@quorum-operator/common/test/programs/lock.ts';
import { isAlive, killProcess } from '@quorum-operator/common/test/programs/process.ts';
import type { Log } from '@quorum-operator/common/test/programs/tools.ts';
import { hierarchies, removeCgroups } from './cgroups.ts';
import { COMPONENTS, NODE_COMPONENTS } from './components.ts';
import { type Images, imagesOf, loadImages } from './images.ts';
import { additionalNodes, KUBE_DNS, type Layout, layout } from './layout.ts';
import { nodeInitPid } from './namespaces.ts';
import { componentAlive } from './runner.ts';
import { type ClusterState, readState, unregister } from './state.ts';
import { start } from './up.ts';

export type LocalStatus =
  | { kind: 'absent' }
  | { kind: 'running'; state: ClusterState; paths: Layout; dead: string[] }
  /** Leftovers of an interrupted start or a host reboot. */
  | { kind: 'broken'; paths: Layout };

/** Returns the reason why a local cluster cannot run on this host, or undefined. */
export function localObstacle(): string | undefined {
  if (process.platform !== 'linux') return 'a local cluster needs Linux';
  if (process.getuid?.() !== 0) return 'a local cluster needs root';
  return undefined;
}

export async function localStatus(name: string): Promise<LocalStatus> {
  const paths = layout(name);
  const state = await readState(paths.state);
  if (!state) return { kind: 'absent' };
  if (!state.ready || !isAlive(state.anchor)) return { kind: 'broken', paths };
  const dead: string[] = [];
  for (const component of COMPONENTS) {
    if (!(await componentAlive(paths, state.anchor, component))) dead.push(component);
  }
  for (const node of additionalNodes(paths, state.nodes - 1)) {
    for (const component of NODE_COMPONENTS) {
      if (!(await componentAlive(node, state.anchor, component))) dead.push(`${component} of ${node.node}`);
    }
  }
  return { kind: 'running', state, paths, dead };
}

/** Options that apply when the cluster is created. */
export interface LocalOptions {
  /** Default 1. */
  readonly nodes?: number | undefined;
  /** Images to preload. They are loaded once and shared by all nodes. */
  readonly images?: PreloadedImages | undefined;
  readonly dns?: ClusterDns | undefined;
}

/**
 * Starts the cluster unless it is running, removing a broken one first. Throws if it is running with a different number
 * of nodes, because it may be in use.
 */
export async function localUp(name: string, log: Log, options: LocalOptions = {}): Promise<Layout> {
  const { nodes, images = [], dns = KUBE_DNS } = options;
  const paths = layout(name);
  const waiting = (pid: number) => log(`waiting for process ${pid}, which has locked cluster ${name}`);
  return withLock(`${paths.directory}.lock`, waiting, async () => {
    const status = await localStatus(name);
    if (status.kind === 'running' && status.dead.length === 0) {
      const has = status.state.nodes;
      if (nodes !== undefined && nodes !== has) {
        throw new Error(
          `cluster ${name} is running with ${has} node(s), not ${nodes}. Delete it with down first, or choose another name`,
        );
      }
      log(`${name}: already up`);
      return paths;
    }
    if (status.kind !== 'absent') {
      const why = status.kind === 'running' ? `${status.dead.join(', ')} exited` : 'the previous start did not finish';
      log(`${name}: ${why}. Recreating the cluster`);
      await remove(paths);
    }
    try {
      await start(name, { nodes: nodes ?? 1, images, dns }, log);
    } catch (error) {
      // Keep the logs for debugging. The next up or down removes them.
      await stop(paths);
      throw error;
    }
    return paths;
  });
}

/** Does nothing if the cluster does not exist. */
export async function localDown(name: string, log: Log): Promise<void> {
  const paths = layout(name);
  await withLock(
    `${paths.directory}.lock`,
    () => {},
    async () => {
      if ((await localStatus(name)).kind === 'absent') return;
      await remove(paths);
      log(`${name}: removed`);
    },
  );
}

async function imagesOfNodes(state: ClusterState): Promise<Images[]> {
  const additional = additionalNodes(layout(state.name), state.nodes - 1);
  return [undefined, ...(await Promise.all(additional.map(nodeInitPid)))].map((first) => imagesOf(state.anchor, first));
}

export async function localLoadImages(state: ClusterState, archives: readonly ImageFile[]): Promise<void> {
  for (const images of await imagesOfNodes(state)) await loadImages(images, archives);
}

/**
 * Makes loaded images addressable by digest, like images from a registry. Returns `<name>:<tag>@<digest>` for each
 * name.
 * @throws Error if an image is missing or differs between nodes
 */
export async function localPinImages(state: ClusterState, names: readonly string[]): Promise<Map<string, string>> {
  const pinned = new Map<string, string>();
  for (const images of await imagesOfNodes(state)) {
    const digests = new Map(
      (await images('list')).split('\n').map((line) => {
        const [name = '', , digest = ''] = line.split(/\s+/);
        return [name, digest] as const;
      }),
    );
    for (const name of names) {
      const digest = digests.get(name);
      const full = `${name}@${digest}`;
      if (digest === undefined || (pinned.get(name) ?? full) !== full) {
        throw new Error(`image ${name} is missing on a node or differs between nodes: ${digest}, ${pinned.get(name)}`);
      }
      pinned.set(name, full);
      await images('tag', '--force', name, `${name.replace(/:[^:/]*$/, '')}@${digest}`);
    }
  }
  return pinned;
}

async function remove(paths: Layout): Promise<void> {
  await stop(paths);
  await rm(paths.directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
}

/** Kills the pid namespace's init. The kernel then kills the other processes, and removes mounts and networks. */
async function stop(paths: Layout): Promise<void> {
  const state = await readState(paths.state);
  if (state) {
    await killProcess(state.anchor);
    await killProcess(state.maker);
  }
  for (const { cgroup } of [paths, ...additionalNodes(paths, (state?.nodes ?? 1) - 1)]) {
    await removeCgroups(await hierarchies(), cgroup);
  }
  await unregister(paths.name);
}
