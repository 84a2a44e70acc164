import { setImmediate } from 'node:timers/promises';
import type { Store } from './store.ts';

/** Any plan is cheap for a smaller table. */
const MIN_BYTES = 2 ** 20;
/** Postgres samples 300 rows for each unit. The default of 100 would block the process for seconds. */
const TARGET = 5;

/** Runs ANALYZE for the embedded database, which has no autovacuum. Without statistics, Postgres reads whole tables for a join. */
export class TableStatistics {
  readonly #store: Store;
  /** The size of each table when it was last analyzed. */
  readonly #bytes = new Map<string, number>();

  constructor(store: Store) {
    this.#store = store;
  }

  /** Analyzes the tables that this process has not analyzed, or that have doubled since. */
  async update(): Promise<void> {
    // A list of columns leaves out the expressions of indexes, which are slow to compute.
    const tables = await this.#store.query<{ name: string; bytes: number; columns: string }>(
      `SELECT oid::regclass::text AS name, pg_relation_size(oid)::float8 AS bytes,
         (SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped) AS columns
       FROM pg_class c WHERE relkind = 'r' AND relnamespace = current_schema()::regnamespace AND pg_relation_size(oid) >= ${MIN_BYTES}`,
    );
    for (const { name, bytes, columns } of tables) {
      if (bytes < 2 * (this.#bytes.get(name) ?? 0)) continue;
      this.#bytes.set(name, bytes);
      await this.#store.transaction(async (queries) => {
        await queries.query(`SET LOCAL default_statistics_target = ${TARGET}`);
        await queries.query(`ANALYZE ${name} (${columns})`);
      });
      await setImmediate();
    }
  }
}
