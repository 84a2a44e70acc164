/**
 * Applies retention after a successful backup. A failed deletion is reported and retried next time, and does not fail
 * the backup.
 */

import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type { BackupConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import {
  type Destination,
  leftovers,
  listable,
  remove,
  survey,
} from '@quorum-operator/common/formats/backup/destination.ts';
import { BackupError } from '@quorum-operator/common/formats/backup/failure.ts';
import { MANIFEST_FILE, newestFirst, type Stored } from '@quorum-operator/common/formats/backup/manifest.ts';
import { expired } from './retention.ts';

/** Deleted VolumeSnapshots per run. Limited because the termination message must name each one. */
const MAX_SNAPSHOTS = 10;
const MAX_FAILURE_LENGTH = 400;

export interface Pruned {
  /** The backups found at the destination afterwards, newest first. */
  readonly kept: readonly Stored[];
  /** VolumeSnapshots of the deleted backups. */
  readonly snapshots: readonly string[];
  readonly failure?: string | undefined;
}

type Rules = Pick<BackupConfig, 'backup' | 'retention' | 'restoreTest' | 'known'>;

/** Never rejects. `current` is the backup that was just stored. */
export async function prune(destination: Destination, rules: Rules, current: Stored): Promise<Pruned> {
  const unlisted = (error: unknown) => failureOf('the backups could not be listed', error);
  try {
    const { view, denied } = await listable(destination, [current.name, ...(rules.known ?? [])]);
    const found = await survey(view);
    const others = found.stored.filter(({ name }) => name !== current.name);
    // The operator's time, which dates all backups; this pod's clock may differ.
    const now = new Date(current.time);
    const stored = [current, ...newestFirst(others, now)];
    if (denied) return { kept: stored, snapshots: [], failure: unlisted(denied) };
    const failed = leftovers(found, rules.backup.name);
    // The keys of a lost network must not expire in favour of a new network with the same name.
    const sameNetwork = stored.filter(
      ({ name, network }) => !failed.includes(name) && (!current.network || !network || network === current.network),
    );
    const old = expired(sameNetwork, rules.retention, now, rules.restoreTest).filter((each) => each !== current);
    const due = [...failed.map((name) => ({ name })), ...old.toReversed()];
    const { gone, ...rest } = await removeEach(destination, due);
    return { kept: stored.filter(({ name }) => !gone.has(name)), ...rest };
  } catch (error) {
    return { kept: [current], snapshots: [], failure: unlisted(error) };
  }
}

/** Continues after a refusal, because each backup's object lock expires separately. */
async function removeEach(
  destination: Destination,
  due: readonly Pick<Stored, 'name' | 'snapshot'>[],
): Promise<Omit<Pruned, 'kept'> & { readonly gone: ReadonlySet<string> }> {
  const gone = new Set<string>();
  const snapshots: string[] = [];
  const errors: unknown[] = [];
  for (const { name, snapshot } of due) {
    if (snapshot !== undefined && snapshots.length >= MAX_SNAPSHOTS) continue;
    try {
      await remove(destination, name);
    } catch (error) {
      errors.push(error);
      if (error instanceof BackupError && error.reason === 'DestinationUnreachable') break;
      // Without its manifest it is no longer a backup, and no later run could name its snapshot.
      if ((await destination.size(`${name}/${MANIFEST_FILE}`).catch(() => 0)) !== undefined) continue;
    }
    gone.add(name);
    if (snapshot !== undefined) snapshots.push(snapshot);
  }
  const summary = `${errors.length} old ${errors.length === 1 ? 'backup' : 'backups'} could not be deleted`;
  return { gone, snapshots, failure: errors.length > 0 ? failureOf(summary, errors[0]) : undefined };
}

function failureOf(summary: string, error: unknown): string {
  return `${summary}: ${messageOf(error)}`.slice(0, MAX_FAILURE_LENGTH);
}
