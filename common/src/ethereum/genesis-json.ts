import { createHash } from 'node:crypto';
import { sortedJson } from '../base/canonical-json.ts';

/** A value that JSON can hold. */
export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json | undefined };

/**
 * The text of a genesis or member directory. Keys that are array indexes come first, in numeric order ("9" before "10"), as in any
 * JavaScript object: the checksums of running networks were taken in that order.
 */
export function canonicalJson(value: Json): string {
  return JSON.stringify(JSON.parse(sortedJson(value)));
}

/** SHA-256 of a text in UTF-8, 64 lower-case hex digits. */
export function sha256Hex(text: string): string {
  return createHash('sha256').update(text, 'utf8').digest('hex');
}
