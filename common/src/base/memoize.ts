import { hash } from 'node:crypto';

export interface Memoized<T> {
  (text: string): T;
  /** Caches a result that the caller already has. */
  seed(text: string, result: T): void;
}

/**
 * Caches the latest `limit` results of a pure function of a string. Only a hash of the string is kept, so that private
 * keys do not stay in memory. Exceptions are not cached. Callers must not modify a result.
 */
export function memoize<T>(compute: (text: string) => T, limit = 10_000): Memoized<T> {
  const results = new Map<string, T>();
  const keep = (key: string, result: T) => {
    if (results.size >= limit) results.delete(results.keys().next().value!);
    results.set(key, result);
  };
  const memoized = (text: string) => {
    const key = hash('sha256', text, 'base64');
    if (results.has(key)) return results.get(key)!;
    const result = compute(text);
    keep(key, result);
    return result;
  };
  return Object.assign(memoized, {
    seed: (text: string, result: T) => keep(hash('sha256', text, 'base64'), result),
  });
}
