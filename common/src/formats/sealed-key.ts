/**
 * Storage format of a Tessera private key that only the organization's service token can decrypt. A random AES-256-GCM
 * key encrypts the private key, and the token's public RSA key wraps the AES key with RSA-OAEP. Sealing therefore needs
 * only the public key.
 */
import {
  constants,
  createCipheriv,
  createDecipheriv,
  createPrivateKey,
  createPublicKey,
  publicEncrypt,
  randomBytes,
} from 'node:crypto';
import { z } from 'zod';

const base64 = (bytes: number) =>
  z
    .base64()
    .refine((text) => Buffer.from(text, 'base64').length === bytes, { message: `must be ${bytes} bytes in base64` });
const name = z.string().min(1).max(253);

/** Raw X25519 keys, as NaCl's box uses them. */
const KEY_BYTES = 32;
const AES_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/**
 * Hash for RSA-OAEP and its mask generation. SoftHSM 2.6 supports only SHA-1. That is safe here, because OAEP relies on
 * neither collision nor preimage resistance.
 */
export const OAEP_HASH = 'sha1';

export const sealedKeySchema = z.strictObject({
  v: z.literal(1),
  organization: name,
  tesseraNode: name,
  /** Name of the key in `spec.keys`. */
  name,
  publicKey: base64(KEY_BYTES),
  /** The AES key under RSA-OAEP. Its length equals that of the modulus. */
  wrappedKey: z.base64().min(256).max(1_024),
  nonce: base64(NONCE_BYTES),
  ciphertext: base64(KEY_BYTES),
  tag: base64(TAG_BYTES),
});

/** Content of `<key name>.json`. Binary fields are base64. It contains no plaintext secrets. */
export type SealedKey = z.infer<typeof sealedKeySchema>;

/** The fields that a sealed key is bound to. Decryption fails if any of them changes. */
export type KeyOwner = Pick<SealedKey, 'organization' | 'tesseraNode' | 'name' | 'publicKey'>;

/** Messages contain no key material. */
export class SealedKeyError extends Error {
  override name = 'SealedKeyError';
}

/**
 * Seals a private key.
 * @param privateKey 32 bytes; not modified
 * @param sealingKey PEM (SPKI) of the token's RSA key, `status.service.sealingKey` of the HsmSigner
 */
export function sealKey(owner: KeyOwner, privateKey: Uint8Array, sealingKey: string): SealedKey {
  if (privateKey.length !== KEY_BYTES) throw new SealedKeyError(`a private key has ${KEY_BYTES} bytes`);
  const { organization, tesseraNode, name, publicKey } = owner;
  const key = randomBytes(AES_BYTES);
  const nonce = randomBytes(NONCE_BYTES);
  try {
    const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(boundTo(owner));
    const ciphertext = Buffer.concat([cipher.update(privateKey), cipher.final()]);
    const padding = constants.RSA_PKCS1_OAEP_PADDING;
    const wrapped = publicEncrypt({ key: createPublicKey(sealingKey), padding, oaepHash: OAEP_HASH }, key);
    return {
      v: 1,
      organization,
      tesseraNode,
      name,
      publicKey,
      wrappedKey: wrapped.toString('base64'),
      nonce: nonce.toString('base64'),
      ciphertext: ciphertext.toString('base64'),
      tag: cipher.getAuthTag().toString('base64'),
    };
  } finally {
    key.fill(0);
  }
}

/**
 * Decrypts with the AES key that the token unwrapped.
 * @returns 32 bytes, the private key of `publicKey`
 * @throws SealedKeyError when the envelope was modified, or the key does not match `publicKey`
 */
export function openKey(sealed: SealedKey, aesKey: Uint8Array): Buffer {
  if (aesKey.length !== AES_BYTES) throw new SealedKeyError('the wrapped key is not an AES-256 key');
  const decipher = createDecipheriv('aes-256-gcm', aesKey, Buffer.from(sealed.nonce, 'base64'), {
    authTagLength: TAG_BYTES,
  });
  decipher.setAAD(boundTo(sealed)).setAuthTag(Buffer.from(sealed.tag, 'base64'));
  let privateKey: Buffer;
  try {
    privateKey = Buffer.concat([decipher.update(Buffer.from(sealed.ciphertext, 'base64')), decipher.final()]);
  } catch {
    throw new SealedKeyError('the sealed key was modified, or sealed for a different recipient');
  }
  if (publicKeyOf(privateKey) === sealed.publicKey) return privateKey;
  privateKey.fill(0);
  throw new SealedKeyError('the sealed private key does not match its public key');
}

/** Builds the associated data. A JSON array keeps the fields unambiguous. */
function boundTo({ organization, tesseraNode, name, publicKey }: KeyOwner): Buffer {
  return Buffer.from(JSON.stringify(['tessera-key', 1, organization, tesseraNode, name, publicKey]));
}

/** DER prefix of a raw X25519 private key (RFC 8410, PKCS#8). */
const PKCS8_PREFIX = Buffer.from('302e020100300506032b656e04220420', 'hex');

/** Derives the base64 public key of a raw X25519 private key. */
export function publicKeyOf(privateKey: Uint8Array): string {
  const der = Buffer.concat([PKCS8_PREFIX, privateKey]);
  try {
    const spki = createPublicKey(createPrivateKey({ key: der, format: 'der', type: 'pkcs8' })).export({
      format: 'der',
      type: 'spki',
    });
    return spki.subarray(-KEY_BYTES).toString('base64');
  } finally {
    der.fill(0);
  }
}
