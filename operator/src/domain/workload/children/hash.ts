import { createHash } from 'node:crypto';
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';

/** Serializes JSON with sorted keys, so that equal values give equal text. Omits undefined members. */
export function stableJson(value: unknown, indent?: number): string {
  const text = sortedJson(value);
  return indent === undefined ? text : JSON.stringify(JSON.parse(text), null, indent);
}

/** Returns the first 8 hex digits of the texts' SHA-256, used as the suffix of immutable objects. */
export function shortHash(...texts: readonly string[]): string {
  const hash = createHash('sha256');
  // The length prefix distinguishes ('ab','c') from ('a','bc').
  for (const text of texts) hash.update(`${text.length}:`).update(text);
  return hash.digest('hex').slice(0, 8);
}
