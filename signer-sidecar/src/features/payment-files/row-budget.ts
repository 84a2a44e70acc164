/** A small file counts as more rows, for its transfers in flight. */
const MIN_ROWS = 1_000;

/** Bounds the memory of a gateway's files. */
export class RowBudget {
  #free: number;

  constructor(rows: number) {
    this.#free = rows;
  }

  /** @returns undefined if the rows do not fit now */
  take(count: number): Disposable | undefined {
    const rows = Math.max(count, MIN_ROWS);
    if (rows > this.#free) return undefined;
    this.#free -= rows;
    return {
      [Symbol.dispose]: () => {
        this.#free += rows;
      },
    };
  }
}
