import type { Queries, Store } from '../../adapters/store/store.ts';
import type { BlockEvents, Previous } from './events.ts';
import { addLoggedGap, applyStart } from './gap-store.ts';
import type { Start } from './gaps.ts';
import { eventColumns, insert, STORE } from './store-sql.ts';
import type { ObservedEvent, RemovedBlocks, Scan, ScanKind } from './store-types.ts';
import { Sums } from './sums.ts';

const TABLES = ['ledger_blocks', 'ledger_transactions', 'ledger_events'] as const;

const UNIQUE_VIOLATION = '23505';

/** Thrown when another writer moved the cursor. Nothing was stored, and the cursor must be read again. */
export class CursorMovedError extends Error {
  override name = 'CursorMovedError';
}

export class OtherChainError extends Error {
  override name = 'OtherChainError';
}

/** Ends the name of a lease holder whose ledger is off. An observer takes the lease from such a holder at once. */
export const NOT_INDEXING = '/not-indexing';

export class LedgerStore {
  readonly sums: Sums;
  readonly #store: Store;
  readonly #months = new Set<string>();

  constructor(store: Store) {
    this.#store = store;
    this.sums = new Sums(store);
  }

  ready(): boolean {
    return this.#store.ready();
  }

  /**
   * Acquires or renews the lease, by the database's clock.
   * @param chain genesis and configuration hashes; a database belongs to one chain
   * @param earlier this chain's keys from before its transitions
   * @returns the term, which increases whenever the lease changes hands; undefined if another observer holds it
   * @throws OtherChainError
   */
  async lease(
    holder: string,
    chain: string,
    seconds: number,
    earlier: readonly string[] = [],
  ): Promise<number | undefined> {
    const known = [chain, ...earlier];
    const [row] = await this.#store.query<{ term: string | number }>(
      `INSERT INTO ledger_lease AS l (chain, holder, term, expires_at) VALUES ($2, $1, 1, now() + make_interval(secs => $3))
       ON CONFLICT (single) DO UPDATE SET holder = $1, expires_at = now() + make_interval(secs => $3),
         term = CASE WHEN l.holder = $1 THEN l.term ELSE l.term + 1 END
       WHERE l.chain = ANY($4::text[]) AND (l.holder = $1 OR l.expires_at <= now()
         OR (l.holder LIKE '%${NOT_INDEXING}' AND $1 NOT LIKE '%${NOT_INDEXING}'))
       RETURNING term`,
      [holder, chain, seconds, known],
      'ledger-lease',
    );
    if (row !== undefined) return Number(row.term);
    const [held] = await this.#store.query<{ chain: string }>('SELECT chain FROM ledger_lease');
    if (held !== undefined && !known.includes(held.chain))
      throw new OtherChainError('the database contains the ledger of another chain');
    return undefined;
  }

  async release(holder: string): Promise<void> {
    await this.#store.query('UPDATE ledger_lease SET expires_at = now() WHERE holder = $1', [holder]);
  }

  /** Returns the unfinished scans, head scan first. Creates the head scan if it is missing. */
  async scans(): Promise<Scan[]> {
    await this.#store.query(`INSERT INTO ledger_scans (kind, next_block) VALUES ('head', 0) ON CONFLICT DO NOTHING`);
    const rows = await this.#store.query<ScanRow>(
      `SELECT id, kind, next_block, last_block, previous, logged FROM ledger_scans WHERE done_at IS NULL
       ORDER BY (kind = 'head') DESC, id`,
    );
    return rows.map(toScan);
  }

  /** Moves the head scan to block `to` and creates a backfill scan for the skipped range. */
  async skipAhead(head: Scan, to: number): Promise<void> {
    await this.#store.transaction(async (queries) => {
      const moved = await queries.query(
        `UPDATE ledger_scans SET next_block = $1, previous = NULL WHERE id = $2 AND next_block = $3 RETURNING id`,
        [to, head.id, head.next],
      );
      if (moved.length === 0) throw new CursorMovedError('the scan cursor was moved by another writer');
      await queries.query(
        `INSERT INTO ledger_scans (kind, next_block, last_block, previous) VALUES ('fill', $1, $2, $3::jsonb)`,
        [head.next, to - 1, toJson(head.previous)],
      );
    });
  }

  applyStart(start: Start): Promise<void> {
    return this.#store.transaction((queries) => applyStart(queries, start));
  }

  /**
   * Advances the head scan past a batch without storing it, and leaves the batch to a backfill.
   * @throws CursorMovedError
   */
  defer(head: Scan, batch: readonly BlockEvents[]): Promise<void> {
    const last = batch.at(-1)!;
    return this.#store.transaction(async (queries) => {
      await storeAndAdvance(queries, [last.number + 1, toJson(previousOf(last)), head.id, head.next, '[]', '[]', '[]']);
      await addLoggedGap(queries, head.next, last.number, toJson(head.previous));
    });
  }

  /** @returns the scan's ID */
  async requestRescan(from: number, to: number): Promise<number> {
    const [row] = await this.#store.query<{ id: string | number }>(
      `INSERT INTO ledger_scans (kind, next_block, last_block) VALUES ('rescan', $1, $2) RETURNING id`,
      [from, to],
    );
    return Number(row!.id);
  }

  /**
   * Stores a batch and advances the cursor atomically.
   * @param kept the blocks to store; blocks past the retention period only advance the cursor
   * @returns the numbers of already stored blocks that were replaced, as in a rescan
   * @throws CursorMovedError
   */
  async write(scan: Scan, batch: readonly BlockEvents[], kept: readonly BlockEvents[]): Promise<Set<number>> {
    const last = batch.at(-1)!;
    for (const block of kept) await this.#ensureMonth(block.timestamp);
    const parameters = [
      last.number + 1,
      toJson(previousOf(last)),
      scan.id,
      scan.next,
      `[${kept.map(({ line }) => line).join(',')}]`,
      `[${kept
        .map(({ transactionLines }) => transactionLines.join(','))
        .filter((text) => text !== '')
        .join(',')}]`,
      `[${kept.flatMap(({ eventLines }) => eventLines).join(',')}]`,
    ];
    if (scan.kind !== 'rescan') {
      try {
        await storeAndAdvance(this.#store, parameters);
        return new Set();
      } catch (error) {
        // Two scans can overlap after a reorganization moved their boundary. Replace the existing rows then.
        if ((error as { code?: unknown }).code !== UNIQUE_VIOLATION) throw error;
      }
    }
    return this.#store.transaction(async (queries) => {
      const replaced = await removeBlocks(queries, batch[0]!.number, last.number);
      await storeAndAdvance(queries, parameters);
      return replaced;
    });
  }

  /** Deletes the reorganized blocks from `from` on and moves the scan back there. */
  async rewind(scan: Scan, from: number): Promise<RemovedBlocks> {
    return this.#store.transaction(async (queries) => {
      const [before] = await queries.query<BeforeRow>(
        `SELECT hash, extract(epoch FROM time) AS timestamp, proposer FROM ledger_blocks WHERE block = $1`,
        [from - 1],
      );
      const previous =
        before === undefined
          ? null
          : JSON.stringify({
              hash: before.hash,
              timestamp: Number(before.timestamp),
              proposer: before.proposer,
              validators: [],
            });
      const moved = await queries.query(
        `UPDATE ledger_scans SET next_block = $1, previous = $2::jsonb WHERE id = $3 AND next_block = $4 RETURNING id`,
        [from, previous, scan.id, scan.next],
      );
      if (moved.length === 0) throw new CursorMovedError('the scan cursor was moved by another writer');
      const transactions = await queries.query<RemovedBlocks['transactions'][0]>(
        `SELECT "from", kind, contract IS NOT NULL AS contract, status = 0 AS failed FROM ledger_transactions
         WHERE block BETWEEN $1 AND $2`,
        [from, scan.next - 1],
      );
      const blocks = await queries.query<RemovedBlocks['blocks'][0]>(
        `SELECT proposer, coalesce(round, 0) AS round, committers, missed, gas::text AS gas FROM ledger_blocks
         WHERE block BETWEEN $1 AND $2`,
        [from, scan.next - 1],
      );
      await removeBlocks(queries, from, scan.next - 1);
      return { blocks, transactions };
    });
  }

  async hashOf(block: number): Promise<string | undefined> {
    const [row] = await this.#store.query<{ hash: string }>('SELECT hash FROM ledger_blocks WHERE block = $1', [block]);
    return row?.hash;
  }

  async parentOf(block: number): Promise<string | undefined> {
    const [row] = await this.#store.query<{ parent: string }>('SELECT parent FROM ledger_blocks WHERE block = $1', [
      block,
    ]);
    return row?.parent;
  }

  async events(events: readonly ObservedEvent[]): Promise<void> {
    if (events.length === 0) return;
    for (const { time } of events) await this.#ensureMonth(Date.parse(time) / 1000);
    await this.#store.query(`${insert('ledger_events', eventColumns, '$1')} ON CONFLICT DO NOTHING`, [
      JSON.stringify(events),
    ]);
  }

  /** Returns the peers that a node was connected to, according to its stored events. */
  async peersOf(node: string): Promise<string[]> {
    const rows = await this.#store.query<{ subject: string }>(
      `SELECT subject FROM (
         SELECT DISTINCT ON (subject) subject, event FROM ledger_events
         WHERE node = $1 AND event IN ('peer_connected', 'peer_present', 'peer_lost') ORDER BY subject, time DESC, id DESC) AS l
       WHERE event <> 'peer_lost'`,
      [node],
    );
    return rows.map(({ subject }) => subject);
  }

  async members(
    members: readonly { id: string; address: string; node: string; organization: string; role: string }[],
  ): Promise<void> {
    await this.#store.query(
      `INSERT INTO ledger_members (id, address, node, organization, role)
       SELECT id, address, node, organization, role
       FROM json_to_recordset($1::json) AS x (id text, address text, node text, organization text, role text)
       ON CONFLICT (id) DO UPDATE SET address = excluded.address, node = excluded.node,
         organization = excluded.organization, role = excluded.role, seen_at = now()`,
      [JSON.stringify(members)],
    );
  }

  /** Drops the monthly partitions that ended more than `days` ago, and returns their names. */
  async retain(days: number, now: number = Date.now()): Promise<string[]> {
    const rows = await this.#store.query<{ name: string }>(
      `SELECT c.relname AS name FROM pg_inherits i JOIN pg_class c ON c.oid = i.inhrelid JOIN pg_class p ON p.oid = i.inhparent
       WHERE p.relname = ANY($1)`,
      [[...TABLES]],
    );
    const old = rows
      .map(({ name }) => name)
      .filter((name) => {
        const [year, month] = name.split('_').slice(-2).map(Number) as [number, number];
        return Date.UTC(year, month, 1) < now - days * 86_400_000;
      });
    for (const name of old) await this.#store.query(`DROP TABLE IF EXISTS ${name}`);
    this.#months.clear();
    await this.sums.dropExpired();
    return old.sort();
  }

  /** Returns the size of the ledger's tables and indexes on disk. */
  async bytes(): Promise<number> {
    const [row] = await this.#store.query<{ bytes: string | number }>(
      `SELECT sum(pg_total_relation_size(oid)) AS bytes FROM pg_class
       WHERE relkind = 'r' AND relname ~ '^ledger_' AND pg_table_is_visible(oid)`,
    );
    return Number(row!.bytes);
  }

  async #ensureMonth(timestamp: number): Promise<void> {
    const time = new Date(Math.min(timestamp * 1000, 253_402_300_799_000));
    const [year, month] = [time.getUTCFullYear(), time.getUTCMonth()];
    const name = `${String(year).padStart(4, '0')}_${String(month + 1).padStart(2, '0')}`;
    if (this.#months.has(name)) return;
    const [from, to] = [new Date(Date.UTC(year, month, 1)), new Date(Date.UTC(year, month + 1, 1))];
    const until = to.getUTCFullYear() > 9999 ? 'infinity' : to.toISOString();
    for (const table of TABLES) {
      const bounds = `FROM ('${from.toISOString()}') TO ('${until}')`;
      // Postgres checks IF NOT EXISTS before taking the lock, so another gateway may create the table meanwhile. The
      // server catches that error, because it would log an error that reached the client.
      await this.#store.query(
        `DO $$ BEGIN CREATE TABLE IF NOT EXISTS ${table}_${name} PARTITION OF ${table} FOR VALUES ${bounds};
         EXCEPTION WHEN duplicate_table OR unique_violation THEN NULL; END $$`,
      );
    }
    this.#months.add(name);
  }
}

