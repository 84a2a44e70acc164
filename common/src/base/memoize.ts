import { hash } from 'node:crypto';

export interface Memoized<T> {
  (text: string): T;
  /** Takes a result that is known already, so that it need not be computed. */
  know(text: string, result: T): void;
}

/**
 * Remembers the results of a pure function of a text, the latest `limit` of them. Only a hash of the text is kept, so that
 * a key does not live on in memory. What throws is computed again each time. Callers must not change a result.
 */
export function memoize<T>(compute: (text: string) => T, limit = 10_000): Memoized<T> {
  const results = new Map<string, T>();
  const keep = (key: string, result: T) => {
    if (results.size >= limit) results.delete(results.keys().next().value!);
    results.set(key, result);
  };
  const remembering = (text: string) => {
    const key = hash('sha256', text, 'base64');
    if (results.has(key)) return results.get(key)!;
    const result = compute(text);
    keep(key, result);
    return result;
  };
  return Object.assign(remembering, {
    know: (text: string, result: T) => keep(hash('sha256', text, 'base64'), result),
  });
}
