/** Decodes parsed JSON by the rules of Go's encoding/json, and records what Go would reject or ignore. */

import { hex } from '../base/hex.ts';
import type { Json } from './genesis-json.ts';
import { isObject, number } from './json-members.ts';

/** A setting that GoQuorum rejects. `setting` is its path in genesis.json. */
export interface Rejection {
  readonly setting: string;
  readonly message: string;
}

export interface DecodeNotes {
  readonly rejected: Rejection[];
  /** Paths of keys that match no field. */
  readonly ignored: string[];
}

/** Decodes one value. Returns undefined for a value that Go treats as unset. */
export type Decoder<T> = (value: Json, path: string, notes: DecodeNotes) => T | undefined;
export type Decoded<D> = D extends Decoder<infer T> ? T : never;

function reject(notes: DecodeNotes, setting: string, expected: string): undefined {
  notes.rejected.push({ setting, message: `geth init rejects this value; write ${expected}` });
}

/** A quoted number is rejected but still read, so that the remaining checks see the intended value. */
export const integer: Decoder<number> = (value, path, notes) => {
  if (typeof value === 'number' && Number.isInteger(value) && value >= 0) return value;
  reject(notes, path, 'a whole number without quotes, sign, decimal point or exponent');
  return number(value);
};

export const boolean: Decoder<boolean> = (value, path, notes) =>
  typeof value === 'boolean' ? value : reject(notes, path, 'true or false without quotes');

export const string: Decoder<string> = (value, path, notes) =>
  typeof value === 'string' ? value : reject(notes, path, 'a string');

/** A string that matches `pattern`, returned in lower case. */
export function matching(pattern: RegExp, expected: string): Decoder<string> {
  return (value, path, notes) =>
    typeof value === 'string' && pattern.test(value) ? value.toLowerCase() : reject(notes, path, expected);
}

/** go-ethereum's HexOrDecimal64 and HexOrDecimal256, returned as hex with 0x. */
export function quantity(bits: 64n | 256n): Decoder<string> {
  return (value, path, notes) => {
    if (typeof value === 'string' && /^(0x[\da-f]{1,256}|\d{0,256})$/i.test(value) && BigInt(value) >> bits === 0n)
      return hex(BigInt(value));
    return reject(notes, path, `a number of at most ${bits} bits in quotes, such as "1000" or "0x3e8"`);
  };
}

/** Decodes a field that is not a pointer in Go, so that its zero value means unset. */
export function nonZero<T>(decode: Decoder<T>): Decoder<T> {
  return (value, path, notes) => {
    const decoded = decode(value, path, notes);
    return !decoded || (typeof decoded === 'string' && /^0x0*$/.test(decoded)) ? undefined : decoded;
  };
}

/** An empty list is the same as no list. */
export function list<T>(decode: Decoder<T>): Decoder<readonly T[]> {
  return (value, path, notes) => {
    if (!Array.isArray(value)) return reject(notes, path, 'a list');
    const entries = value.flatMap((entry, index) => decode(entry, `${path}[${index}]`, notes) ?? []);
    return entries.length > 0 ? entries : undefined;
  };
}

export function map<T>(decodeKey: Decoder<string>, decode: Decoder<T>): Decoder<ReadonlyMap<string, T>> {
  return (value, path, notes) => {
    if (!isObject(value)) return reject(notes, path, 'an object');
    const entries = new Map<string, T>();
    for (const [written, entry = null] of Object.entries(value)) {
      const key = decodeKey(written, `${path}.${written}`, notes);
      const decoded = decode(entry, `${path}.${written}`, notes);
      if (key !== undefined && decoded !== undefined) entries.set(key, decoded);
    }
    return entries;
  };
}

/**
 * Decodes a Go struct. Keys match case-insensitively, the last match wins, and `null` means unset.
 * @param required an example value for each field that must be present
 */
export function struct<F extends Record<string, Decoder<unknown>>>(
  fields: F,
  required: { readonly [K in keyof F]?: string } = {},
): Decoder<{ readonly [K in keyof F]?: Decoded<F[K]> | undefined }> {
  const names = new Map(Object.keys(fields).map((name) => [name.toLowerCase(), name]));
  return (value, path, notes) => {
    if (!isObject(value)) return reject(notes, path, 'an object');
    const at = (key: string) => (path === '' ? key : `${path}.${key}`);
    const decoded: Record<string, unknown> = {};
    for (const [key, entry = null] of Object.entries(value)) {
      const name = names.get(key.toLowerCase());
      if (name === undefined) notes.ignored.push(at(key));
      else if (entry !== null) decoded[name] = fields[name]!(entry, at(name), notes);
    }
    for (const [name, example] of Object.entries(required)) {
      if (!(name in decoded))
        notes.rejected.push({
          setting: at(name),
          message: `geth init requires this key, such as "${name}": ${example}`,
        });
    }
    return decoded as never;
  };
}
