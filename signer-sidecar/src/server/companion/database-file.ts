/** The embedded database for a backup: its file, as it was at one moment. */
import { open, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** H2's file, and that of the stand-in for Tessera, which has a format of its own. */
const FILE = /^tessera\.(mv\.db|standin\.json)$/;
const CHUNK_BYTES = 1024 * 1024;
/** Longer than the clock of a file system takes from one time to the next: so a later write is seen by the file's time. */
const QUIET_MS = 100;
/** H2 writes what is new twice a second. */
const PATIENCE_MS = 10_000;

export interface DatabaseFile {
  readonly name: string;
  readonly size: number;
  /**
   * The last piece comes only when nothing was written since before the first: what is read in full is what a kill of Tessera would leave, and from that H2 starts.
   * @throws Error when something was written
   */
  readonly pieces: AsyncIterable<Uint8Array>;
}

/** @returns undefined while there is no database. @throws Error while it is written to without a break */
export async function databaseFile(directory: string): Promise<DatabaseFile | undefined> {
  const name = (await readdir(directory)).find((file) => FILE.test(file));
  if (name === undefined) return undefined;
  const path = join(directory, name);
  const until = Date.now() + PATIENCE_MS;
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
