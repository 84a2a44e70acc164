/** Maximum number of remembered writes. An evicted entry only costs a redundant request. */
const MAX_REMEMBERED = 10_000;

/** Longer than any cache lag. Entries must expire because an etcd restore lowers the live resource versions. */
const REMEMBERED_MS = 300_000;

/**
 * Remembers this process's last write per object, until it expires or a newer version is observed. Prevents a repeated
 * write when the cache lags, or when the API server normalizes a value in a way that the comparison misses.
 */
export class OwnWrites<V> {
  readonly #writes = new Map<string, { version: string; value: V; at: number }>();
  readonly #now: () => number;

  constructor(now: () => number = Date.now) {
    this.#now = now;
  }

  /** @param version the resource version that the write produced */
  remember(key: string, version: string | undefined, value: V): void {
    if (version !== undefined) {
      this.#writes.delete(key);
      this.#writes.set(key, { version, value, at: this.#now() });
      if (this.#writes.size > MAX_REMEMBERED) {
        this.#writes.delete(this.#writes.keys().next().value!);
      }
    }
  }

  /** Returns the last write, unless it has expired or `version` is newer. */
  since(key: string, version: string | undefined): { version: string; value: V } | undefined {
    const write = this.#writes.get(key);
    if (write === undefined) return undefined;
    const isOld = this.#now() > write.at + REMEMBERED_MS;
    if (isOld || (version !== undefined && isNewer(version, write.version))) {
      this.#writes.delete(key);
      return undefined;
    }
    return write;
  }
}

/** Resource versions of one resource type are increasing decimal numbers (KEP-5504), so a longer one is newer. */
export function isNewer(version: string, than: string): boolean {
  return version.length === than.length ? version > than : version.length > than.length;
}
