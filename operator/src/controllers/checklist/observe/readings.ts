import type { Reading } from '../../../domain/backup/looks.ts';
import { AGE } from '../control.ts';

/**
 * What was read last, by name. A look that fails leaves the one before in place as long as that counts: a pod that restarts is not
 * a control that fails. After that the failure is what is known.
 */
export class Readings {
  readonly #now: () => Date;
  readonly #kept = new Map<string, { reading: Reading<unknown>; used: number }>();
  #round = 0;

  constructor(now: () => Date) {
    this.#now = now;
  }

  /** Looks, and remembers. Never rejects. */
  async look<T>(name: string, how: () => Promise<T>, keepSeconds: number = AGE.look): Promise<Reading<T>> {
    let reading: Reading<T>;
    try {
      reading = { at: this.#now(), value: await how() };
    } catch (error) {
      const failed: Reading<T> = { at: this.#now(), error: messageOf(error) };
      const before = this.#kept.get(name)?.reading as Reading<T> | undefined;
      const good = before !== undefined && 'value' in before && this.#age(before.at) <= keepSeconds;
      reading = good ? before : failed;
    }
    this.#kept.set(name, { reading, used: this.#round });
    return reading;
  }

  /** What was read last, if it is younger than that; else looks. */
  async atMost<T>(name: string, seconds: number, how: () => Promise<T>): Promise<Reading<T>> {
    const known = this.#kept.get(name);
    if (known !== undefined && 'value' in known.reading && this.#age(known.reading.at) < seconds) {
      known.used = this.#round;
      return known.reading as Reading<T>;
    }
    return this.look(name, how);
  }

  /** Ends a round; what nobody asked for in the last ten is forgotten. */
  endRound(): void {
    this.#round += 1;
    for (const [name, { used }] of this.#kept) if (this.#round - used > 10) this.#kept.delete(name);
  }

  #age(at: Date): number {
    return (this.#now().getTime() - at.getTime()) / 1000;
  }
}

function messageOf(error: unknown): string {
  return (error instanceof Error ? error.message : String(error)).slice(0, 300);
}
