/** SQL for the table `database_identity`, which has one row. */
import { randomUUID } from 'node:crypto';
import type { Queries } from '../../adapters/store/store.ts';

export const IDENTITY_TABLE = 'database_identity';

export interface IdentityRow {
  readonly id: string;
  readonly replaces: string | null;
  /** Whether the database comes from a dump, and no gateway has accepted it yet. */
  readonly loaded: boolean;
  /** The id of the database that the dump was taken from. */
  readonly loadedFrom: string | null;
  /** Whether the database has been compared with the chain, or needs no comparison. */
  readonly compared: boolean;
  readonly closed: boolean;
  /** Modification time, in milliseconds, of the file that last changed `closed`. */
  readonly switchedAt: number;
  /** The migration that a gateway must have to write. It is 0 in a schema without the fence. */
  readonly minWriter: number;
  /** Addresses of the registered accounts. */
  readonly accounts: readonly string[];
}

/** `unnamed` is a schema of a release without identities. */
export type Found = 'empty' | 'unnamed' | IdentityRow;

export async function readIdentity(queries: Queries): Promise<Found> {
  const [tables] = await queries.query<{ migrated: boolean; named: boolean }>(
    "SELECT to_regclass('schema_migrations') IS NOT NULL AS migrated, to_regclass('database_identity') IS NOT NULL AS named",
  );
  if (!tables!.named) return tables!.migrated ? 'unnamed' : 'empty';
  return readIdentityRow(queries);
}

/** Throws if the table is missing. */
export async function readIdentityRow(queries: Queries, statement?: string): Promise<Found> {
  const [row] = await queries.query<IdentityRow>(
    `SELECT id, replaces, loaded, loaded_from AS "loadedFrom", compared, closed, switched_at AS "switchedAt",
       coalesce(to_jsonb(i) ->> 'min_writer', '0')::integer AS "minWriter",
       ARRAY(SELECT address FROM accounts) AS accounts FROM database_identity i`,
    [],
    statement,
  );
  return row ?? 'unnamed';
}

/** Gives a loaded database a new id, so that the database of the dump can never pass for it. */
export async function markLoaded(queries: Queries, loadedFrom: string | undefined): Promise<void> {
  await queries.query(
    'UPDATE database_identity SET id = $1, replaces = NULL, loaded = true, loaded_from = $2, compared = false',
    [randomUUID(), loadedFrom ?? null],
  );
}

export async function markAccepted(queries: Queries, replaces: string | undefined): Promise<void> {
  await queries.query('UPDATE database_identity SET loaded = false, replaces = $1 WHERE loaded', [replaces ?? null]);
}

/** Requires a comparison with the chain, unless the database has never been used. */
export async function markUncompared(queries: Queries): Promise<void> {
  await queries.query(
    'UPDATE database_identity SET compared = false WHERE EXISTS (SELECT FROM organizations) OR EXISTS (SELECT FROM transactions)',
  );
}

/** @returns false if another gateway has finished the comparison first */
export async function markCompared(queries: Queries, id: string): Promise<boolean> {
  const sql = 'UPDATE database_identity SET compared = true WHERE id = $1 AND NOT compared RETURNING 1';
  return (await queries.query(sql, [id])).length > 0;
}

/** Lists the tables that hold the signer's records, which are those that closing protects. */
export async function recordTables(queries: Queries): Promise<string[]> {
  const rows = await queries.query<{ name: string }>(
    "SELECT tgrelid::regclass::text AS name FROM pg_trigger WHERE tgfoid = 'refuse_if_closed'::regproc ORDER BY 1",
  );
  return rows.map(({ name }) => name);
}

/**
 * Closes or reopens the database, in the caller's transaction. The locks wait for every transaction that has written,
 * so a write is either committed before the mark or refused by the trigger.
 * @param at modification time of the file that asks for it
 */
export async function setClosed(queries: Queries, closed: boolean, at: number): Promise<void> {
  if (closed) {
    await queries.query("SET LOCAL lock_timeout = '5s'");
    // A signature holds a row of nonces, and writes the audit log on a second connection. Let it finish first.
    await queries.query('LOCK TABLE nonces IN EXCLUSIVE MODE');
    await queries.query(`LOCK TABLE ${(await recordTables(queries)).join(', ')} IN SHARE MODE`);
  }
  await queries.query('UPDATE database_identity SET closed = $1, switched_at = $2 WHERE switched_at <= $2', [
    closed,
    at,
  ]);
}
