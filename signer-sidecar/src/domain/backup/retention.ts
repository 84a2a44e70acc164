import { newestFirst, type Stored } from '@quorum-operator/common/formats/backup/manifest.ts';

const DAY_MS = 86_400_000;

interface Retention {
  readonly count: number;
  readonly days?: number | undefined;
}

/**
 * Which backups go. The last verified one stays whatever the rules say, and so does the last one whose archive was restored with all that
 * is newer; those whose trial failed do not count towards `count`, so a row of failures pushes nothing good out.
 * @param stored in any order
 * @param restoreTest without it nothing is ever proved: the newest `count` stay, and as many restored ones of before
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
  const mayGo = (each: Stored) => each !== lastVerified && !isYoung(each);
  if (!restoreTest) {
    const beyond = (restored: boolean) => sorted.filter((each) => each.restored === restored).slice(count);
    return [...beyond(true), ...beyond(false)].filter(mayGo);
  }
  // By place and not by time: two backups can be of the same moment, and then only one of them is the last.
  const lastRestored = sorted.findIndex(({ restored }) => restored);
  if (lastRestored === -1) return [];
  let restored = 0;
  return sorted.filter((each, place) => {
    if (each.restored) restored += 1;
    if (place <= lastRestored) return false;
    return mayGo(each) && restored > (each.restored ? count : count - 1);
  });
}
