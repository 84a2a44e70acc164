import { AGE, type Control } from '../control.ts';
import { selfTest } from './user-passwords.ts';

/** The running code seals and opens: the right password opens, a wrong one is told before any login to the HSM. */
export const hsmUserSecrets: Control = {
  id: 'hsm.user-secrets',
  sentence: "A key derived from the user's password (PBKDF2) decrypts the PIN, token ID and serial number.",
  enforcedBy:
    'The signer uses one salt per user, authenticated encryption, and an iteration count that follows current guidance.',
  maxAgeSeconds: AGE.look,
  verify: {
    HsmSigner: (signer, seen) =>
      selfTest(signer, seen, 'userSecrets', 'a wrong password is refused without a call to the HSM'),
  },
};
