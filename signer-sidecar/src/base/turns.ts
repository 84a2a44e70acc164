/** Keeps transactions in the order in which a client sent them, while they are prepared concurrently. */

/** One request's place in line. */
export interface Turn {
  /** Resolves when every request before this one has queued for a nonce or has ended. */
  reached: Promise<unknown>;
  /** Lets the next request go. May be called more than once. */
  pass(): void;
}

export class Turns {
  #last: Promise<unknown> = Promise.resolve();

  next(): Turn {
    const reached = this.#last;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#last = reached.then(() => promise);
    return { reached, pass: resolve };
  }
}
