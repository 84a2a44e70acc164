/** Where backups lie: a folder a backup, which holds the archive and, written last, its manifest. */
import { ARCHIVE_FILE } from './archive.ts';
import { CHAIN_FILE } from './chain.ts';
import { AccessDeniedError, BackupError, ignoreDenied } from './failure.ts';
import { MANIFEST_FILE, type Manifest, manifestSchema, newestFirst, type Stored, VERIFIED_FILE } from './manifest.ts';

/** Files by path, with `/`, below the QuorumBackup's own folder. Errors are BackupErrors. */
export interface Destination {
  /** In words, for messages. */
  readonly where: string;
  /** @param file a file of this machine that is sent */
  putFile(path: string, file: string, size: number, sha256: string): Promise<void>;
  putText(path: string, text: string): Promise<void>;
  /** Undefined when there is no such file. */
  getText(path: string): Promise<string | undefined>;
  read(path: string): Promise<AsyncIterable<Uint8Array>>;
  /** Bytes of the file; undefined when there is no such file. */
  size(path: string): Promise<number | undefined>;
  /** Names of the folders. */
  folders(): Promise<string[]>;
  removeFolder(name: string, files: readonly string[]): Promise<void>;
}

/**
 * The archive first and the manifest last: what has no manifest is no backup, and nothing of it stays.
 * @throws BackupError also when there is a backup of this name, which is left as it is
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
    // where this fails, too, the next backup does it
    await remove(destination, name).catch(() => undefined);
    throw error;
  }
}

/** @throws Error when it is not there or is none */
export async function readManifest(destination: Destination, name: string): Promise<Manifest> {
  const text = await destination.getText(`${name}/${MANIFEST_FILE}`);
  if (text === undefined) throw new Error(`${destination.where} contains no backup named ${name}`);
  const parsed = manifestSchema.safeParse(parseJson(text));
  if (!parsed.success) throw new Error(`${MANIFEST_FILE} of backup ${name} is damaged`);
  return parsed.data;
}

/** Complete backups, newest first. Folders without a readable manifest are left out, and left alone. */
export async function list(destination: Destination): Promise<Stored[]> {
  return (await survey(destination)).stored;
}

/** Complete backups, newest first, and names of folders without a manifest. */
export interface Survey {
  readonly stored: Stored[];
  readonly incomplete: string[];
  /** Folders whose manifest cannot be parsed. */
  readonly damaged: string[];
}

/** Folders that are read at once. A bucket without retention grows to thousands. */
const AT_ONCE = 16;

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
  for (let index = 0; index < names.length; index += AT_ONCE)
    stored.push(...(await Promise.all(names.slice(index, index + AT_ONCE).map(read))).flat());
  return { stored: newestFirst(stored, new Date()), incomplete, damaged };
}

/** @param restored its archive passed a restore test */
export function storedOf({ name, time, restoreTest, snapshot, network }: Manifest, restored: boolean): Stored {
  const verified = restored && snapshot?.unopened === undefined;
  return { name, time, restored, verified, restoreTest, snapshot: snapshot?.name, network };
}

/**
 * The destination itself, or, if the credentials may not list it, a view in which only the known backups exist.
 * @returns `denied` when the view is such a substitute
 */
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
 * Names of what failed backups left: folders of this QuorumBackup without a manifest, and archives whose restore test failed or was
 * interrupted. While no backup has passed a restore test, the newest such archive stays.
 * @param backup name of the QuorumBackup, none of whose backups is being written
 */
export function leftovers({ stored, incomplete }: Pick<Survey, 'stored' | 'incomplete'>, backup: string): string[] {
  const ours = incomplete.filter(
    (name) => name.startsWith(`${backup}-`) && /^\d{14}$/.test(name.slice(backup.length + 1)),
  );
  const failed = stored.filter(({ restored, restoreTest }) => restoreTest && !restored).map(({ name }) => name);
  const proved = stored.some(({ restored }) => restored);
  return [...ours, ...(proved ? failed : failed.slice(1))];
}

/** Deletes the `leftovers`. */
export async function removeLeftovers(destination: Destination, backup: string): Promise<void> {
  for (const name of leftovers(await survey(destination), backup)) await remove(destination, name);
}

/** The manifest goes first: a backup that is half deleted is none. */
export function remove(destination: Destination, name: string): Promise<void> {
  return destination.removeFolder(name, [MANIFEST_FILE, VERIFIED_FILE, ARCHIVE_FILE, CHAIN_FILE]);
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
