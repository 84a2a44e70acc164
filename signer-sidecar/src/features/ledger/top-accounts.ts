/** Counts transactions for a fixed number of accounts and sums the rest, so new accounts cannot flood the metrics. */
import type { TransactionKind } from './events.ts';

const OTHER = 'other';

interface Counts {
  public: number;
  private: number;
  marker: number;
}

/**
 * Estimates the busiest accounts with the space-saving algorithm (Metwally, Agrawal, El Abbadi 2005): a new account
 * replaces the lowest of `candidates` entries. An account gets a series once its estimate is twice the count of the
 * weakest series. Every transaction is counted in exactly one series.
 */
export class TopAccounts {
  readonly #series: number;
  readonly #candidates: number;
  readonly #estimates = new Map<string, number>();
  readonly #counted = new Map<string, Counts>();
  readonly #other: Counts = { public: 0, private: 0, marker: 0 };
  readonly #owed = new Map<string, number>();
  #floor = 1;

  constructor({ series = 20, candidates = 500 }: { series?: number; candidates?: number } = {}) {
    this.#series = series;
    this.#candidates = candidates;
  }

  add(account: string, kind: TransactionKind): void {
    const key = `${account} ${kind}`;
    const owed = this.#owed.size === 0 ? undefined : this.#owed.get(key);
    if (owed !== undefined) {
      if (owed === 1) this.#owed.delete(key);
      else this.#owed.set(key, owed - 1);
      return;
    }
    const counts = this.#counted.get(account) ?? this.#admit(account);
    counts[kind] += 1;
  }

  /** Records a transaction that a reorganization removed, so that it is not counted twice when it reappears. */
  takeBack(account: string, kind: TransactionKind): void {
    const key = `${account} ${kind}`;
    this.#owed.set(key, (this.#owed.get(key) ?? 0) + 1);
  }

  #admit(account: string): Counts {
    const estimate = this.#estimate(account);
    if (this.#counted.size < this.#series) return this.#open(account);
    const [weakest, counts] = this.#weakest();
    if (estimate < 2 * (counts.public + counts.private + counts.marker)) return this.#other;
    this.#counted.delete(weakest);
    for (const kind of ['public', 'private', 'marker'] as const) this.#other[kind] += counts[kind];
    return this.#open(account);
  }

  #open(account: string): Counts {
    const counts = { public: 0, private: 0, marker: 0 };
    this.#counted.set(account, counts);
    return counts;
  }

  #estimate(account: string): number {
    let base = this.#estimates.get(account);
    if (base === undefined) {
      base = 0;
      if (this.#estimates.size >= this.#candidates) {
        const [least, count] = this.#least();
        this.#estimates.delete(least);
        base = count;
      }
    }
    this.#estimates.set(account, base + 1);
    return base + 1;
  }

  /** The minimum never decreases, so the search can stop at an estimate that equals the previous minimum. */
  #least(): [string, number] {
    let found: [string, number] | undefined;
    for (const entry of this.#estimates) {
      if (found === undefined || entry[1] < found[1]) found = entry;
      if (found[1] <= this.#floor) break;
    }
    this.#floor = found![1];
    return found!;
  }

  #weakest(): [string, Counts] {
    let found: [string, Counts] | undefined;
    const sum = (counts: Counts) => counts.public + counts.private + counts.marker;
    for (const entry of this.#counted) if (found === undefined || sum(entry[1]) < sum(found[1])) found = entry;
    return found!;
  }

  *series(): Generator<{ account: string; kind: TransactionKind; count: number }> {
    for (const [account, counts] of [...this.#counted, [OTHER, this.#other] as const]) {
      for (const kind of ['public', 'private', 'marker'] as const) yield { account, kind, count: counts[kind] };
    }
  }
}
