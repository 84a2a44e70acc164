import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import { expect, it } from 'vitest';
import { isCurrent, isVerified, renderBackups } from './command.ts';

const backup = (status: object, spec: object = {}) =>
  ({ metadata: { name: 'nightly', namespace: 'demo-alpha' }, spec, status }) as unknown as QuorumBackup;
const condition = (type: string, status: string, message = '') => ({ type, status, message });

it('prints one row per QuorumBackup with its last backup, verification and message', () => {
  const good = backup(
    {
      lastBackup: { name: 'nightly-20260301030000', size: 5_347_738, verified: true },
      kept: [{}, {}],
      conditions: [condition('Ready', 'True', 'It holds NodeKeys.')],
    },
    { schedule: '0 3 * * *' },
  );
  const none = backup({ conditions: [condition('Ready', 'False', 'Secret s3 lacks accessKeyId.')] });
  expect(renderBackups([good, none])).toBe(
    [
      'BACKUP              SCHEDULE   LAST                    SIZE     VERIFIED  KEPT  MESSAGE',
      'demo-alpha/nightly  0 3 * * *  nightly-20260301030000  5.1 MiB  yes       2     It holds NodeKeys.',
      'demo-alpha/nightly  on demand  -                       -        -         -     Secret s3 lacks accessKeyId.',
      '',
    ].join('\n'),
  );
});

it('reports an empty list, and counts a backup as current only by BackupsCurrent', () => {
  expect(renderBackups([])).toContain('No QuorumBackup');
  expect(isCurrent(backup({ conditions: [condition('BackupsCurrent', 'True')] }))).toBe(true);
  expect(isCurrent(backup({ conditions: [condition('BackupsCurrent', 'False'), condition('Ready', 'True')] }))).toBe(
    false,
  );
});

it('shows a backup with an untested snapshot as not verified', () => {
  const last = { name: 'nightly-1', size: 1, verified: false, untried: 'VolumeSnapshot nightly-1 of m: no volume' };
  const partly = backup({ lastBackup: last });
  expect(isVerified(partly)).toBe(false);
  expect(renderBackups([partly])).toMatch(/nightly-1 +1 B +no /);
  expect(isVerified(backup({ lastBackup: { ...last, untried: undefined } }))).toBe(true);
});
