/** Makes PGlite's files survive a power loss. See docs/adr/0025-audit-before-signing.md. */
import { existsSync, fsyncSync } from 'node:fs';
import { mkdir, open, readdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { PGlite, PGliteOptions } from '@electric-sql/pglite';
import { inParallel } from '@quorum-operator/common/base/parallel.ts';

/** Exists from before a new database's first file is written until all of them are on the disk. */
export const CREATING = 'quorum-creating';
const FLUSHES_IN_FLIGHT = 4;

/** The part of Emscripten's NODEFS that Postgres's `fsync` reaches. */
interface NodeFiles {
  stream_ops: { fsync?(stream: { nfd: number }): number };
  /** Converts Node's error to Emscripten's `errno`. */
  tryFSOperation(operation: () => void): void;
}

/**
 * Opens or creates a database in `directory`, and resolves once all of its files are on the disk.
 * @param create starts Postgres on the file system. Its `fdatasync` does nothing, so Postgres must use `fsync`.
 */
export async function openDurably(
  directory: string,
  create: (fs: NonNullable<PGliteOptions['fs']>) => Promise<PGlite>,
): Promise<PGlite> {
  const [marker, version] = [join(directory, CREATING), join(directory, 'PG_VERSION')];
  if (await mkdir(directory, { recursive: true })) await flush(dirname(directory));
  // PGlite takes any folder with PG_VERSION for a whole database. Without that file, it writes all files again.
  if (existsSync(marker)) await rm(version, { force: true });
  if (!existsSync(version)) await writeFile(marker, '').then(() => flush(directory));
  const database = await create(await flushingFiles(directory));
  // PGlite copies a new database's files without Postgres, and an earlier gateway may have flushed none of its own.
  const paths = await pathsIn(directory);
  await inParallel(paths.length, FLUSHES_IN_FLIGHT, (at) => flush(paths[at]!));
  await flush(directory);
  await rm(marker, { force: true });
  await flush(directory);
  return database;
}

async function flushingFiles(directory: string): Promise<NonNullable<PGliteOptions['fs']>> {
  const { NodeFS } = await import('@electric-sql/pglite/nodefs');
  class FlushingFiles extends NodeFS {
    override init(...[database, options]: Parameters<InstanceType<typeof NodeFS>['init']>) {
      const addFsync = (module: unknown): void => {
        const { NODEFS } = module as { NODEFS: NodeFiles };
        NODEFS.stream_ops.fsync = ({ nfd }) => {
          NODEFS.tryFSOperation(() => fsyncSync(nfd));
          return 0;
        };
      };
      return super.init(database, { ...options, preRun: [...(options.preRun ?? []), addFsync] });
    }
  }
  return new FlushingFiles(directory);
}

/** Lists the files and folders below `directory`. A volume's `lost+found` and `.snapshot` are not the database's. */
async function pathsIn(directory: string): Promise<string[]> {
  const paths: string[] = [];
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isFile()) paths.push(path);
    else if (entry.isDirectory() && !/^(lost\+found$|\.)/.test(entry.name)) paths.push(path, ...(await pathsIn(path)));
  }
  return paths;
}

async function flush(path: string): Promise<void> {
  await using file = await open(path);
  await file.sync();
}
