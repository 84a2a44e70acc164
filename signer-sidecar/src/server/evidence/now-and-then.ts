/** Milliseconds between two tries. */
const EVERY_MS = 300_000;
/** What did not come out well may have been tried while something was still starting. */
const AGAIN_MS = 25_000;

/** What is too dear, or too loud at somebody else's server, to be tried with each look. Nobody waits for it: it is told with the next look. */
export class NowAndThen<T> {
  readonly #work: () => Promise<T>;
  readonly #isGood: (found: T) => boolean;
  #found: T | undefined;
  #endedAt = Number.NEGATIVE_INFINITY;
  #running = false;

  constructor(work: () => Promise<T>, isGood: (found: T) => boolean) {
    this.#work = work;
    this.#isGood = isGood;
  }

  /** What the last try has found; it says itself of when it is. */
  latest(): T | undefined {
    const good = this.#found !== undefined && this.#isGood(this.#found);
    const due = performance.now() - this.#endedAt > (good ? EVERY_MS : AGAIN_MS);
    if (due && !this.#running) void this.#try();
    return this.#found;
  }

  async #try(): Promise<void> {
    this.#running = true;
    try {
      this.#found = await this.#work();
      this.#endedAt = performance.now();
    } catch {
      // the next look tries again
    } finally {
      this.#running = false;
    }
  }
}
