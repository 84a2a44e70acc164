/**
 * Tessera's `ENC(…)` format, which is the default of jasypt's StandardPBEStringEncryptor: PBEWithMD5AndDES (PKCS #5
 * v1.5), 1000 rounds, and an 8-byte salt prefix. DES is weak, but Tessera supports nothing else. The master secret is
 * therefore regenerated at each start, and neither it nor the ciphertext leaves the pod's memory.
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto';

const SALT_BYTES = 8;
const ROUNDS = 1_000;

export function encryptProperty(text: string, secret: string): string {
  const salt = randomBytes(SALT_BYTES);
  const { key, iv } = derive(secret, salt);
  const cipher = createCipheriv('des-ede3-cbc', key, iv);
  return `ENC(${Buffer.concat([salt, cipher.update(text, 'utf8'), cipher.final()]).toString('base64')})`;
}

/** @throws Error if the value is not `ENC(…)` or the secret is wrong */
export function decryptProperty(property: string, secret: string): string {
  const [, encoded] = /^ENC\((.+)\)$/.exec(property.trim()) ?? [];
  if (encoded === undefined) throw new Error('the value is not of the form ENC(…)');
  const bytes = Buffer.from(encoded, 'base64');
  const { key, iv } = derive(secret, bytes.subarray(0, SALT_BYTES));
  const decipher = createDecipheriv('des-ede3-cbc', key, iv);
  return Buffer.concat([decipher.update(bytes.subarray(SALT_BYTES)), decipher.final()]).toString('utf8');
}

/** PBKDF1 with MD5. OpenSSL 3 offers only triple DES, which equals single DES when all three keys are the same. */
function derive(secret: string, salt: Buffer): { key: Buffer; iv: Buffer } {
  let hash = createHash('md5')
    .update(Buffer.concat([Buffer.from(secret, 'utf8'), salt]))
    .digest();
  for (let round = 1; round < ROUNDS; round += 1) hash = createHash('md5').update(hash).digest();
  const des = hash.subarray(0, 8);
  return { key: Buffer.concat([des, des, des]), iv: hash.subarray(8, 16) };
}
