/** Inspects a backup destination without a decryption key. Restore test results come from the marker files there. */
import { writeFileSync } from 'node:fs';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { destinationSchema } from '@quorum-operator/common/contracts/backup-config.ts';
import type {
  StoreCheckResult,
  StoredBackup,
  StoreFindings,
} from '@quorum-operator/common/contracts/backup-store-check.ts';
import { type Destination, list, listable, readManifest } from '@quorum-operator/common/formats/backup/destination.ts';
import { newestFirst } from '@quorum-operator/common/formats/backup/manifest.ts';
import { openDestination } from '@quorum-operator/common/formats/backup/open-destination.ts';

const TERMINATION_LOG = '/dev/termination-log';
/** Keeps the termination message within its limit of 4096 bytes. */
const MAX_DAMAGED = 10;

/**
 * `backup-look`: inspects the destination in BACKUP_DESTINATION (JSON, as in a backup's configuration) and exits.
 * @param known BACKUP_KNOWN: space-separated names of the backups that the operator has recorded
 */
export async function runDestinationCheck(
  text: string,
  terminationLog = TERMINATION_LOG,
  known = process.env.BACKUP_KNOWN ?? '',
): Promise<void> {
  const report = (message: StoreCheckResult) => writeFileSync(terminationLog, JSON.stringify(message));
  try {
    report(
      await inspectDestination(
        openDestination(destinationSchema.parse(JSON.parse(text))),
        known.split(' ').filter(Boolean),
      ),
    );
  } catch (error) {
    report({ error: messageOf(error).slice(0, 1000) });
    throw error;
  }
}

/**
 * Reads only manifests and file sizes, because archives can be large and network transfer costs money.
 * @param known names of the backups that the operator has recorded, newest first
 */
export async function inspectDestination(
  destination: Destination,
  known: readonly string[] = [],
): Promise<StoreFindings> {
  const { view, denied } = await listable(destination, known);
  const stored = await list(view);
  // Credentials that cannot read anything do not prove that there are no backups.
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
    // The newest backup's restore test may still be running, so prefer an older, tested one.
    if (restored || !restoreTest) return { newest: found, damaged: damaged.slice(0, MAX_DAMAGED) };
    newest ??= found;
  }
  return { ...(newest ? { newest } : {}), damaged: damaged.slice(0, MAX_DAMAGED) };
}
