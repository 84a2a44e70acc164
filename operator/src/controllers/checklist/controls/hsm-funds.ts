import { AGE, type Control } from '../control.ts';
import { selfTest } from './user-passwords.ts';

/** The running check of funds is asked about an account that has none, on the real chain. */
export const hsmFunds: Control = {
  id: 'hsm.funds',
  sentence: 'The contract is asked for funds before signing.',
  enforcedBy: 'The transfer endpoint checks; too little is an error, and no nonce is used.',
  maxAgeSeconds: AGE.look,
  verify: {
    HsmSigner: (signer, seen) =>
      selfTest(signer, seen, 'funds', 'a transfer without funds is refused before anything is signed'),
  },
};
