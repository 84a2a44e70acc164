import { AGE, type Control } from '../control.ts';
import { patched } from './patched.ts';

/** As host.patched, of the client alone. */
export const clientPatched: Control = {
  id: 'client.patched',
  sentence: 'The client is patched.',
  enforcedBy: 'As host.patched.',
  maxAgeSeconds: AGE.look,
  verify: { QuorumNode: (node, seen) => patched('client.patched', node, seen) },
};
