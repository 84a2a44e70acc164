import { newestFirst, type Stored } from '@quorum-operator/common/formats/backup/manifest.ts';

const DAY_MS = 86_400_000;

interface Retention {
  readonly count: number;
  readonly days?: number | undefined;
}

/**
 * Selects the backups to delete. The last verified backup is always kept, as are the last restored one and everything
 * newer. Backups that failed their restore test do not count towards `count`, so repeated failures cannot displace good
 * backups.
 * @param stored in any order
 * @param restoreTest if false, keeps the newest `count` untested backups, and as many that were restored earlier
 */
export function expired(
  stored: readonly Stored[],
  { count, days }: Retention,
  now: Date,
  restoreTest = true,
): Stored[] {
  const sorted = newestFirst(stored, now);
  const lastVerified = sorted.find(({ verified }) => verified);
  const isYoung = ({ time }: Stored) => days !== undefined && now.getTime() - Date.parse(time) < days * DAY_MS;
  const isDeletable = (each: Stored) => each !== lastVerified && !isYoung(each);
  if (!restoreTest) {
    const beyond = (restored: boolean) => sorted.filter((each) => each.restored === restored).slice(count);
    return [...beyond(true), ...beyond(false)].filter(isDeletable);
  }
  // Compare positions and not times, because two backups can have the same time.
  const lastRestored = sorted.findIndex(({ restored }) => restored);
  if (lastRestored === -1) return [];
  let restored = 0;
  return sorted.filter((each, index) => {
    if (each.restored) restored += 1;
    if (index <= lastRestored) return false;
    return isDeletable(each) && restored > (each.restored ? count : count - 1);
  });
}
