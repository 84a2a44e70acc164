/** Keeps transactions in the order in which a client sent them, while they are prepared concurrently. */

export interface Turn {
  /** Resolves when every earlier request has queued for a nonce or finished. */
  reached: Promise<unknown>;
  /** Releases the next request. May be called more than once. */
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
