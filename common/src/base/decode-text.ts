/** Turns the bytes of a file into text (ADR 0082). */
import { getBOMEncoding, legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

export type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be' | 'windows-1252';

/**
 * Decodes a file by the "decode" algorithm of the WHATWG Encoding Standard. A byte order mark selects the encoding and
 * is dropped. Invalid bytes become U+FFFD.
 * @param unmarked the encoding of a file without a byte order mark
 */
export function decodeText(file: Uint8Array, unmarked: Encoding = 'utf-8'): string {
  return legacyHookDecode(file, unmarked);
}

/** Returns the encoding that the byte order mark names, or null. For a reader that has only the start of a file. */
export const markedEncoding: (start: Uint8Array) => Encoding | null = getBOMEncoding;
