import { setFlagsFromString } from 'node:v8';
import type { PGlite } from '@electric-sql/pglite';
import { openDurably } from './durable-directory.ts';
import { writerName } from './fence.ts';
import { NEWEST_MIGRATION } from './migrate.ts';

/** Only V8's baseline compiler. The optimizing compiler takes 500 MiB for Postgres, whenever its code becomes hot. */
const WASM_FLAGS = ['--liftoff-only', '--no-wasm-tier-up', '--no-wasm-dynamic-tiering'];

/** PGlite allocates all buffers at once, 128 MB by default. The kernel caches the same files, in memory that it can reclaim. */
const BUFFERS = 'shared_buffers=16MB';

/** PGlite turns `fsync` off by default. */
const FLUSHING = ['fsync=on', 'wal_sync_method=fsync'];
const MEMORY = 'memory://';

/**
 * Opens or creates an in-process Postgres that fits into a container's memory (docs/sizing.md). A commit is on the disk when it returns.
 * @param directory folder of the files, or `memory://`
 * @param settings further Postgres settings, as `name=value`
 */
export async function openPglite(directory: string, settings: readonly string[] = []): Promise<PGlite> {
  for (const flag of WASM_FLAGS) setFlagsFromString(flag);
  const { PGlite } = await import('@electric-sql/pglite');
  const name = `application_name=${writerName(NEWEST_MIGRATION)}`;
  const all = [BUFFERS, name, ...(directory === MEMORY ? [] : FLUSHING), ...settings];
  const options = {
    initDbStartParams: ['-c', BUFFERS],
    startParams: [...PGlite.defaultStartParams, ...all.flatMap((setting) => ['-c', setting])],
  };
  if (directory === MEMORY) return PGlite.create(directory, options);
  return openDurably(directory, (fs) => PGlite.create(directory, { ...options, fs }));
}
