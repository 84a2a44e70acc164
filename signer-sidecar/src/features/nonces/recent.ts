/** An in-memory copy of this gateway's latest transactions, in case a failover loses them. */
import type { NewTransaction } from '../transactions/rows.ts';

/** The rows that one database transaction stored. */
export interface RecentBatch {
  readonly rows: readonly NewTransaction[];
  /** False if COMMIT got no response, in which case this gateway has not sent the transactions. */
  confirmed: boolean;
  /** The database server that has the rows, or was last found not to need them. */
  server: string;
}

const KEEP_MS = 600_000;
const KEEP_BYTES = 16 * 1024 * 1024;
/** Estimated size of a row, not counting its signed bytes. */
const ROW_BYTES = 512;

export class RecentTransactions {
  readonly #kept = new Map<RecentBatch, { at: number; bytes: number }>();
  #bytes = 0;

  /** Drops the oldest batches beyond the limits. `now` is in milliseconds. */
  add(batch: RecentBatch, now: number): void {
    const bytes = batch.rows.reduce((sum, { raw }) => sum + raw.length + ROW_BYTES, 0);
    for (const [oldest, kept] of this.#kept) {
      if (now - kept.at <= KEEP_MS && this.#bytes + bytes <= KEEP_BYTES) break;
      this.#kept.delete(oldest);
      this.#bytes -= kept.bytes;
    }
    this.#kept.set(batch, { at: now, bytes });
    this.#bytes += bytes;
  }

  /** Oldest first. */
  notOn(server: string): RecentBatch[] {
    return [...this.#kept.keys()].filter((batch) => batch.server !== server);
  }
}
