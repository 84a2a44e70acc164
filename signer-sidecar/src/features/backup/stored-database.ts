/** Finds one database in the backups at a destination. */
import { PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type { LoadConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import { type Destination, list, listable, readManifest } from '@quorum-operator/common/formats/backup/destination.ts';
import { BackupError } from '@quorum-operator/common/formats/backup/failure.ts';
import type { Manifest } from '@quorum-operator/common/formats/backup/manifest.ts';
import { readBackup, readIdentities } from '@quorum-operator/common/formats/backup/read.ts';

export const NAME_A_BACKUP = 'name a backup in spec.database.restore.backup';
export const OLDER_BACKUP = `To use an older backup, which loses everything recorded after it, ${NAME_A_BACKUP}`;
const SAME_DESTINATION = `Give the QuorumBackup the name and destination that it had when it took the backups, or ${NAME_A_BACKUP}`;

interface Search {
  /** For messages, such as "the database of HsmSigner alpha". */
  readonly description: string;
  readonly content: 'SignerDatabase' | 'TesseraDatabase';
  readonly matches: (path: string) => boolean;
  /** Also accepts a backup that was taken with `restoreTest: false`. */
  readonly untested?: boolean;
  /** The remedy if no backup has the database. */
  readonly advice?: string;
}

export interface StoredDatabase {
  readonly backup: Pick<Manifest, 'name' | 'time'>;
  /** Path in the archive of the database, or of its first piece. */
  readonly path: string;
  /**
   * Streams the database to `consume`. The stream ends only after the whole archive was verified, so that a damaged
   * database is never committed.
   */
  read<T>(consume: (body: PassThrough) => Promise<T>): Promise<T>;
}

/** Never skips a backup that cannot be read, because an older one would lose data without the user's consent. */
export async function findDatabase(
  config: LoadConfig,
  destination: Destination,
  search: Search,
): Promise<StoredDatabase> {
  const { backup } = config;
  const open = databaseOpener(config, destination, search);
  if (backup !== undefined) {
    const advice = 'Correct spec.database.restore.backup; kubectl quorum restore --list prints the names';
    const manifest = await readManifest(destination, backup).catch((cause: unknown) => {
      throw cause instanceof BackupError ? cause : new Error(`${messageOf(cause)}. ${advice}`, { cause });
    });
    const found = await open(manifest);
    if (found) return found;
    throw new Error(`backup ${backup} does not contain ${search.description}. ${advice}`);
  }
  const { view, denied } = await listable(destination, config.known);
  for (const { name, restored, restoreTest } of await list(view)) {
    if (!restored && (restoreTest !== false || !search.untested)) continue;
    const manifest = await readManifest(destination, name);
    const found = manifest.contents.includes(search.content) && (await open(manifest));
    if (found) return found;
  }
  if (denied) throw new Error(`${denied.message}. Allow the credentials to list the bucket, or ${NAME_A_BACKUP}`);
  throw new Error(
    `${destination.where} has no backup that contains ${search.description} and passed a restore test. ${search.advice ?? SAME_DESTINATION}`,
  );
}

/** The returned function verifies a whole backup, and returns undefined if it lacks the database. */
function databaseOpener(
  { identity }: LoadConfig,
  destination: Destination,
  { matches }: Search,
): (manifest: Manifest) => Promise<StoredDatabase | undefined> {
  const identities = readIdentities(identity.file, `Secret ${identity.secret}`);
  const advice = { identity: `Recreate Secret ${identity.secret} with`, damaged: OLDER_BACKUP };
  return async ({ name, time }) => {
    const scan = async (output?: PassThrough): Promise<string | undefined> => {
      let first: string | undefined;
      await readBackup(destination, name, identities, advice, async ({ path, body }) => {
        if (!matches(path)) return;
        first ??= path;
        if (output) await pipeline(body, output, { end: false });
      });
      return first;
    };
    const path = await scan();
    return path === undefined ? undefined : { backup: { name, time }, path, read: (consume) => stream(scan, consume) };
  };
}

async function stream<T>(
  produce: (body: PassThrough) => Promise<unknown>,
  consume: (body: PassThrough) => Promise<T>,
): Promise<T> {
  // Each piece of a dump adds listeners.
  const body = new PassThrough().setMaxListeners(0);
  const consumed = consume(body);
  // A consumer that has ended destroys the body, which is not a fault of the archive.
  const produced = produce(body).then(
    () => void body.end(),
    (error: unknown) => {
      if (!body.destroyed) throw error;
    },
  );
  try {
    return await Promise.race([consumed, produced.then(() => consumed)]);
  } finally {
    body.destroy();
  }
}
