import { AGE, type Control } from '../control.ts';
import { hardenedPod } from './host-hardened.ts';
import { remoteManagementRefused } from './host-no-remote-management.ts';

/** Combines host.hardened and host.no-remote-management for Tessera pods. */
export const tesseraNoRoot: Control = {
  id: 'tessera.no-root',
  sentence: "Tessera's host allows no remote root access.",
  enforcedBy: 'The measures of host.hardened and host.no-remote-management apply.',
  maxAgeSeconds: AGE.look,
  verify: {
    TesseraNode: (tessera, seen) => {
      const remote = remoteManagementRefused(seen);
      return remote.verdict === 'Pass' ? hardenedPod(tessera) : remote;
    },
  },
};
