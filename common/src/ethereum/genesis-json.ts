import { createHash } from 'node:crypto';
import { sortedJson } from '../base/canonical-json.ts';

export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json | undefined };

/**
 * Serializes a genesis or member directory. Keys that are array indexes come first in numeric order ("9" before "10"),
 * as in any JavaScript object. The checksums of running networks depend on that order.
 */
export function canonicalJson(value: Json): string {
  return JSON.stringify(JSON.parse(sortedJson(value)));
}

/** SHA-256 of a text in UTF-8, 64 lower-case hex digits. */
export function sha256Hex(text: string): string {
  return createHash('sha256').update(text, 'utf8').digest('hex');
}
