/** A look at what is at a destination, without a key: what a trial has proved is told by the file that it left there. */
import { writeFileSync } from 'node:fs';
import { destinationSchema } from '@quorum-operator/common/contracts/backup-config.ts';
import type { LastLook, StoredBackup, StoreFindings } from '@quorum-operator/common/contracts/backup-look.ts';
import { type Destination, list, listable, readManifest } from '@quorum-operator/common/formats/backup/destination.ts';
import { newestFirst } from '@quorum-operator/common/formats/backup/manifest.ts';
import { openDestination } from '@quorum-operator/common/formats/backup/open-destination.ts';

const TERMINATION_LOG = '/dev/termination-log';
/** The last words of a container have 4096 bytes. */
const MAX_DAMAGED = 10;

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
