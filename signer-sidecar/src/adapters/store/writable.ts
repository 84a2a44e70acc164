/** A standby and a server with a full disk still serve reads, so the health check must test writes. */
import type { Queries } from './store.ts';

export const DISK_FULL = '53100';

/** About 1 MiB, in a transaction that is rolled back. A single row would fit into a page that is allocated already. */
const FILL = `BEGIN;
  CREATE TABLE write_probe AS SELECT repeat('x', 1000) AS filler FROM generate_series(1, 1000);
  ROLLBACK`;

/** Throws if the database refuses writes. With `wasFull`, also tests for free space. */
export async function assertWritable(queries: Queries, wasFull: boolean): Promise<void> {
  await queries.query(`DO $$ BEGIN
    IF current_setting('transaction_read_only') = 'on' THEN
      RAISE EXCEPTION 'the database is read-only' USING ERRCODE = 'read_only_sql_transaction';
    END IF;
  END $$`);
  if (wasFull) await queries.query(FILL);
}

/** Identifies the running server. A promoted replica has its own start time. */
export const SERVER = 'extract(epoch FROM pg_postmaster_start_time())::text';

/** SQL: a gateway has yet to restore what this server may have lost. See features/nonces/failover.ts. */
export const IS_UNCHECKED: string = `EXISTS (SELECT 1 FROM gateways WHERE server <> ${SERVER})`;

/** SQL: a text that changes with each restart, failover and restore, any of which can undo a commit. */
export const STORAGE: string = `concat_ws('/', ${SERVER},
  (SELECT oid FROM pg_database WHERE datname = current_database()), pg_relation_filenode('nonces'))`;

/** SQL: no commit can have been lost since `column` was set to `STORAGE`. */
export const isSameStorage = (column: string): string => `${column} IS NOT DISTINCT FROM ${STORAGE}`;
