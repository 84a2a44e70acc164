/** Shorter texts are not worth a look. */
const WORTHWHILE = 2_048;

/**
 * Long texts that many objects hold alike: each is kept once. Texts from different answers of the API server are different
 * strings in memory however equal they are. The texts met last are remembered, so nothing piles up.
 */
export class SharedStrings {
  readonly #texts = new Map<string, string>();
  readonly #limit: number;

  /** @param limit texts that are remembered */
  constructor(limit = 256) {
    this.#limit = limit;
  }

  /** An equal text, perhaps the very one that others hold. */
  share(text: string): string {
    if (text.length < WORTHWHILE) {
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

  /** The values of a map, each shared; what is no text stays as it is. */
  shareValues<T extends object>(values: T): T {
    const entries = Object.entries(values);
    return entries.some(([, value]) => typeof value === 'string' && value.length >= WORTHWHILE)
      ? (Object.fromEntries(
          entries.map(([name, value]) => [name, typeof value === 'string' ? this.share(value) : value]),
        ) as T)
      : values;
  }
}
