export interface Pending {
  priority: number;
  /** Due time, in ms of the queue's clock. */
  at: number;
}

export interface Delayed extends Pending {
  key: string;
}

/** Binary min-heap by due time, with one live entry per key. Replaced entries are dropped when they reach the top. */
export class DelayHeap {
  readonly #heap: Delayed[] = [];
  readonly #current = new Map<string, Delayed>();

  get size(): number {
    return this.#current.size;
  }

  get(key: string): Delayed | undefined {
    return this.#current.get(key);
  }

  set(entry: Delayed): void {
    const existing = this.#current.get(entry.key);
    if (existing !== undefined && existing.at === entry.at) {
      existing.priority = entry.priority;
      return;
    }
    this.#current.set(entry.key, entry);
    this.#push(entry);
    this.#compact();
  }

  delete(key: string): void {
    this.#current.delete(key);
  }

  first(): Delayed | undefined {
    while (this.#heap.length > 0 && this.#current.get(this.#heap[0]!.key) !== this.#heap[0]) {
      this.#pop();
    }
    return this.#heap[0];
  }

  /** Drops replaced entries. Keys are re-added far more often than delays expire, so they would accumulate. */
  #compact(): void {
    if (this.#heap.length > 64 && this.#heap.length > 2 * this.#current.size) {
      const live = this.#heap.filter((entry) => this.#current.get(entry.key) === entry);
      this.#heap.length = 0;
      for (const entry of live) {
        this.#push(entry);
      }
    }
  }

  #push(entry: Delayed): void {
    const heap = this.#heap;
    let index = heap.push(entry) - 1;
    while (index > 0) {
      const parent = (index - 1) >> 1;
      if (heap[parent]!.at <= entry.at) {
        break;
      }
      heap[index] = heap[parent]!;
      index = parent;
    }
    heap[index] = entry;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop()!;
    if (heap.length === 0) {
      return;
    }
    let index = 0;
    for (;;) {
      let child = 2 * index + 1;
      if (child >= heap.length) {
        break;
      }
      if (child + 1 < heap.length && heap[child + 1]!.at < heap[child]!.at) {
        child += 1;
      }
      if (heap[child]!.at >= last.at) {
        break;
      }
      heap[index] = heap[child]!;
      index = child;
    }
    heap[index] = last;
  }
}
