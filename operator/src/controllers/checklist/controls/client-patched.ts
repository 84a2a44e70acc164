import { AGE, type Control } from '../control.ts';
import { patched } from './patched.ts';

/** Like host.patched, for the GoQuorum client only. */
export const clientPatched: Control = {
  id: 'client.patched',
  sentence: 'The GoQuorum client is patched.',
  enforcedBy: 'The measures of host.patched apply.',
  maxAgeSeconds: AGE.look,
  verify: { QuorumNode: (node, seen) => patched('client.patched', node, seen) },
};
