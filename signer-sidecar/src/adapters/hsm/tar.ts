import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gunzipSync, gzipSync } from 'node:zlib';
import { readEntries, writeEntries } from '@quorum-operator/common/formats/tar-entries.ts';
import { HsmError } from './errors.ts';

/** A SoftHSM token is a few KiB and a Secret holds 1 MiB; more than this is not a token folder. */
const MAX_UNPACKED = 16 * 1024 * 1024;

export interface ArchiveEntry {
  /** Relative path with `/`. */
  readonly path: string;
  readonly kind: 'file' | 'directory';
  readonly content: Buffer;
}

/** Packs a folder's contents reproducibly: sorted by path, without timestamps or owners. */
export function packDirectory(directory: string): Promise<Buffer> {
  const entries: ArchiveEntry[] = [];
  const walk = (relative: string): void => {
    for (const name of readdirSync(join(directory, relative)).sort()) {
      const path = relative === '' ? name : `${relative}/${name}`;
      if (statSync(join(directory, path)).isDirectory()) {
        entries.push({ path, kind: 'directory', content: Buffer.alloc(0) });
        walk(path);
      } else {
        entries.push({ path, kind: 'file', content: readFileSync(join(directory, path)) });
      }
    }
  };
  walk('');
  return pack(entries);
}

export async function pack(entries: readonly ArchiveEntry[]): Promise<Buffer> {
  const checked = entries.map(({ path, kind, content }) => {
    if (Buffer.byteLength(path) > 100) throw invalid(`${path} is longer than 100 bytes`);
    return { path: checkPath(path), type: kind, size: content.length, body: [content] };
  });
  return gzipSync(await buffer(writeEntries(checked, new Date(0))), { level: 9 });
}

/**
 * Reads a gzipped tar archive. Links, devices, absolute paths and `..` are refused, not skipped.
 * @throws HsmError ARCHIVE_INVALID
 */
export async function unpack(archive: Buffer): Promise<ArchiveEntry[]> {
  let bytes: Buffer;
  try {
    bytes = gunzipSync(archive, { maxOutputLength: MAX_UNPACKED });
  } catch (error) {
    throw invalid(`it is not gzip data of at most ${MAX_UNPACKED} bytes`, error);
  }
  const entries: ArchiveEntry[] = [];
  try {
    for await (const { path, type, body } of readEntries([bytes])) {
      if (type !== 'file' && type !== 'directory') throw invalid(`${path} is neither a file nor a directory (${type})`);
      entries.push({ path: checkPath(path), kind: type, content: await buffer(body as AsyncIterable<Uint8Array>) });
    }
  } catch (error) {
    throw error instanceof HsmError ? error : invalid((error as Error).message, error);
  }
  return entries;
}

/** @throws HsmError ARCHIVE_INVALID */
export async function unpackTo(archive: Buffer, directory: string): Promise<void> {
  for (const entry of await unpack(archive)) {
    const target = join(directory, entry.path);
    if (entry.kind === 'directory') {
      mkdirSync(target, { recursive: true, mode: 0o700 });
    } else {
      mkdirSync(dirname(target), { recursive: true, mode: 0o700 });
      writeFileSync(target, entry.content, { mode: 0o600 });
      chmodSync(target, 0o600);
    }
  }
}

function checkPath(path: string): string {
  const clean = path.replace(/^\.\//, '').replace(/\/$/, '');
  const parts = clean.split('/');
  if (
    clean === '' ||
    clean.startsWith('/') ||
    clean.includes('\\') ||
    parts.some((part) => ['', '.', '..'].includes(part))
  ) {
    throw invalid(`${JSON.stringify(path)} is not a path inside the archive`);
  }
  return clean;
}

function invalid(why: string, cause?: unknown): HsmError {
  return new HsmError('ARCHIVE_INVALID', `The token archive cannot be used: ${why}.`, { cause });
}
