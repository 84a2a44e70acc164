/** Parses Tessera key files in the encodings that users save them in. Errors never quote a file's content. */
import { z } from 'zod';
import { parseJson } from '../base/json.ts';
import { publicKeyOf } from './sealed-key.ts';
import { decodeTrimmed } from './secret-file.ts';

const KEY_BYTES = 32;

const keyFileSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('unlocked'), data: z.object({ bytes: z.string() }) }),
  z.object({ type: z.literal('argon2sbox') }),
]);

/**
 * Reads an unlocked Tessera `.key` file, or a key in base64.
 * @param name file name for error messages
 * @returns 32 secret bytes; `fill(0)` them after use
 * @throws Error with the cause and a remedy
 */
export function parsePrivateKey(file: Buffer, name: string): Buffer {
  const text = decodeTrimmed(file);
  const key = Buffer.from(text.startsWith('{') ? unlockedKey(text, name) : text, 'base64');
  if (key.length === KEY_BYTES) return key;
  key.fill(0);
  throw new Error(
    `${name} is not 32 bytes in base64; use the .key file of a Tessera with the default NaCl encryptor (EC keys are not supported)`,
  );
}

function unlockedKey(text: string, name: string): string {
  const json = parseJson(text);
  if (json === undefined) throw new Error(`${name} is not valid JSON; copy Tessera's .key file again`);
  const { data: keyFile } = keyFileSchema.safeParse(json);
  if (keyFile?.type === 'unlocked') return keyFile.data.bytes;
  throw new Error(
    keyFile
      ? `${name} is locked with a password (argon2sbox); unlock a copy with "tessera keyupdate --keys.keyData.privateKeyPath COPY --keys.passwordFile FILE", leave the new password empty, and use that copy`
      : `${name} is not a Tessera key file; expected {"type":"unlocked","data":{"bytes":"<base64>"}}`,
  );
}

/**
 * Reads a private key file and its `.pub` file.
 * @param names file names for error messages
 * @returns the private key as 32 secret bytes, and the public key in base64
 * @throws Error when the private key is unusable or the two are not a pair
 */
export function parseKeyPair(
  files: Readonly<Record<'privateKey' | 'publicKey', Buffer>>,
  names: Readonly<Record<'privateKey' | 'publicKey', string>> = { privateKey: 'privateKey', publicKey: 'publicKey' },
): { readonly privateKey: Buffer; readonly publicKey: string } {
  const privateKey = parsePrivateKey(files.privateKey, names.privateKey);
  const publicKey = publicKeyOf(privateKey);
  const declared = decodeTrimmed(files.publicKey);
  if (declared === publicKey) return { privateKey, publicKey };
  privateKey.fill(0);
  // `declared` is never quoted: it is the private key when the files are swapped.
  throw new Error(
    declared.startsWith('{')
      ? `${names.publicKey} contains JSON, not a public key; check whether the .key and .pub files are swapped`
      : `${names.publicKey} does not belong to ${names.privateKey}, whose public key is ${publicKey}; use the .key and .pub files of the same pair`,
  );
}
