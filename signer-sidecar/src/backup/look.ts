/** A look at what is at a destination, without a key: what a trial has proved is told by the file that it left there. */
import { writeFileSync } from 'node:fs';
import { destinationSchema } from './config.ts';
import { type Destination, list, listable, readManifest } from './destination.ts';
import { newestFirst } from './manifest.ts';
import { openDestination } from './open-destination.ts';

const TERMINATION_LOG = '/dev/termination-log';
/** The last words of a container have 4096 bytes. */
const MAX_DAMAGED = 10;

interface StoredBackup {
  readonly name: string;
  /** RFC 3339. */
  readonly time: string;
  /** All of it was restored in a trial. */
  readonly verified: boolean;
  readonly contents: readonly string[];
}

export interface StoreFindings {
  /** The newest that a trial has restored, or for which none is made; while there is none of these, the newest. */
  readonly newest?: StoredBackup;
  /** Names of newer ones that lack a file, or have one of another size than was written. */
  readonly damaged: readonly string[];
}

/** What a look says when it ends. */
export type LastLook = StoreFindings | { readonly error: string };

/**
 * `backup-look`: looks at the destination in BACKUP_DESTINATION (JSON, as in the configuration of a backup), and ends.
 * @param known BACKUP_KNOWN: names of the backups that the operator knows, separated by spaces
 */
export async function runLook(
  text: string,
  terminationLog = TERMINATION_LOG,
  known = process.env.BACKUP_KNOWN ?? '',
): Promise<void> {
  const say = (words: LastLook) => writeFileSync(terminationLog, JSON.stringify(words));
  try {
    say(await lookAt(openDestination(destinationSchema.parse(JSON.parse(text))), known.split(' ').filter(Boolean)));
  } catch (error) {
    say({ error: (error as Error).message.slice(0, 1000) });
    throw error;
  }
}

/**
 * Reads manifests and sizes, and no archive: that is of any size, and paid for where it goes over a network.
 * @param known names of the backups that the operator knows, the last one first
 */
export async function lookAt(destination: Destination, known: readonly string[] = []): Promise<StoreFindings> {
  const { view, denied } = await listable(destination, known);
  const stored = await list(view);
  // Credentials that may read nothing say nothing about the backups.
  if (denied && stored.length === 0) throw denied;
  // The last backup is the newest even if this pod's clock is behind.
  const last = Date.parse(stored.find(({ name }) => name === known[0])?.time ?? '') || 0;
  const damaged: string[] = [];
  let newest: StoredBackup | undefined;
  for (const { name, time, restored, verified, restoreTest } of newestFirst(
    stored,
    new Date(Math.max(Date.now(), last)),
  )) {
    const { archive, chain, contents } = await readManifest(view, name);
    const sizes = [archive, ...(chain ? [chain] : [])].map(
      async ({ file, size }) => (await view.size(`${name}/${file}`)) === size,
    );
    if ((await Promise.all(sizes)).includes(false)) {
      damaged.push(name);
      continue;
    }
    const found = { name, time, verified, contents };
    // the newest of all may be one whose trial goes on
    if (restored || !restoreTest) return { newest: found, damaged: damaged.slice(0, MAX_DAMAGED) };
    newest ??= found;
  }
  return { ...(newest ? { newest } : {}), damaged: damaged.slice(0, MAX_DAMAGED) };
}
