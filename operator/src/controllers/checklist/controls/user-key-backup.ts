import { AGE, type Control } from '../control.ts';
import { backedUp } from './backups.ts';

/** The organization's encrypted backup, and that it can be restored. */
export const userKeyBackup: Control = {
  id: 'user.key-backup',
  sentence: 'Encrypted private keys are backed up.',
  enforcedBy: 'A QuorumBackup on a schedule, for recipients outside the cluster; HSM keys by the HSM itself.',
  maxAgeSeconds: AGE.store,
  verify: { Organization: (organization) => backedUp(organization, 'NodeKeys') },
};
