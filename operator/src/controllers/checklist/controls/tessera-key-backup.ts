import { type Control, fail, MAX_AGE } from '../control.ts';
import { backedUp } from './backups.ts';
import { organizationOf } from './lookups.ts';

export const tesseraKeyBackup: Control = {
  id: 'tessera.key-backup',
  sentence: "Tessera's keys have offline backups.",
  enforcedBy: 'A QuorumBackup writes an encrypted export to the destination that you configure.',
  maxAgeSeconds: MAX_AGE.store,
  verify: {
    TesseraNode: ({ organization, backups }, observed) => {
      const owner = organizationOf(observed, organization);
      return owner === undefined
        ? fail('its organization is not in the Consortium', 'Add it to spec.organizations of the Consortium.')
        : backedUp({ ...owner, ...(backups ? { backups } : {}) }, 'TesseraKeys');
    },
  },
};
