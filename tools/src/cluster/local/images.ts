import { createHash, randomUUID } from 'node:crypto';
import { access, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import type { ImageFile } from '@quorum-operator/common/test/programs/cluster.ts';
import { type ProcessIdentity, run } from '@quorum-operator/common/test/programs/process.ts';
import { writeImageArchive } from '../image-archive.ts';
import { mergeImageArchives } from '../merge-archives.ts';
import { CONTAINERD_SOCKET, type NodeLayout, PAUSE_IMAGE } from './layout.ts';
import { ENVIRONMENT, inside } from './namespaces.ts';

/** Builds the pause image from the host's catatonit, which also reaps orphans in a shared process namespace. */
export async function pauseImage(catatonit: string): Promise<string> {
  const hash = createHash('sha256')
    .update(await readFile(catatonit))
    .digest('hex');
  const file = join(cacheDirectory(), 'images', `pause-${hash.slice(0, 12)}.tar`);
  const isCached = await access(file).then(
    () => true,
    () => false,
  );
  if (!isCached) {
    await writeImageArchive(file, {
      name: PAUSE_IMAGE,
      entries: [{ path: 'pause', file: catatonit, mode: 0o755 }],
      entrypoint: ['/pause', '-P'],
    });
  }
  return file;
}

/** Runs `ctr images` against one node's containerd and returns its output. */
export type Images = (...args: string[]) => Promise<string>;

/** Addresses the first node, or the additional node whose init process has the given pid. */
export function imagesOf(anchor: ProcessIdentity, initPid?: number): Images {
  return async (...args) => {
    const ctr = ['ctr', '--address', CONTAINERD_SOCKET, '--namespace', 'k8s.io', 'images', ...args];
    const [command, ...rest] = [...inside(anchor, initPid), ...ctr];
    return (await run(command!, rest, { env: ENVIRONMENT, timeoutMs: 300_000 })).stdout;
  };
}

/** Imports docker-archive tarballs, skipping image names that are already present. */
export async function loadImages(images: Images, archives: readonly ImageFile[]): Promise<void> {
  const present = new Set((await images('list', '--quiet')).split('\n'));
  const missing = archives.filter(({ name }) => !present.has(name)).map(({ file }) => file);
  if (missing.length === 0) return;
  // Merge first: containerd reads every layer of an archive even if it has it, and most layers here are shared.
  const merged = join(cacheDirectory(), 'images', `merged-${randomUUID()}.tar`);
  try {
    await mergeImageArchives(missing, merged);
    await images('import', merged);
  } finally {
    await rm(merged, { force: true });
  }
}

/** The only files that containerd modifies in place. It just creates and deletes all others. */
export const DATABASES = [
  'io.containerd.metadata.v1.bolt/meta.db',
  'io.containerd.snapshotter.v1.overlayfs/metadata.db',
];

/**
 * Shares one node's images with another through hard links, which is safe because layers and content are immutable.
 * Neither node's containerd nor its containers may be running.
 */
export async function shareImages(from: NodeLayout, to: NodeLayout): Promise<void> {
  await run('cp', ['--archive', '--link', `${from.containerd}/.`, to.containerd]);
  for (const file of DATABASES) {
    await run('cp', ['--remove-destination', join(from.containerd, file), join(to.containerd, file)]);
  }
}
