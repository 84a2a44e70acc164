/** Reads a consistent copy of Tessera's embedded database file for a backup. */
import { open, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** Matches H2's file, and that of the Tessera stand-in, which has its own format. */
const FILE = /^tessera\.(mv\.db|standin\.json)$/;
const CHUNK_BYTES = 1024 * 1024;
/** Exceeds the file system's timestamp granularity, so that any later write changes the mtime. */
const QUIET_MS = 100;
/** Maximum wait for a pause in writes. H2 flushes changes twice a second. */
const MAX_WAIT_MS = 10_000;

export interface DatabaseFile {
  readonly name: string;
  readonly size: number;
  /**
   * The file's chunks. A chunk is yielded only if the file is still unmodified, so a complete read equals the state
   * after killing Tessera, from which H2 can start.
   * @throws Error if the file was modified
   */
  readonly pieces: AsyncIterable<Uint8Array>;
}

export async function databaseFileName(directory: string): Promise<string | undefined> {
  return (await readdir(directory)).find((file) => FILE.test(file));
}

/** Returns undefined if there is no database yet. Throws if the file is written continuously. */
export async function databaseFile(directory: string): Promise<DatabaseFile | undefined> {
  const name = await databaseFileName(directory);
  if (name === undefined) return undefined;
  const path = join(directory, name);
  const until = Date.now() + MAX_WAIT_MS;
  let before = await stat(path, { bigint: true });
  while (Date.now() - Number(before.mtimeMs) < QUIET_MS) {
    if (Date.now() > until) throw new Error(`${name} is being modified continuously`);
    await sleep(QUIET_MS / 2);
    before = await stat(path, { bigint: true });
  }
  const size = Number(before.size);
  return { name, size, pieces: pieces(path, before, size) };
}

interface Version {
  readonly ino: bigint;
  readonly size: bigint;
  readonly mtimeNs: bigint;
}

async function* pieces(path: string, before: Version, size: number): AsyncGenerator<Uint8Array> {
  const file = await open(path);
  try {
    for (let at = 0; at < size; at += CHUNK_BYTES) {
      const piece = Buffer.alloc(Math.min(CHUNK_BYTES, size - at));
      const { bytesRead } = await file.read(piece, 0, piece.length, at);
      const now = await stat(path, { bigint: true });
      const same = now.ino === before.ino && now.size === before.size && now.mtimeNs === before.mtimeNs;
      if (!same || bytesRead < piece.length) throw new Error('the database was modified while it was being read');
      yield piece;
    }
  } finally {
    await file.close();
  }
}
