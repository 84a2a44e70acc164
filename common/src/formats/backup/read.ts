/** Reads a stored backup with a user's identity file. */
import { readFileSync } from 'node:fs';
import { messageOf } from '../../base/error-message.ts';
import { decodeSecret } from '../secret-file.ts';
import { ARCHIVE_FILE, type IndexEntry, readArchive } from './archive.ts';
import { DamagedArchiveError, IdentityError } from './decrypt.ts';
import { type Destination, readManifest } from './destination.ts';
import { BackupError } from './failure.ts';
import type { Manifest } from './manifest.ts';
import type { TarFile } from './tar.ts';

/** Ignores lines that are not age identities. Errors do not reveal the file's content. */
export function readIdentities(file: string, description = file): string[] {
  const lines = decodeSecret(readFileSync(file))
    .split('\n')
    .map((line) => line.trim());
  const found = lines.filter((line) => /^AGE-SECRET-KEY-/.test(line));
  if (found.length === 0)
    throw new Error(`${description} contains no age identity. Expected a line that begins with AGE-SECRET-KEY-`);
  return found;
}

/** The remedies in a reader's error messages. */
export interface Advice {
  /** Followed by "the private key of one of these recipients". */
  readonly identity: string;
  readonly damaged: string;
}

/**
 * Reads a whole backup and verifies it against the manifest and the index.
 * @param visit receives each file and may leave its body unread; the content is verified only when this function
 * returns
 * @throws Error with the cause and a remedy
 */
export async function readBackup(
  source: Destination,
  name: string,
  identities: readonly string[],
  advice: Advice,
  visit: (file: TarFile) => Promise<void>,
): Promise<{ manifest: Manifest; index: IndexEntry[] }> {
  const manifest = await readManifest(source, name);
  try {
    const index = await readArchive(await openArchive(source, name, ARCHIVE_FILE), identities, visit, manifest.archive);
    return { manifest, index };
  } catch (error) {
    // Connection and local file system errors do not mean that the backup is damaged.
    if (error instanceof BackupError || (error as NodeJS.ErrnoException).syscall !== undefined) throw error;
    const remedy =
      error instanceof IdentityError
        ? `${advice.identity} the private key of one of these recipients: ${manifest.recipients.join(', ')}`
        : advice.damaged;
    throw new Error(`backup ${name} cannot be used: ${messageOf(error)}. ${remedy}`, { cause: error });
  }
}

/** @throws DamagedArchiveError when the manifest names a file that does not exist */
export async function openArchive(source: Destination, name: string, file: string): Promise<AsyncIterable<Uint8Array>> {
  try {
    return await source.read(`${name}/${file}`);
  } catch (cause) {
    const isMissing = await source.size(`${name}/${file}`).then(
      (size) => size === undefined,
      () => false,
    );
    throw isMissing ? new DamagedArchiveError(`${file} is missing`, { cause }) : cause;
  }
}
