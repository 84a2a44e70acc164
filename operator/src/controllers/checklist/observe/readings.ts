import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import { MAX_AGE } from '../control.ts';

/**
 * Caches the latest reading by name. After a failed read, the previous reading is used until it expires, so that a pod
 * restart does not fail a control. After that, the error is returned.
 */
export class Readings {
  readonly #now: () => Date;
  readonly #cache = new Map<string, { reading: Reading<unknown>; used: number }>();
  #round = 0;

  constructor(now: () => Date) {
    this.#now = now;
  }

  /** Never rejects. */
  async read<T>(name: string, load: () => Promise<T>, keepSeconds: number = MAX_AGE.observation): Promise<Reading<T>> {
    let reading: Reading<T>;
    try {
      reading = { at: this.#now(), value: await load() };
    } catch (error) {
      const failed: Reading<T> = { at: this.#now(), error: messageOf(error).slice(0, 300) };
      const before = this.#cache.get(name)?.reading as Reading<T> | undefined;
      const good = before !== undefined && 'value' in before && this.#age(before.at) <= keepSeconds;
      reading = good ? before : failed;
    }
    this.#cache.set(name, { reading, used: this.#round });
    return reading;
  }

  async readCached<T>(name: string, seconds: number, load: () => Promise<T>): Promise<Reading<T>> {
    const known = this.#cache.get(name);
    if (known !== undefined && 'value' in known.reading && this.#age(known.reading.at) < seconds) {
      known.used = this.#round;
      return known.reading as Reading<T>;
    }
    return this.read(name, load);
  }

  endRound(): void {
    this.#round += 1;
    for (const [name, { used }] of this.#cache) if (this.#round - used > 10) this.#cache.delete(name);
  }

  #age(at: Date): number {
    return (this.#now().getTime() - at.getTime()) / 1000;
  }
}
