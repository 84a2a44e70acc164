import type { BackupContent } from '@quorum-operator/common/api/backup.ts';
import { AGE, fail, lacking, listed, notApplicable, pass, read, settled, type Verdict } from '../control.ts';
import type { BackupSeen, OrganizationSeen } from '../observations.ts';

/** Maximum age of a backup. */
const MOST_DAYS = 8;
const DAY_MS = 86_400_000;

/**
 * Checks that a destination has a recent backup with the wanted content that passed its restore test. The destination
 * check has its own age limit, independent of the control's.
 */
export function backedUp(organization: OrganizationSeen, wanted: BackupContent): Verdict {
  if (!organization.declared.hosted)
    return notApplicable('the organization runs in another cluster and is backed up there');
  const remedy = 'Create a QuorumBackup for the organization, with a schedule and restoreTest.';
  const seen = read(organization.backups, 'the backups', remedy);
  if (!seen.known) return seen.verdict;
  if (seen.value.length === 0) return lacking('backups', 'the organization has no QuorumBackup', remedy, '', seen.at);
  const evidence = listed(seen.value.map(shown));
  const verdicts = seen.value.flatMap((backup) => verdictOf(backup, wanted) ?? []);
  // One good backup is enough.
  const told = verdicts.find(({ verdict }) => verdict === 'Pass') ?? verdicts[0];
  if (told === undefined)
    return fail(`no backup holds ${wanted}`, 'Start a new backup with kubectl quorum backup.', evidence, seen.at);
  return settled({ maxAgeSeconds: AGE.store }, { ...told, evidence }, seen.at);
}

/** Returns undefined if the destination was checked and has no backup with the wanted content. */
function verdictOf({ name, store }: BackupSeen, wanted: BackupContent): Verdict | undefined {
  const remedy = `Check the status of QuorumBackup ${name} and the Jobs ${name}-look-* in its namespace.`;
  const seen = read(store, `the destination of QuorumBackup ${name}`, remedy);
  if (!seen.known) return seen.verdict;
  const { newest, damaged } = seen.value;
  if (damaged.length > 0) {
    const another = 'Start a new backup with kubectl quorum backup. Check who can write to the destination.';
    return fail('the last backup is damaged at its destination', another, '', seen.at);
  }
  if (!newest?.contents.includes(wanted)) return undefined;
  if (seen.at.getTime() - Date.parse(newest.time) >= MOST_DAYS * DAY_MS)
    return fail(`the last backup is older than ${MOST_DAYS} days`, remedy, '', seen.at);
  if (!newest.verified) return fail('the last backup has not passed a complete restore test', remedy, '', seen.at);
  return pass('a recent backup is at its destination and passed a restore test', '', seen.at);
}

function shown({ name, store }: BackupSeen): string {
  if (store === undefined) return `${name}: not checked yet`;
  if ('error' in store) return `${name}: ${store.error}`;
  const { newest, damaged } = store.value;
  const found = [
    ...damaged.map((each) => `${each} is damaged`),
    newest
      ? `${newest.name} from ${newest.time} (${newest.contents.join(', ')}) ${newest.verified ? 'passed' : 'has not passed'} its restore test`
      : 'no intact backup was found',
  ];
  return `destination of ${name}, checked at ${store.at.toISOString()}: ${found.join('; ')}`;
}
