import { createReadStream, createWriteStream } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { extract, type Pack, pack } from 'tar-stream';

interface ManifestEntry {
  readonly Config: string;
  readonly Layers: readonly string[];
}

/** Docker and podman name layers and configurations by their digest, so equal names have equal content. */
const isNamedByDigest = (name: string): boolean => /[0-9a-f]{64}/.test(name);

async function copyEntries(files: readonly string[], merged: Pack): Promise<void> {
  const manifest: ManifestEntry[] = [];
  const written = new Set<string>();
  for (const [index, file] of files.entries()) {
    // A prefix keeps other files apart. That includes the OCI index, which describes only its own archive.
    const renamed = (name: string): string => (isNamedByDigest(name) ? name : `${index}-${name}`);
    const source = extract();
    createReadStream(file, { highWaterMark: 2 ** 20 })
      .on('error', (error) => source.destroy(error))
      .pipe(source);
    for await (const entry of source) {
      const name = renamed(entry.header.name);
      if (entry.header.name === 'manifest.json') {
        for (const image of (await json(entry)) as ManifestEntry[]) {
          manifest.push({ ...image, Config: renamed(image.Config), Layers: image.Layers.map(renamed) });
        }
      } else if (written.has(name)) entry.resume();
      else {
        written.add(name);
        await pipeline(entry, merged.entry({ ...entry.header, name }));
      }
    }
  }
  merged.entry({ name: 'manifest.json' }, JSON.stringify(manifest));
  merged.finalize();
}

/** Writes one docker-archive with the images of several, and each shared layer once. */
export async function mergeImageArchives(files: readonly string[], target: string): Promise<void> {
  await mkdir(dirname(target), { recursive: true });
  const merged = pack();
  copyEntries(files, merged).catch((error: Error) => merged.destroy(error));
  await pipeline(merged, createWriteStream(target, { highWaterMark: 2 ** 22 }));
}
