import { z } from 'zod';

/**
 * A file beside a signing gateway's `membersFile`, with the state and keys of each Tessera of the network. The
 * gateway cannot find them out itself: it reaches only the Q2T interface of its own Tessera, which does not list peers.
 */
export const TESSERA_STATES_FILE = 'tessera-states.json';

export const tesseraStatesSchema = z.array(
  z.object({
    name: z.string(),
    organization: z.string(),
    /** The Q2T URL of the organization's own Tesseras, and the P2P URL of others. */
    url: z.string(),
    /** Absent while unknown. */
    up: z.boolean().optional(),
    /** Current and former public keys, the default sender first. Absent for a Tessera outside this cluster. */
    keys: z.array(z.string()).optional(),
  }),
);
export type TesseraState = z.output<typeof tesseraStatesSchema>[number];
