import type { Recover } from '@quorum-operator/common/formats/audit/verify-keys.ts';
import secp256k1 from 'secp256k1/bindings.js';
import { HsmError } from './errors.ts';

const scratch = Buffer.allocUnsafeSlow(65);

/** Much cheaper than ethers' recovery, which takes milliseconds. */
export const recoverNatively: Recover = (digest, { r, s, v }) => {
  const signature = Buffer.from(r.slice(2) + s.slice(2), 'hex');
  secp256k1.ecdsaRecover(signature, v - 27, Buffer.from(digest.slice(2), 'hex'), false, scratch);
  return `0x${scratch.toString('hex')}`;
};

/**
 * Converts a raw PKCS#11 ECDSA signature (r‖s, 64 bytes) to Ethereum's form: low-s, with a recovery id. Comparing the
 * recovered key also catches a signature over the wrong digest, which a native module can produce if its input buffer
 * is freed.
 * @param signature normalized in place
 * @param publicKey 65 bytes, uncompressed
 * @returns parity of R's y coordinate
 * @throws HsmError SIGNATURE_WRONG if the signature does not match the key and digest
 */
export function finishSignature(signature: Buffer, digest: Uint8Array, publicKey: Buffer): 0 | 1 {
  if (signature.length !== 64) {
    throw new HsmError(
      'SIGNATURE_WRONG',
      `The module returned a signature of ${signature.length} bytes instead of 64.`,
    );
  }
  try {
    secp256k1.signatureNormalize(signature);
  } catch (error) {
    throw new HsmError('SIGNATURE_WRONG', 'The module returned r or s outside the curve order.', { cause: error });
  }
  for (const parity of [0, 1] as const) {
    try {
      secp256k1.ecdsaRecover(signature, parity, digest, false, scratch);
    } catch {
      continue;
    }
    if (scratch.equals(publicKey)) return parity;
  }
  throw new HsmError('SIGNATURE_WRONG', 'The signature does not match the key and digest, and was discarded.');
}
