/** Backup storage. Each backup is a folder with its archive and a manifest, which is written last. */

import { parseJson } from '../../base/json.ts';
import { ARCHIVE_FILE } from './archive.ts';
import { CHAIN_FILE } from './chain.ts';
import { AccessDeniedError, BackupError, ignoreDenied } from './failure.ts';
import { MANIFEST_FILE, type Manifest, manifestSchema, newestFirst, type Stored, VERIFIED_FILE } from './manifest.ts';

/** File storage below one QuorumBackup's folder. Paths use `/`. Methods throw BackupError. */
export interface Destination {
  readonly where: string;
  /** `file` is a local path. */
  putFile(path: string, file: string, size: number, sha256: string): Promise<void>;
  putText(path: string, text: string): Promise<void>;
  /** Returns undefined if the file does not exist. */
  getText(path: string): Promise<string | undefined>;
  read(path: string): Promise<AsyncIterable<Uint8Array>>;
  /** Returns the size in bytes, or undefined if the file does not exist. */
  size(path: string): Promise<number | undefined>;
  folders(): Promise<string[]>;
  removeFolder(name: string, files: readonly string[]): Promise<void>;
}

/**
 * Uploads a backup. The manifest goes last, because a folder without one does not count as a backup. A failed upload is
 * removed.
 * @throws BackupError, also if a backup with this name exists; that backup is not modified
 */
export async function store(
  destination: Destination,
  manifest: Manifest,
  archive: string,
  chain?: string,
): Promise<void> {
  const { name } = manifest;
  if ((await destination.getText(`${name}/${MANIFEST_FILE}`).catch(ignoreDenied)) !== undefined)
    throw new BackupError(
      'BackupFailed',
      `${destination.where} already contains a backup named ${name}; it was not overwritten`,
    );
  try {
    if (manifest.chain && chain !== undefined) {
      const { file, size, sha256 } = manifest.chain;
      await destination.putFile(`${name}/${file}`, chain, size, sha256);
    }
    const { file, size, sha256 } = manifest.archive;
    await destination.putFile(`${name}/${file}`, archive, size, sha256);
    await destination.putText(`${name}/${MANIFEST_FILE}`, `${JSON.stringify(manifest, null, 2)}\n`);
  } catch (error) {
    // If the cleanup fails too, the next backup removes the leftovers.
    await remove(destination, name).catch(() => undefined);
    throw error;
  }
}

/** @throws Error when the manifest is missing or damaged */
export async function readManifest(destination: Destination, name: string): Promise<Manifest> {
  const text = await destination.getText(`${name}/${MANIFEST_FILE}`);
  if (text === undefined) throw new Error(`${destination.where} contains no backup named ${name}`);
  const parsed = manifestSchema.safeParse(parseJson(text));
  if (!parsed.success) throw new Error(`${MANIFEST_FILE} of backup ${name} is damaged`);
  return parsed.data;
}

/** Lists complete backups, newest first. Folders without a readable manifest are skipped. */
export async function list(destination: Destination): Promise<Stored[]> {
  return (await survey(destination)).stored;
}

/** Contents of a destination: complete backups, newest first, and the names of folders without a manifest. */
export interface Survey {
  readonly stored: Stored[];
  readonly incomplete: string[];
  /** Folders whose manifest cannot be parsed. */
  readonly damaged: string[];
}

/** Folders read concurrently. A bucket without retention can grow to thousands. */
const READ_CONCURRENCY = 16;

export async function survey(destination: Destination): Promise<Survey> {
  const stored: Stored[] = [];
  const incomplete: string[] = [];
  const damaged: string[] = [];
  const read = async (name: string): Promise<Stored[]> => {
    const text = await destination.getText(`${name}/${MANIFEST_FILE}`);
    if (text === undefined) incomplete.push(name);
    const parsed = text === undefined ? undefined : manifestSchema.safeParse(parseJson(text));
    if (parsed?.success === false) damaged.push(name);
    if (!parsed?.success || parsed.data.name !== name) return [];
    return [storedOf(parsed.data, (await destination.getText(`${name}/${VERIFIED_FILE}`)) !== undefined)];
  };
  const names = await destination.folders();
  for (let index = 0; index < names.length; index += READ_CONCURRENCY)
    stored.push(...(await Promise.all(names.slice(index, index + READ_CONCURRENCY).map(read))).flat());
  return { stored: newestFirst(stored, new Date()), incomplete, damaged };
}

/** `restored`: whether the backup's archive passed a restore test. */
export function storedOf({ name, time, restoreTest, snapshot, network }: Manifest, restored: boolean): Stored {
  const verified = restored && snapshot?.unopened === undefined;
  return { name, time, restored, verified, restoreTest, snapshot: snapshot?.name, network };
}

/** If the credentials may not list the destination, returns `denied` and a view of the known backups. */
export async function listable(
  destination: Destination,
  known: readonly string[],
): Promise<{ view: Destination; denied?: AccessDeniedError }> {
  try {
    await destination.folders();
    return { view: destination };
  } catch (error) {
    if (!(error instanceof AccessDeniedError)) throw error;
    const view: Destination = {
      where: destination.where,
      putFile: destination.putFile.bind(destination),
      putText: destination.putText.bind(destination),
      read: destination.read.bind(destination),
      removeFolder: destination.removeFolder.bind(destination),
      folders: async () => [...new Set(known)],
      getText: (path) => destination.getText(path).catch(ignoreDenied),
      size: (path) => destination.size(path).catch(ignoreDenied),
    };
    return { view, denied: error };
  }
}

/**
 * Lists the leftovers of failed backups: this QuorumBackup's folders without a manifest, and archives whose restore
 * test failed or was interrupted. The newest such archive is kept until some backup has passed a restore test.
 * @param backup name of the QuorumBackup, which must have no backup in progress
 */
export function leftovers({ stored, incomplete }: Pick<Survey, 'stored' | 'incomplete'>, backup: string): string[] {
  const owned = incomplete.filter(
    (name) => name.startsWith(`${backup}-`) && /^\d{14}$/.test(name.slice(backup.length + 1)),
  );
  const failed = stored.filter(({ restored, restoreTest }) => restoreTest && !restored).map(({ name }) => name);
  const anyRestored = stored.some(({ restored }) => restored);
  return [...owned, ...(anyRestored ? failed : failed.slice(1))];
}

export async function removeLeftovers(destination: Destination, backup: string): Promise<void> {
  for (const name of leftovers(await survey(destination), backup)) await remove(destination, name);
}

/** Deletes a backup. The manifest goes first, so that a half-deleted backup is not listed. */
export function remove(destination: Destination, name: string): Promise<void> {
  return destination.removeFolder(name, [MANIFEST_FILE, VERIFIED_FILE, ARCHIVE_FILE, CHAIN_FILE]);
}
