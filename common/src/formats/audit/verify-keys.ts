import { SigningKey } from 'ethers';

/** Returns the point in ethers' notation. Throws if it is not on the curve. */
export function parsePublicKey(key: string): string {
  try {
    if (/^0x04[0-9a-fA-F]{128}$/.test(key)) return SigningKey.computePublicKey(key, false);
  } catch {
    // The 64 bytes are not a point on the curve.
  }
  throw new Error(`not a public key: ${key.slice(0, 20)}…; expected an uncompressed point, 0x04 and 128 hex digits`);
}

/** Half the order of secp256k1. Only the lower of the two valid s values is accepted, for a unique encoding. */
const HALF_ORDER = 0x7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0n;

/** Returns the uncompressed public key, or throws. Strings are hex with 0x, and `v` is 27 or 28. */
export type Recover = (digest: string, signature: { r: string; s: string; v: number }) => string;

/** Recovers the signing key. Returns undefined if the signature is malformed or not low-s. */
export function signerOf(
  digest: string,
  signature: string,
  recover: Recover = SigningKey.recoverPublicKey,
): string | undefined {
  if (!/^0x[0-9a-f]{128}1[bc]$/.test(signature)) return undefined;
  const [r, s, v] = [signature.slice(0, 66), `0x${signature.slice(66, 130)}`, Number(`0x${signature.slice(130)}`)];
  if (BigInt(s) > HALF_ORDER) return undefined;
  try {
    return recover(digest, { r, s, v });
  } catch {
    return undefined;
  }
}