interface ScanRow {
  id: string | number;
  kind: ScanKind;
  next_block: string | number;
  last_block: string | number | null;
  previous: Previous | null;
  logged: boolean;
}

interface BeforeRow {
  hash: string;
  timestamp: string | number;
  proposer: string;
}

function toScan({ id, kind, next_block, last_block, previous, logged }: ScanRow): Scan {
  return {
    id: Number(id),
    kind,
    next: Number(next_block),
    last: last_block === null ? undefined : Number(last_block),
    previous: previous ?? undefined,
    logged,
  };
}

export function previousOf({ hash, timestamp, sealing }: BlockEvents): Previous {
  return { hash, timestamp, proposer: sealing.proposer, validators: sealing.validators };
}

function toJson(value: object | undefined): string | null {
  return value === undefined ? null : JSON.stringify(value);
}

async function storeAndAdvance(queries: Queries, parameters: unknown[]): Promise<void> {
  if ((await queries.query(STORE, parameters)).length === 0)
    throw new CursorMovedError('the scan cursor was moved by another writer');
}

async function removeBlocks(queries: Queries, from: number, to: number): Promise<Set<number>> {
  const range = [from, to];
  const deleted = await queries.query<{ block: string | number }>(
    'DELETE FROM ledger_blocks WHERE block BETWEEN $1 AND $2 RETURNING block',
    range,
  );
  await queries.query('DELETE FROM ledger_transactions WHERE block BETWEEN $1 AND $2', range);
  await queries.query('DELETE FROM ledger_events WHERE block BETWEEN $1 AND $2', range);
  return new Set(deleted.map(({ block }) => Number(block)));
}
