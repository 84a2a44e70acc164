import { AGE, type Control, fail } from '../control.ts';
import { backedUp } from './backups.ts';
import { organizationOf } from './world.ts';

/** Checks for a backup that contains Tessera's keys. */
export const tesseraKeyBackup: Control = {
  id: 'tessera.key-backup',
  sentence: "Tessera's keys have offline backups.",
  enforcedBy: 'A QuorumBackup writes an encrypted export to the destination that you configure.',
  maxAgeSeconds: AGE.store,
  verify: {
    TesseraNode: ({ organization, backups }, seen) => {
      const owner = organizationOf(seen, organization);
      return owner === undefined
        ? fail('its organization is not in the Consortium', 'Add it to spec.organizations of the Consortium.')
        : backedUp({ ...owner, ...(backups ? { backups } : {}) }, 'TesseraKeys');
    },
  },
};
