/**
 * Decodes a file in UTF-8 or UTF-16, dropping byte order marks and trailing blank lines. Spaces on the last line of
 * text are kept. Invalid bytes become U+FFFD.
 */
export function decodeSecret(file: Buffer): string {
  const encoding = encodingOf(file);
  // A Unix tool can append a one-byte line feed to a UTF-16 file.
  const whole = encoding !== 'utf-8' && file.length % 2 === 1 && file.at(-1) === 0x0a ? file.subarray(0, -1) : file;
  return new TextDecoder(encoding)
    .decode(whole)
    .replace(/^\uFEFF+/, '')
    .replace(/[\r\n]\s*$/, '');
}

/** Without a byte order mark, UTF-16 is detected by the zero bytes of its ASCII characters. */
export function encodingOf(file: Buffer): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (file[0] === 0xff && file[1] === 0xfe) return 'utf-16le';
  if (file[0] === 0xfe && file[1] === 0xff) return 'utf-16be';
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
