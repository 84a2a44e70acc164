/** Whose signatures checkpoints have. */
import { SigningKey } from 'ethers';

/** @returns the point as ethers writes it. @throws Error when it is none */
export function parsePublicKey(key: string): string {
  try {
    if (/^0x04[0-9a-fA-F]{128}$/.test(key)) return SigningKey.computePublicKey(key, false);
  } catch {
    // 64 bytes that are no point of the curve
  }
  throw new Error(`not a public key: ${key.slice(0, 20)}…; expected an uncompressed point, 0x04 and 128 hex digits`);
}

/** Half the order of secp256k1: of the two values of s that are valid, one line of text has room for the lower only. */
const HALF_ORDER = 0x7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0n;

/** The key that made a signature; undefined when it is malformed or not low-s. */
export function signerOf(digest: string, signature: string): string | undefined {
  if (!/^0x[0-9a-f]{128}1[bc]$/.test(signature)) return undefined;
  const [r, s, v] = [signature.slice(0, 66), `0x${signature.slice(66, 130)}`, Number(`0x${signature.slice(130)}`)];
  if (BigInt(s) > HALF_ORDER) return undefined;
  try {
    return SigningKey.recoverPublicKey(digest, { r, s, v });
  } catch {
    return undefined;
  }
}
