import { createHash } from 'node:crypto';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';

/** Parent directories are created as needed. */
export type ImageEntry =
  | { path: string; directory: true; mode?: number }
  | { path: string; content: string | Buffer; mode?: number }
  | { path: string; file: string; mode?: number }
  | { path: string; link: string };

export interface ImageArchive {
  /** Image name with tag, e.g. `localhost/coredns:v1.13.1`. */
  name: string;
  entries: ImageEntry[];
  entrypoint?: string[];
  environment?: string[];
  /** OCI architecture. Defaults to the host's. */
  architecture?: string;
}

/**
 * Writes a reproducible single-layer docker-archive (the format of `docker save`, which containerd, podman and kind
 * load). An image of a few files then needs no builder.
 */
export async function writeImageArchive(file: string, image: ImageArchive): Promise<void> {
  const layer = await tar(await readEntries(image.entries));
  const config = JSON.stringify({
    architecture: image.architecture ?? { x64: 'amd64' }[process.arch as string] ?? process.arch,
    os: 'linux',
    config: {
      Entrypoint: image.entrypoint ?? [],
      Env: image.environment ?? ['PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'],
    },
    rootfs: { type: 'layers', diff_ids: [`sha256:${createHash('sha256').update(layer).digest('hex')}`] },
  });
  const manifest = JSON.stringify([{ Config: 'config.json', RepoTags: [image.name], Layers: ['layer.tar'] }]);
  const archive = await tar([
    { path: 'config.json', mode: 0o644, content: Buffer.from(config) },
    { path: 'layer.tar', mode: 0o644, content: layer },
    { path: 'manifest.json', mode: 0o644, content: Buffer.from(manifest) },
  ]);
  await mkdir(dirname(file), { recursive: true });
  await writeFile(`${file}.partial`, archive);
  await rename(`${file}.partial`, file);
}

interface TarEntry {
  path: string;
  mode: number;
  content?: Buffer;
  link?: string;
}

async function readEntries(entries: ImageEntry[]): Promise<TarEntry[]> {
  const read = new Map<string, TarEntry>();
  for (const entry of entries) {
    for (const parent of parents(entry.path)) {
      if (!read.has(parent)) read.set(parent, { path: parent, mode: 0o755 });
    }
    if ('link' in entry) read.set(entry.path, { path: entry.path, mode: 0o777, link: entry.link });
    else if ('directory' in entry) {
      read.set(`${entry.path}/`, { path: `${entry.path}/`, mode: entry.mode ?? 0o755 });
    } else {
      const content = 'file' in entry ? await readFile(entry.file) : Buffer.from(entry.content);
      read.set(entry.path, { path: entry.path, mode: entry.mode ?? 0o644, content });
    }
  }
  return [...read.values()];
}

function parents(path: string): string[] {
  const names = path.split('/').slice(0, -1);
  return names.map((_, index) => `${names.slice(0, index + 1).join('/')}/`);
}

/** Packs entries with owner root and time 0. */
function tar(entries: TarEntry[]): Promise<Buffer> {
  const archive = pack();
  for (const { path, mode, content, link } of entries) {
    const type = link ? 'symlink' : content ? 'file' : 'directory';
    archive.entry({ name: path, mode, type, linkname: link ?? '', mtime: new Date(0) }, content ?? '');
  }
  archive.finalize();
  return buffer(archive as AsyncIterable<Uint8Array>);
}
