import { decodeText, type Encoding, markedEncoding } from '../base/decode-text.ts';

/**
 * Decodes a file in UTF-8 or UTF-16, dropping byte order marks and trailing blank lines. Spaces on the last line of
 * text are kept. Invalid bytes become U+FFFD.
 *
 * This is a stored format: password hashes, HSM tokens and sealed keys were derived from the result, so it must never
 * change for any file.
 */
export function decodeSecret(file: Buffer): string {
  const encoding = markedEncoding(file) ?? unmarkedEncoding(file);
  // A Unix tool can append a one-byte line feed to a UTF-16 file.
  const whole = encoding !== 'utf-8' && file.length % 2 === 1 && file.at(-1) === 0x0a ? file.subarray(0, -1) : file;
  return decodeText(whole, encoding)
    .replace(/^\uFEFF+/, '')
    .replace(/[\r\n]\s*$/, '');
}

/** A secret without a byte order mark is UTF-16 if it has the zero bytes of ASCII characters. */
function unmarkedEncoding(file: Buffer): Encoding {
  const zerosAt = (parity: number): number => file.filter((byte, at) => byte === 0 && at % 2 === parity).length;
  const [even, odd] = [zerosAt(0), zerosAt(1)];
  // One zero byte is more likely the terminator of a C string.
  if (Math.max(even, odd) < 2) return 'utf-8';
  return odd > even ? 'utf-16le' : 'utf-16be';
}

/** `decodeSecret` without surrounding white space: for keys, tokens and PINs. */
export function decodeTrimmed(file: Buffer): string {
  return decodeSecret(file).trim();
}

/** Whether decoding succeeded. False for a binary file or another encoding, such as Windows-1252. */
export function isText(secret: string): boolean {
  return !secret.includes('\uFFFD') && !secret.includes('\0');
}

/** Reads as earlier CLI versions did: as UTF-8, keeping a byte order mark and dropping one line break. */
export function rawSecret(file: Buffer): string {
  return file.toString('utf8').replace(/\r?\n$/, '');
}

/** Reads a PIN from a Secret as earlier versions did. Differs from `decodeTrimmed` only for UTF-16. */
export function rawTrimmed(file: Buffer): string {
  return file.toString('utf8').trim();
}
