/** Multiplies rows that real requests have stored. Columns are read from the catalog, so that a new one is copied too. */
import type { Queries } from '@quorum-operator/signer-sidecar/adapters/store/store.ts';

export interface Copies {
  readonly count: number;
  /** Copy `age` is `age` times this interval older than its row. */
  readonly step: string;
  /** Selects the rows with one of these ids in any table. Each copy gets new ids. */
  readonly ids?: readonly string[];
  /** SQL conditions by table. They add a table, or narrow its rows. */
  readonly where?: Readonly<Record<string, string>>;
  /** SQL for the copy's value, by column name. */
  readonly values?: Readonly<Record<string, string>>;
}

/** A row belongs to the first of these columns that its table has. */
const OWNERS = ['transaction_id', 'approval_id', 'id', 'user_id', 'subject'];
/** Their rows are work that is still to be done. */
const QUEUES = ['event_checks', 'event_outbox'];

/** The lock of `publish_events`. Without it, the gateway could take the positions of the copied events. */
const EVENTS_LOCK = 7_202_632;

const TABLES = `SELECT relname AS table, json_object_agg(attname, atttypid::regtype::text) AS types
  FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
  WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p') AND NOT relispartition GROUP BY 1`;

export async function copyRows(
  store: Queries,
  { count, step, ids = [], where = {}, values = {} }: Copies,
): Promise<void> {
  const isSelected = (column: string): string => `${column} = ANY ('{${ids}}'::uuid[])`;
  const digest = (column: string): string => `md5(${column} || '${step}' || age)`;
  const newId = (column: string): string =>
    `overlay(overlay(${digest(column)} PLACING '4' FROM 13) PLACING '8' FROM 17)::uuid`;
  const copyOf = ([column, type]: [string, string]): string => {
    if (type === 'uuid') return `CASE WHEN ${isSelected(column)} THEN ${newId(column)} ELSE ${column} END`;
    if (values[column] !== undefined) return values[column];
    if (type === 'timestamp with time zone') return `"${column}" - age * interval '${step}'`;
    if (['hash', 'request_hash', 'secret_hash'].includes(column)) return `'0x' || repeat(${digest(column)}, 2)`;
    if (['reference', 'key', 'idempotency_key'].includes(column)) return `'INV-' || left(${digest(column)}, 12)`;
    return `"${column}"`;
  };
  for (const { table, types } of await store.query<{ table: string; types: Record<string, string> }>(TABLES)) {
    const owner = ids.length > 0 && !QUEUES.includes(table) && OWNERS.find((column) => types[column] === 'uuid');
    const conditions = [owner && isSelected(owner), where[table]].filter(Boolean);
    if (conditions.length === 0) continue;
    // The copies of what triggers wrote are inserted too, so the triggers are off. The oldest row is stored first.
    await store.query(`DO $$ BEGIN SET LOCAL session_replication_role = replica; PERFORM pg_advisory_xact_lock(${EVENTS_LOCK});
      INSERT INTO ${table} (${Object.keys(types).map((column) => `"${column}"`)}) SELECT ${Object.entries(types).map(copyOf)}
      FROM ${table}, generate_series(1, ${Math.ceil(count)}) AS age WHERE ${conditions.join(' AND ')} ORDER BY age DESC; END $$`);
  }
}
