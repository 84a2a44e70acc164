import { parseJson } from '@quorum-operator/common/base/json.ts';
import type { IssuersFileEntry } from '@quorum-operator/common/contracts/issuers-file.ts';

const ASYMMETRIC = new Set(['EC', 'RSA', 'OKP']);
/** Members that only private or symmetric keys have (RFC 7518, section 6). */
const PRIVATE_MEMBERS = ['d', 'p', 'q', 'dp', 'dq', 'qi', 'oth', 'k'];

/** Parses a JWK Set (RFC 7517). A problem names the entry and never quotes a value, which could be a private key. */
export function readJwks(text: string, source: string): JwksReading {
  // trim() also removes a byte order mark.
  const value = parseJson(text.trim());
  if (value === undefined) return { kind: 'invalid', source, problem: 'it is not JSON' };
  const keys = (value as { keys?: unknown } | null)?.keys;
  if (!Array.isArray(keys)) return { kind: 'invalid', source, problem: 'it has no "keys" array' };
  if (keys.length === 0) return { kind: 'invalid', source, problem: 'its "keys" array is empty' };
  for (const [index, key] of keys.entries()) {
    const problem = keyProblem(key);
    if (problem) return { kind: 'invalid', source, problem: `keys[${index}] ${problem}` };
  }
  return { kind: 'ok', jwks: { keys } };
}

export function keyProblem(key: unknown): string | undefined {
  if (typeof key !== 'object' || key === null) return 'is not an object';
  const members = key as Record<string, unknown>;
  if (typeof members.kty !== 'string' || !ASYMMETRIC.has(members.kty)) {
    return 'must have kty EC, RSA or OKP, because a symmetric key would let any verifier issue tokens';
  }
  if (PRIVATE_MEMBERS.some((name) => name in members)) {
    return 'contains a private key. Replace the exposed key, and publish only the public part';
  }
  if (['kid', 'alg'].some((name) => name in members && typeof members[name] !== 'string')) {
    return 'has a kid or alg that is not a string';
  }
  return undefined;
}

export type Jwks = IssuersFileEntry['jwks'];

export type JwksReading =
  | { readonly kind: 'ok'; readonly jwks: Jwks }
  /** `source` describes the origin in messages, such as "ConfigMap x, key y". */
  | { readonly kind: 'missing'; readonly source: string }
  | { readonly kind: 'invalid'; readonly source: string; readonly problem: string }
  /** No fetch has succeeded yet. */
  | { readonly kind: 'unfetched' };
