import { type Control, MAX_AGE } from '../control.ts';
import { patched } from './patched.ts';

export const clientPatched: Control = {
  id: 'client.patched',
  sentence: 'The GoQuorum client is patched.',
  enforcedBy: 'The measures of host.patched apply.',
  maxAgeSeconds: MAX_AGE.observation,
  verify: { QuorumNode: (node, observed) => patched('client.patched', node, observed) },
};
