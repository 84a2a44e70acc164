import { readEntries, type TarEntry, writeEntries } from '../tar-entries.ts';

/** Largest size that a ustar header holds. */
const MAX_SIZE = 8 * 1024 ** 3 - 1;

export type TarFile = Omit<TarEntry, 'type'>;

/** @throws Error for a file that is too large, or a body whose length differs from its `size` */
export function writeTar(files: AsyncIterable<TarFile>, now: Date): AsyncGenerator<Uint8Array> {
  return writeEntries(limited(files), now);
}

async function* limited(files: AsyncIterable<TarFile>): AsyncGenerator<TarFile> {
  for await (const { path, size, body } of files) {
    if (size > MAX_SIZE) throw new Error(`${path} has ${size} bytes; the limit for a file in an archive is 8 GiB`);
    yield { path, size, body };
  }
}

/** @throws Error when the archive is damaged or truncated, or contains anything but regular files below its root */
export async function* readTar(source: AsyncIterable<Uint8Array>): AsyncGenerator<TarFile> {
  for await (const { path, type, size, body } of readEntries(source)) {
    if (type !== 'file') throw new Error(`the archive contains ${path}, which is not a regular file`);
    if (path.startsWith('/') || path.split('/').includes('..'))
      throw new Error(`the archive contains the unsafe path ${path}`);
    yield { path, size, body };
  }
}
