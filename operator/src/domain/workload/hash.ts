import { createHash } from 'node:crypto';
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';

/** JSON whose object members are sorted by name, so that equal values give equal text. Undefined members are left out. */
export function stableJson(value: unknown, indent?: number): string {
  const text = sortedJson(value);
  return indent === undefined ? text : JSON.stringify(JSON.parse(text), null, indent);
}

/** First 8 hex digits of the SHA-256 of texts: the suffix of immutable, hash-named objects. */
export function shortHash(...texts: readonly string[]): string {
  const hash = createHash('sha256');
  // The length in front keeps ('ab','c') and ('a','bc') apart.
  for (const text of texts) hash.update(`${text.length}:`).update(text);
  return hash.digest('hex').slice(0, 8);
}
