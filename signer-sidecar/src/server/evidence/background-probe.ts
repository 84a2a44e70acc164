const EVERY_MS = 300_000;
/** Shorter interval after a bad result, which may stem from a component that was still starting. */
const RETRY_MS = 25_000;

/** For probes that are expensive, or noisy on another server. Callers get the previous result and never wait. */
export class BackgroundProbe<T> {
  readonly #work: () => Promise<T>;
  readonly #isGood: (found: T) => boolean;
  #found: T | undefined;
  #endedAt = Number.NEGATIVE_INFINITY;
  #running = false;

  constructor(work: () => Promise<T>, isGood: (found: T) => boolean) {
    this.#work = work;
    this.#isGood = isGood;
  }

  /** Returns the last result, which carries its own timestamp, and starts a run if one is due. */
  latest(): T | undefined {
    const good = this.#found !== undefined && this.#isGood(this.#found);
    const due = performance.now() - this.#endedAt > (good ? EVERY_MS : RETRY_MS);
    if (due && !this.#running) void this.#try();
    return this.#found;
  }

  async #try(): Promise<void> {
    this.#running = true;
    try {
      this.#found = await this.#work();
      this.#endedAt = performance.now();
    } catch {
      // The next call of `latest` retries.
    } finally {
      this.#running = false;
    }
  }
}
