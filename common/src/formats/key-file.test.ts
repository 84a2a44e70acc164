import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { savedAs, unlockedKeyFile } from '../../test/key-file-fixture.ts';
import { parseKeyPair } from './key-file.ts';
import { publicKeyOf } from './sealed-key.ts';

const privateKey = randomBytes(32);
const publicKey = publicKeyOf(privateKey);
const base64 = privateKey.toString('base64');
const keyFile = unlockedKeyFile(privateKey);

test.each(Object.entries(savedAs))('a key pair saved as %s is read', (_, save) => {
  for (const text of [keyFile, keyFile.replace('=', '\\u003d'), base64]) {
    expect(parseKeyPair({ privateKey: save(text), publicKey: save(publicKey) })).toEqual({ privateKey, publicKey });
  }
});

test.each([
  ['a locked key', '{"type":"argon2sbox","data":{"sbox":"AA=="}}', publicKey, /argon2sbox.*keyupdate/],
  ['a truncated file', keyFile.slice(0, -4), publicKey, /privateKey.*JSON/],
  ['unquoted JSON', `{"bytes":${base64}}`, publicKey, /privateKey.*JSON/],
  ['other JSON', JSON.stringify({ privateKey: base64 }), publicKey, /privateKey.*"type":"unlocked"/],
  ['an EC key', unlockedKeyFile(randomBytes(67)), publicKey, /privateKey.*\bEC\b/],
  ['an empty file', '', publicKey, /privateKey.*32 bytes/],
  ['another public key', keyFile, publicKeyOf(randomBytes(32)), publicKey],
  ['swapped files', publicKey, keyFile, /swapped/],
  ['swapped base64 values', publicKey, base64, /publicKey.*privateKey.*pair/],
])('%s is refused with the cause and without the key', (_, key, pub, cause) => {
  const parse = () => parseKeyPair({ privateKey: Buffer.from(key), publicKey: Buffer.from(pub) });
  expect(parse).toThrow(cause);
  expect(parse).not.toThrow(base64.slice(0, 8));
});
