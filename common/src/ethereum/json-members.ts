import type { Json } from './genesis-json.ts';

export type JsonObject = { readonly [key: string]: Json | undefined };

/** Looks up a member as Go's JSON decoder does: the exact key first, then a case-insensitive match. */
export function member(object: JsonObject, key: string): Json | undefined {
  if (Object.hasOwn(object, key)) return object[key];
  const lower = key.toLowerCase();
  const found = Object.keys(object).find((candidate) => candidate.toLowerCase() === lower);
  return found === undefined ? undefined : object[found];
}

/** Parses an integer from a number, a decimal string or 0x hex. Returns undefined unless it is a safe integer. */
export function number(value: Json | undefined): number | undefined {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? value : undefined;
  if (typeof value !== 'string' || !/^(0x[0-9a-fA-F]+|\d+)$/.test(value)) return undefined;
  const parsed = Number(BigInt(value));
  return Number.isSafeInteger(parsed) ? parsed : undefined;
}

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
