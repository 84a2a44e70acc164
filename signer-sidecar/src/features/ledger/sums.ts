/** The hourly and daily sums from which reports are answered. Hours are given as Unix time in seconds. */
import type { Queries } from '../../adapters/store/store.ts';

export class Sums {
  readonly #store: Queries;

  constructor(store: Queries) {
    this.#store = store;
  }

  async staleHours(): Promise<number> {
    const [row] = await this.#store.query<{ hours: string | number }>(
      'SELECT count(*) AS hours FROM ledger_stale_hours',
    );
    return Number(row!.hours);
  }

  async newestStaleHour(except: readonly number[]): Promise<number | undefined> {
    const [row] = await this.#store.query<{ start: string | number }>(
      `SELECT extract(epoch FROM hour)::bigint AS start FROM ledger_stale_hours
       WHERE extract(epoch FROM hour)::bigint <> ALL($1::bigint[]) ORDER BY hour DESC LIMIT 1`,
      [except],
    );
    return row && Number(row.start);
  }

  async summarize(hour: number): Promise<void> {
    await this.#store.query('SELECT ledger_summarize(to_timestamp($1))', [hour]);
  }

  /** Deletes the sums of the months before the first stored block, whichever gateway dropped those months. */
  async dropExpired(): Promise<void> {
    await this.#store.query(
      `WITH held AS (
         SELECT coalesce((SELECT date_trunc('month', time, 'UTC') FROM ledger_blocks ORDER BY block LIMIT 1), 'infinity') AS since),
       validators AS (DELETE FROM ledger_validator_sums WHERE hours IN (1, 24) AND start < (SELECT since FROM held)),
       accounts AS (DELETE FROM ledger_account_sums WHERE hours IN (1, 24) AND start < (SELECT since FROM held))
       DELETE FROM ledger_stale_hours WHERE hour < (SELECT since FROM held)`,
    );
  }
}
