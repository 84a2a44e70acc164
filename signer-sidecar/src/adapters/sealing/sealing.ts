/**
 * Cryptography for sealed credentials: AES-256-GCM with random nonces. A ciphertext's kind and owner are associated
 * data, so a modified or moved row fails to decrypt. Only the HSM process seals and decrypts.
 */
import { createCipheriv, createDecipheriv, hash, hkdfSync, randomBytes } from 'node:crypto';
import { CredentialError, type UserRef } from './types.ts';

const NONCE = 12;
const TAG = 16;
export const KEY_BYTES = 32;
/** Plaintexts are padded to a multiple of this many bytes, to hide the length of a PIN. */
const BLOCK = 128;

/** A PIN, its token, and the key of the SoftHSM archive with that PIN. Call `wipeCredential` after use. */
export interface Credential {
  readonly pin: Buffer;
  readonly tokenLabel: string;
  readonly tokenSerial: string;
  readonly archiveKey: Buffer;
}

/** Associated data of a ciphertext, starting with its kind. The JSON encoding is unambiguous. */
type Context = readonly (string | number)[];

const userFields = ({ organization, id, issuer, subject, role }: UserRef) => [organization, id, issuer, subject, role];

export const context = {
  credential: (organization: string, keyVersion: number, version: number): Context => [
    'quorum-operator credential 1',
    organization,
    keyVersion,
    version,
  ],
  archive: (organization: string, version: number): Context => [
    'quorum-operator token archive 1',
    organization,
    version,
  ],
  wrap: (user: UserRef, wrap: { keyVersion: number; version: number; iterations: number; salt: string }): Context => [
    'quorum-operator wrapped key 1',
    ...userFields(user),
    wrap.keyVersion,
    wrap.version,
    wrap.iterations,
    wrap.salt,
  ],
  invitation: (user: UserRef, keyVersion: number, expiresAt: number): Context => [
    'quorum-operator invitation 1',
    ...userFields(user),
    keyVersion,
    expiresAt,
  ],
  session: (
    user: UserRef,
    session: { id: string; keyVersion: number; credentialVersion: number; expiresAt: number },
  ): Context => [
    'quorum-operator session 1',
    ...userFields(user),
    session.id,
    session.keyVersion,
    session.credentialVersion,
    session.expiresAt,
  ],
  resealing: (user: UserRef, session: { id: string; keyVersion: number; expiresAt: number }): Context => [
    'quorum-operator session key 1',
    ...userFields(user),
    session.id,
    session.keyVersion,
    session.expiresAt,
  ],
};

/** @returns base64 of nonce, ciphertext and tag */
export function seal(key: Buffer, bound: Context, plain: Buffer): string {
  const nonce = randomBytes(NONCE);
  const cipher = createCipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG });
  cipher.setAAD(Buffer.from(JSON.stringify(bound)));
  return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]).toString('base64');
}

/** @throws CredentialError TAMPERED if the data was modified, or the context or key is wrong */
export function open(key: Buffer, bound: Context, sealed: string): Buffer {
  const bytes = Buffer.from(sealed, 'base64');
  // Require canonical base64, because other padding bits would decode to the same bytes.
  if (bytes.length < NONCE + TAG || bytes.toString('base64') !== sealed) throw tampered(bound);
  const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(0, NONCE), { authTagLength: TAG });
  decipher.setAAD(Buffer.from(JSON.stringify(bound)));
  decipher.setAuthTag(bytes.subarray(bytes.length - TAG));
  const plain = decipher.update(bytes.subarray(NONCE, bytes.length - TAG));
  try {
    decipher.final();
  } catch {
    plain.fill(0);
    throw tampered(bound);
  }
  return plain;
}

function tampered([kind]: Context): CredentialError {
  return new CredentialError(
    'TAMPERED',
    `${kind}: decryption failed because the record was modified or belongs to another context`,
  );
}

