import { type Control, MAX_AGE } from '../control.ts';
import { backedUp } from './backups.ts';

export const userKeyBackup: Control = {
  id: 'user.key-backup',
  sentence: 'Encrypted private keys are backed up.',
  enforcedBy:
    "A scheduled QuorumBackup encrypts the keys for recipients outside the cluster. Keys in the HSM are covered by the HSM's backup.",
  maxAgeSeconds: MAX_AGE.store,
  verify: { Organization: (organization) => backedUp(organization, 'NodeKeys') },
};
