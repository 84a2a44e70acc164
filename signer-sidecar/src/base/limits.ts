interface Bucket {
  tokens: number;
  at: number;
}

export class RateLimiter {
  readonly #perSecond: number;
  readonly #burst: number;
  readonly #maxKeys: number;
  readonly #now: () => number;
  /** Least recently used first. */
  readonly #buckets = new Map<string, Bucket>();

  /** @param options.now milliseconds, monotonic */
  constructor(options: { perSecond: number; burst: number; maxKeys?: number; now?: () => number }) {
    this.#perSecond = options.perSecond;
    this.#burst = options.burst;
    this.#maxKeys = options.maxKeys ?? 10_000;
    this.#now = options.now ?? (() => performance.now());
  }

  /**
   * Takes `cost` tokens from the bucket of `key`. The cost is capped at the burst, so that any request can pass.
   * @returns 0 on success, otherwise the whole seconds to wait (at least 1), with nothing taken
   */
  take(key: string, cost = 1): number {
    const now = this.#now();
    const needed = Math.min(cost, this.#burst);
    const bucket = this.#buckets.get(key) ?? { tokens: this.#burst, at: now };
    bucket.tokens = Math.min(this.#burst, bucket.tokens + ((now - bucket.at) / 1000) * this.#perSecond);
    bucket.at = now;
    // Reordering leaves garbage that only a full collection frees, so do it only when eviction is near.
    if (this.#buckets.size > this.#maxKeys / 2) this.#buckets.delete(key);
    this.#buckets.set(key, bucket);
    this.#forget();
    if (bucket.tokens < needed) return Math.max(1, Math.ceil((needed - bucket.tokens) / this.#perSecond));
    bucket.tokens -= needed;
    return 0;
  }

  refund(key: string): void {
    const bucket = this.#buckets.get(key);
    if (bucket !== undefined) bucket.tokens = Math.min(this.#burst, bucket.tokens + 1);
  }

  get size(): number {
    return this.#buckets.size;
  }

  #forget(): void {
    if (this.#buckets.size <= this.#maxKeys) return;
    const [oldest] = this.#buckets.keys();
    if (oldest !== undefined) this.#buckets.delete(oldest);
  }
}

/** A user who holds this many times the number of free slots gets no more. */
const SHARE = 3;

/**
 * Counts work in flight, up to a limit. A single user can hold three quarters of it. Shares shrink as more users
 * compete, so that some room is left for the next user.
 */
export class InFlight {
  readonly limit: number;
  #count = 0;
  /** Slots per user. Entries at zero are kept for a while, because a Map that grows and shrinks leaves garbage. */
  readonly #held = new Map<string, number>();

  constructor(limit: number) {
    this.limit = limit;
  }

  get count(): number {
    return this.#count;
  }

  /**
   * Takes a slot. Each success must be followed by one `leave`.
   * @param user if absent, only the total limit applies
   * @returns false if the limit or the user's share is reached
   */
  enter(user?: string): boolean {
    const free = this.limit - this.#count;
    if (free <= 0) return false;
    if (user !== undefined) {
      const held = this.#held.get(user) ?? 0;
      if (held >= SHARE * free) return false;
      this.#held.set(user, held + 1);
      if (this.#held.size > 2 * this.limit) this.#forget();
    }
    this.#count += 1;
    return true;
  }

  leave(user?: string): void {
    if (user !== undefined) this.#held.set(user, this.#held.get(user)! - 1);
    this.#count -= 1;
  }

  #forget(): void {
    for (const [user, held] of this.#held) if (held === 0) this.#held.delete(user);
  }
}
