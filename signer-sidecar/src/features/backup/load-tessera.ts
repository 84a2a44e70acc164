/** Loads a Tessera's database from a stored backup, before that Tessera first starts. */
import { chmod, link, open, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { TesseraLoadConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import { TESSERA_DUMP, TESSERA_FILE } from '@quorum-operator/common/formats/backup/archive.ts';
import type { Destination } from '@quorum-operator/common/formats/backup/destination.ts';
import { linesOf } from './lines.ts';
import { loadPostgres } from './postgres.ts';
import { findDatabase, type StoredDatabase } from './stored-database.ts';

/** The codes for an existing file, and for Postgres's duplicate_table. */
const NOT_EMPTY = ['EEXIST', '42P07'];

/**
 * @returns the backup that was loaded
 * @throws Error with the cause and a remedy; the database is then unchanged
 */
export async function loadTessera(
  config: TesseraLoadConfig,
  destination: Destination,
): Promise<StoredDatabase['backup']> {
  const { tessera } = config;
  const isEmbedded = 'directory' in tessera;
  const stored = await findDatabase(config, destination, {
    description: `the ${isEmbedded ? 'embedded' : 'Postgres'} database of TesseraNode ${tessera.name}`,
    content: 'TesseraDatabase',
    matches: (path) => (isEmbedded ? TESSERA_FILE : TESSERA_DUMP).exec(path)?.[1] === tessera.name,
  });
  try {
    if (isEmbedded) await copyInto(tessera.directory, stored);
    else await stored.read((body) => loadPostgres(tessera, linesOf(body)));
  } catch (cause) {
    if (!NOT_EMPTY.includes((cause as { code: string }).code)) throw cause;
    throw new Error(
      'the database is not empty. If it has the payloads, remove spec.database.restore. Otherwise, see docs/runbooks/BackupLoadFailed.md',
      { cause },
    );
  }
  return stored.backup;
}

async function copyInto(directory: string, stored: StoredDatabase): Promise<void> {
  const partial = join(directory, '.restoring');
  // After a crash, this can be a second link to the database.
  await rm(partial, { force: true });
  try {
    await stored.read((body) => writeFile(partial, body, { flush: true }));
    // Tessera runs as another user, and not every volume type applies fsGroup.
    await chmod(partial, 0o666);
    // Unlike a rename, a link never replaces a file.
    await link(partial, join(directory, basename(stored.path)));
  } finally {
    await rm(partial, { force: true });
  }
  const folder = await open(directory);
  await folder.sync().finally(() => folder.close());
}
