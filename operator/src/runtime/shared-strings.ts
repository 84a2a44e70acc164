/** Shorter strings are not worth deduplicating. */
const MIN_SHARED_LENGTH = 2_048;

/**
 * Interns long strings that many cached objects have in common. Equal strings from different API responses are
 * otherwise separate copies in memory. Only the most recently used strings are kept.
 */
export class SharedStrings {
  readonly #texts = new Map<string, string>();
  readonly #limit: number;

  constructor(limit = 256) {
    this.#limit = limit;
  }

  share(text: string): string {
    if (text.length < MIN_SHARED_LENGTH) {
      return text;
    }
    const known = this.#texts.get(text) ?? text;
    this.#texts.delete(text);
    this.#texts.set(known, known);
    if (this.#texts.size > this.#limit) {
      this.#texts.delete(this.#texts.keys().next().value!);
    }
    return known;
  }

  shareValues<T extends object>(values: T): T {
    const entries = Object.entries(values);
    return entries.some(([, value]) => typeof value === 'string' && value.length >= MIN_SHARED_LENGTH)
      ? (Object.fromEntries(
          entries.map(([name, value]) => [name, typeof value === 'string' ? this.share(value) : value]),
        ) as T)
      : values;
  }
}
