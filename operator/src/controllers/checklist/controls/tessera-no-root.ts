import { AGE, type Control } from '../control.ts';
import { hardenedPod } from './host-hardened.ts';
import { remoteManagementRefused } from './host-no-remote-management.ts';

/** As host.hardened and host.no-remote-management. */
export const tesseraNoRoot: Control = {
  id: 'tessera.no-root',
  sentence: 'No remote root.',
  enforcedBy: 'As host.hardened and host.no-remote-management.',
  maxAgeSeconds: AGE.look,
  verify: {
    TesseraNode: (tessera, seen) => {
      const remote = remoteManagementRefused(seen);
      return remote.verdict === 'Pass' ? hardenedPod(tessera) : remote;
    },
  },
};
