import { hash } from 'node:crypto';
import { BoundedMap } from './bounded-map.ts';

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
  const results = new BoundedMap<string, T>(limit);
  const memoized = (text: string) => {
    const key = hash('sha256', text, 'base64');
    if (results.has(key)) return results.get(key)!;
    const result = compute(text);
    results.set(key, result);
    return result;
  };
  return Object.assign(memoized, {
    seed: (text: string, result: T) => void results.set(hash('sha256', text, 'base64'), result),
  });
}
