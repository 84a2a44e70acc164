/** In-memory cache of recent wrong passwords, so that a client which repeats one costs no key derivation. */
import { createHmac, randomBytes } from 'node:crypto';
import { waitAtMost } from '@quorum-operator/common/base/timeout.ts';
import type { OpenProof } from '../../adapters/sealing/types.ts';

/** After this time, a repeated password is checked and audited again. */
const REMEMBER_MS = 900_000;
const MAX_ENTRIES = 10_000;
/** A request that hangs must not hold up others with the same password. A check takes about 0.15 s. */
const WAIT_MS = 3_000;

export class WrongPasswordCache {
  readonly #key = randomBytes(32);
  readonly #now: () => number;
  /** Expiry time by cache key, oldest first. */
  readonly #wrong = new Map<string, number>();
  readonly #checking = new Map<string, Promise<unknown>>();

  constructor(now: () => number) {
    this.#now = now;
  }

  /** The key covers the user and the wrapped key, so it changes when the password becomes valid. */
  cacheKey(proof: OpenProof): string {
    return createHmac('sha256', this.#key).update(JSON.stringify(proof)).digest('base64');
  }

  has(name: string): boolean {
    for (const [oldest, expiresAt] of this.#wrong) {
      if (expiresAt > this.#now() && this.#wrong.size <= MAX_ENTRIES) break;
      this.#wrong.delete(oldest);
    }
    return this.#wrong.has(name);
  }

  add(name: string): void {
    if (!this.#wrong.has(name)) this.#wrong.set(name, this.#now() + REMEMBER_MS);
  }

  /**
   * Runs `check` after any running check of the same password. Attempts count until their result is known, so a burst
   * of one wrong password would otherwise block the user meanwhile.
   */
  async afterFirst<T>(name: string, check: () => Promise<T>): Promise<T> {
    const first = this.#checking.get(name);
    if (first !== undefined) {
      await waitAtMost(first, WAIT_MS).catch(() => undefined);
      return check();
    }
    const checking = check().finally(() => this.#checking.delete(name));
    this.#checking.set(name, checking);
    return checking;
  }
}
