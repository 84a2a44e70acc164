/**
 * A long-lived map that gains and loses an entry with each request.
 *
 * V8 rehashes such a Map constantly. Each discarded table keeps its entries until the next full collection, so finished
 * requests would be promoted to the old generation. This map keeps each value in a cell and empties the cell on removal.
 * Keys are still retained, so they must be small or long-lived.
 */
export class InFlightMap<Key, Value> {
  readonly #cells = new Map<Key, { value: Value | undefined }>();

  get size(): number {
    return this.#cells.size;
  }

  get(key: Key): Value | undefined {
    return this.#cells.get(key)?.value;
  }

  set(key: Key, value: Value): void {
    const cell = this.#cells.get(key);
    if (cell === undefined) this.#cells.set(key, { value });
    else cell.value = value;
  }

  delete(key: Key): void {
    const cell = this.#cells.get(key);
    if (cell === undefined) return;
    cell.value = undefined;
    this.#cells.delete(key);
  }

  keys(): MapIterator<Key> {
    return this.#cells.keys();
  }

  *[Symbol.iterator](): Generator<[Key, Value]> {
    for (const [key, { value }] of this.#cells) yield [key, value as Value];
  }
}
