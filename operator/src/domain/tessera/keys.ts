import { createPrivateKey, createPublicKey, generateKeyPairSync } from 'node:crypto';

/** A Tessera key pair (X25519, as used by NaCl's box). `privateKey` is 32 secret bytes: `fill(0)` it after use. */
export interface TesseraKey {
  readonly privateKey: Buffer;
  /** Base64-encoded. */
  readonly publicKey: string;
}

/** DER bytes in front of a raw X25519 private key (RFC 8410, PKCS#8). */
const PKCS8_PREFIX = Buffer.from('302e020100300506032b656e04220420', 'hex');
const RAW_LENGTH = 32;

export function generateTesseraKey(): TesseraKey {
  const pair = generateKeyPairSync('x25519');
  const der = pair.privateKey.export({ format: 'der', type: 'pkcs8' });
  const privateKey = Buffer.from(der.subarray(PKCS8_PREFIX.length));
  der.fill(0);
  const spki = pair.publicKey.export({ format: 'der', type: 'spki' });
  return { privateKey, publicKey: spki.subarray(spki.length - RAW_LENGTH).toString('base64') };
}

/** Derives the public key, both in base64. Throws, without quoting the private key, unless it is 32 bytes. */
export function publicKeyOf(privateKey: string): string {
  const raw = Buffer.from(privateKey.trim(), 'base64');
  if (raw.length !== RAW_LENGTH) throw new Error('a Tessera key must be 32 bytes in base64');
  const key = createPrivateKey({ key: Buffer.concat([PKCS8_PREFIX, raw]), format: 'der', type: 'pkcs8' });
  const der = createPublicKey(key).export({ format: 'der', type: 'spki' });
  return der.subarray(der.length - RAW_LENGTH).toString('base64');
}
