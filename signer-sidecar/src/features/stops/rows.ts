/** SQL for the table `stops`, which has the latest state of each row in STOP_TABLES that changed recently. */
import type { Queries } from '../../adapters/store/store.ts';
import { SERVER } from '../../adapters/store/writable.ts';
import { quoted } from '../backup/dump.ts';
import { STOP_TABLES, type State } from './tables.ts';

export interface Stop {
  /** A key of STOP_TABLES. */
  readonly kind: string;
  /** JSON: the row's key columns. */
  readonly subject: string;
  /** JSON: the row's columns. */
  readonly state: string;
  readonly isRemoved: boolean;
  /** The database server that the change was made on. */
  readonly server: string;
  /** Microseconds since 1970, by that server's clock. */
  readonly at: number;
}

/** A position in one server's journal. */
export interface Cursor {
  readonly database: string;
  readonly server: string;
  /** The oldest database transaction that was still running. */
  readonly xid: string;
}

/** Limit for the states of one kind that a gateway keeps. The newest is kept whatever its size. */
export const BYTES_PER_KIND: number = 2 * 1024 * 1024;

/** SQL: the time of the oldest entry that is restored. The journal keeps entries twice as long. */
const OLDEST = "(extract(epoch FROM now() - interval '7 days') * 1000000)::bigint";

/** An advisory lock, so that gateways restore one at a time. See `LOCK` in migrate.ts. */
const LOCK = 7_202_649;

/** Returns the entries after `cursor`, or all if the server is another one. The oldest is first. */
export async function readStops(queries: Queries, cursor: Cursor | undefined): Promise<Cursor & { stops: Stop[] }> {
  const [row] = await queries.query<Cursor & { stops: Stop[] }>(
    `SELECT id AS database, ${SERVER} AS server, txid_snapshot_xmin(txid_current_snapshot())::text AS xid, (
       SELECT coalesce(json_agg(json_build_object('kind', kind, 'subject', subject, 'state', state,
         'isRemoved', is_removed, 'server', server, 'at', at) ORDER BY at), '[]')
       FROM (SELECT *, sum(octet_length(state)) OVER (PARTITION BY kind ORDER BY at DESC) - octet_length(state) AS newer
         FROM stops WHERE xid >= CASE WHEN ${SERVER} = $1 THEN $2::bigint ELSE 0 END) AS s
       WHERE newer < ${BYTES_PER_KIND}) AS stops
     FROM database_identity`,
    [cursor?.server ?? '', cursor?.xid ?? '0'],
    'stops-read',
  );
  return row!;
}

/**
 * Repeats the changes that the server lacks, and returns their number. A change that was made on this server is never
 * overwritten. Call it in a database transaction.
 */
export async function restoreStops(queries: Queries, stops: readonly Stop[]): Promise<number> {
  await queries.query("SELECT pg_advisory_xact_lock($1), set_config('quorum.restoring', 'on', true)", [LOCK]);
  const lost = await queries.query<Omit<Stop, 'server' | 'at'>>(
    `WITH lost AS (INSERT INTO stops AS s SELECT * FROM json_to_recordset($1::text::json)
         AS r (kind text, subject text, state text, "isRemoved" boolean, server text, at bigint) WHERE at > ${OLDEST}
       ON CONFLICT (kind, subject) DO UPDATE SET state = excluded.state, is_removed = excluded.is_removed,
         server = excluded.server, at = excluded.at, xid = excluded.xid
       WHERE s.at < excluded.at AND s.server <> ${SERVER} RETURNING *)
     SELECT kind, subject, state, is_removed AS "isRemoved" FROM lost ORDER BY array_position($2::text[], kind), at`,
    [JSON.stringify(stops), Object.keys(STOP_TABLES)],
  );
  for (const stop of lost) await repeatChange(queries, stop);
  return lost.length;
}

async function repeatChange(queries: Queries, stop: Omit<Stop, 'server' | 'at'>): Promise<void> {
  const { insertIf, afterChange } = STOP_TABLES[stop.kind]!;
  const state: State = JSON.parse(stop.state);
  const table = quoted(stop.kind);
  const record = `jsonb_populate_record(NULL::${table}, $1::text::jsonb) AS r`;
  const equal = (columns: State, prefix = '') =>
    Object.keys(columns).map((name) => `${prefix}${quoted(name)} = r.${quoted(name)}`);
  const isRow = equal(JSON.parse(stop.subject), 't.').join(' AND ');
  const run = async (sql: string) => (await queries.query(`${sql} RETURNING 1`, [stop.state])).length > 0;
  if (stop.isRemoved) await run(`DELETE FROM ${table} t USING ${record} WHERE ${isRow}`);
  else if (await run(`UPDATE ${table} t SET ${equal(state).join()} FROM ${record} WHERE ${isRow}`))
    await afterChange?.(queries, state);
  else if (insertIf !== undefined) await run(`INSERT INTO ${table} SELECT * FROM ${record} WHERE ${insertIf}`);
}