/** Encodes a `u8` count and each field as `u16 length, bytes`, zero-padded to a whole block. */
export function encodeFields(fields: readonly Buffer[]): Buffer {
  const used = 1 + fields.reduce((sum, { length }) => sum + 2 + length, 0);
  const bytes = Buffer.alloc(Math.ceil(used / BLOCK) * BLOCK);
  let offset = bytes.writeUInt8(fields.length, 0);
  for (const field of fields) {
    offset = bytes.writeUInt16BE(field.length, offset);
    offset += field.copy(bytes, offset);
  }
  return bytes;
}

/** Returns copies of the fields. Throws CredentialError TAMPERED. */
export function decodeFields(bytes: Buffer, count: number): Buffer[] {
  const fields: Buffer[] = [];
  let offset = 1;
  if (bytes[0] !== count) throw tampered(['fields']);
  for (let index = 0; index < count; index += 1) {
    if (offset + 2 > bytes.length) throw tampered(['fields']);
    const length = bytes.readUInt16BE(offset);
    offset += 2;
    if (offset + length > bytes.length) throw tampered(['fields']);
    fields.push(Buffer.from(bytes.subarray(offset, offset + length)));
    offset += length;
  }
  return fields;
}

function fieldsOf({ pin, tokenLabel, tokenSerial, archiveKey }: Credential): Buffer[] {
  return [pin, Buffer.from(tokenLabel), Buffer.from(tokenSerial), archiveKey];
}

function credentialOf([pin, label, serial, archiveKey]: Buffer[]): Credential {
  return { pin: pin!, tokenLabel: label!.toString(), tokenSerial: serial!.toString(), archiveKey: archiveKey! };
}

export function sealFields(key: Buffer, bound: Context, fields: readonly Buffer[]): string {
  const plain = encodeFields(fields);
  try {
    return seal(key, bound, plain);
  } finally {
    wipe(plain);
  }
}

export function openFields(key: Buffer, bound: Context, sealed: string, count: number): Buffer[] {
  const plain = open(key, bound, sealed);
  try {
    return decodeFields(plain, count);
  } finally {
    wipe(plain);
  }
}

export function sealCredential(key: Buffer, bound: Context, credential: Credential): string {
  return sealFields(key, bound, fieldsOf(credential));
}

export function openCredential(key: Buffer, bound: Context, sealed: string): Credential {
  return credentialOf(openFields(key, bound, sealed, 4));
}

export interface SessionContent {
  readonly credential: Credential;
  /** Empty unless the user is an administrator. */
  readonly organizationKey: Buffer;
}

export function sealSession(key: Buffer, bound: Context, { credential, organizationKey }: SessionContent): string {
  return sealFields(key, bound, [...fieldsOf(credential), organizationKey]);
}

export function openSession(key: Buffer, bound: Context, sealed: string): SessionContent {
  const fields = openFields(key, bound, sealed, 5);
  return { credential: credentialOf(fields), organizationKey: fields[4]! };
}

/** Generates 256 random bits as base64url, which is safe in an HTTP header. */
export function randomSecret(): string {
  return randomBytes(KEY_BYTES).toString('base64url');
}

/**
 * Derives the key of a full-entropy secret. The secret's lookup hash reveals nothing about this key.
 * @param use separates the keys of sessions and invitations
 */
export function secretKey(use: 'session' | 'invitation', secret: string): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, '', `quorum-operator ${use} key 1`, KEY_BYTES));
}

/** Identifies a wrong password by the key derived from it. Testing a candidate against it costs a full derivation. */
export function wrongKeyFingerprint(derived: Buffer): string {
  return Buffer.from(hkdfSync('sha256', derived, '', 'quorum-operator wrong password 1', KEY_BYTES)).toString('hex');
}

/** Returns the lookup hash for the row of a session, invitation or ticket, as 64 hex digits. */
export function secretHash(use: 'session' | 'invitation' | 'websocket-ticket', secret: string): string {
  return hash('sha256', `quorum-operator ${use} id 1\0${secret}`, 'hex');
}

/** Zeroes secret buffers. Strings cannot be wiped in JavaScript, and stay in memory until collected. */
export function wipe(...buffers: (Buffer | undefined)[]): void {
  for (const buffer of buffers) buffer?.fill(0);
}

export function wipeCredential(credential: Credential | undefined): void {
  wipe(credential?.pin, credential?.archiveKey);
}
