/**
 * Dumps a consistent snapshot of a database as JSON lines. Rows are Postgres's own JSON (`row_to_json`) and are loaded
 * unparsed (`json_populate_record`), so that no number loses precision.
 */
import type { Queries } from '../../adapters/store/store.ts';

/** The schema of a `signer` dump comes from the migrations up to its `version`. A `tables` dump contains its own schema. */
export type DumpKind = 'signer' | 'tables';

export interface DumpHeader {
  readonly format: 1;
  readonly kind: DumpKind;
  /** In an order in which rows can be inserted. */
  readonly tables: readonly string[];
  /** `tables` only: the SQL to run before and after inserting the rows. */
  readonly before?: readonly string[];
  readonly after?: readonly string[];
  /** `signer` only: number of the newest migration. */
  readonly version?: number;
}

const ROWS_AT_ONCE = 100;

/**
 * A larger row is read alone. A signed transaction has up to 256 KiB, and a document more, so a batch of such rows and
 * its copies would fill half of the gateway's heap.
 */
const BATCHED_ROW_BYTES = 64 * 1024;

/** Lines are written once they have this many characters, and at the end of a batch. */
const WRITE_CHARACTERS = 1024 * 1024;

/** Left out of the dump. The ledger is the largest part and can be rebuilt from the chain. Gateways register again, `stops` serves only a failover, and triggers add up the totals. */
const REBUILT = /^ledger_|^(gateways|stops|amount_totals)$/;

/**
 * @param queries a transaction that began with BEGIN_DUMP
 * @param write receives lines, including newlines, and is awaited
 */
export async function dumpDatabase(queries: Queries, kind: DumpKind, write: (lines: string) => unknown): Promise<void> {
  const tables = await dumpedTables(queries, kind);
  const header: DumpHeader =
    kind === 'signer'
      ? { format: 1, kind, tables, version: await version(queries) }
      : { format: 1, kind, tables, ...(await definitions(queries, tables)) };
  await write(`${JSON.stringify({ header })}\n`);
  const counts: Record<string, number> = {};
  for (const table of tables) counts[table] = await rows(queries, table, write);
  await write(`${JSON.stringify({ end: counts })}\n`);
}

/** The first statement of a dump's transaction, which makes it a consistent snapshot. */
export const BEGIN_DUMP = 'SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY';

/** A row's JSON, or null for a large row, and the row's place in the snapshot. `tableoid` tells partitions apart. */
interface CursorRow {
  readonly r: string | null;
  readonly tableoid: number;
  readonly ctid: string;
}

async function rows(queries: Queries, table: string, write: (lines: string) => unknown): Promise<number> {
  let count = 0;
  // OFFSET 0 keeps the planner from converting each row twice.
  await queries.query(
    `DECLARE quorum_dump NO SCROLL CURSOR FOR
     SELECT CASE WHEN octet_length(r) <= ${BATCHED_ROW_BYTES} THEN r END AS r, tableoid, ctid
     FROM (SELECT row_to_json(t)::text AS r, tableoid, ctid FROM ${quoted(table)} t OFFSET 0) converted`,
  );
  const prefix = rowPrefix(table);
  for (;;) {
    const found = await queries.query<CursorRow>(`FETCH ${ROWS_AT_ONCE} FROM quorum_dump`);
    if (found.length === 0) break;
    count += found.length;
    let lines = '';
    for (const row of found) {
      lines += `${prefix}${row.r ?? (await largeRow(queries, table, row))}}\n`;
      if (lines.length < WRITE_CHARACTERS && row !== found.at(-1)) continue;
      await write(lines);
      lines = '';
    }
  }
  await queries.query('CLOSE quorum_dump');
  return count;
}

async function largeRow(queries: Queries, table: string, { tableoid, ctid }: CursorRow): Promise<string> {
  const [row] = await queries.query<{ r: string }>(
    `SELECT row_to_json(t)::text AS r FROM ${quoted(table)} t WHERE tableoid = $1 AND ctid = $2`,
    [tableoid, ctid],
  );
  if (row === undefined) throw new Error(`a row of table ${table} changed during the dump, which needs one snapshot`);
  return row.r;
}

/** The start of a row's line, followed by the row and a closing brace. */
function rowPrefix(table: string): string {
  return `{"t":${JSON.stringify(table)},"r":`;
}

/** Lists the tables that a dump has. Referenced tables come first. */
export async function dumpedTables(queries: Queries, kind: DumpKind): Promise<string[]> {
  const found = await queries.query<{ name: string }>(
    `SELECT c.relname AS name FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
     WHERE n.nspname = current_schema() AND c.relkind IN ('r', 'p') AND NOT c.relispartition ORDER BY 1`,
  );
  const references = await queries.query<{ from: string; to: string }>(
    `SELECT f.relname AS "from", t.relname AS "to" FROM pg_constraint k
     JOIN pg_class f ON f.oid = k.conrelid JOIN pg_class t ON t.oid = k.confrelid WHERE k.contype = 'f'`,
  );
  const included = found
    .map(({ name }) => name)
    .filter((name) => kind !== 'signer' || !(REBUILT.test(name) || name === 'schema_migrations'));
  const ordered: string[] = [];
  const visit = (name: string, trail: readonly string[]) => {
    if (ordered.includes(name) || trail.includes(name) || !included.includes(name)) return;
    for (const { from, to } of references) if (from === name) visit(to, [...trail, name]);
    ordered.push(name);
  };
  for (const name of included) visit(name, []);
  return ordered;
}

async function version(queries: Queries): Promise<number> {
  const [row] = await queries.query<{ version: number | null }>(
    'SELECT max(version) AS version FROM schema_migrations',
  );
  return Number(row?.version ?? 0);
}

/** Builds the SQL that recreates an unknown schema: columns, sequences, keys and indexes. */
async function definitions(
  queries: Queries,
  tables: readonly string[],
): Promise<{ before: string[]; after: string[] }> {
  const sequences = await queries.query<{ name: string; value: string | number | null }>(
    `SELECT sequencename AS name, last_value AS value FROM pg_sequences WHERE schemaname = current_schema() ORDER BY 1`,
  );
  const columns = await queries.query<{ table: string; sql: string }>(
    `SELECT c.relname AS table, string_agg(quote_ident(a.attname) || ' ' || format_type(a.atttypid, a.atttypmod)
       || CASE WHEN d.adbin IS NULL OR a.attgenerated <> '' THEN '' ELSE ' DEFAULT ' || pg_get_expr(d.adbin, d.adrelid) END
       || CASE WHEN a.attnotnull THEN ' NOT NULL' ELSE '' END, ', ' ORDER BY a.attnum) AS sql
     FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
     LEFT JOIN pg_attrdef d ON d.adrelid = c.oid AND d.adnum = a.attnum
     WHERE c.relnamespace = current_schema()::regnamespace AND c.relkind IN ('r', 'p') GROUP BY c.relname`,
  );
  const constraints = await queries.query<{ sql: string }>(
    `SELECT format('ALTER TABLE %I ADD CONSTRAINT %I %s', c.relname, k.conname, pg_get_constraintdef(k.oid)) AS sql
     FROM pg_constraint k JOIN pg_class c ON c.oid = k.conrelid
     WHERE k.connamespace = current_schema()::regnamespace AND k.contype IN ('p', 'u', 'c', 'f')
     ORDER BY array_position(ARRAY['p', 'u', 'c', 'f'], k.contype::text), c.relname, k.conname`,
  );
  const indexes = await queries.query<{ sql: string }>(
    `SELECT replace(pg_get_indexdef(i.indexrelid), ' ON ' || current_schema() || '.', ' ON ') AS sql FROM pg_index i JOIN pg_class c ON c.oid = i.indrelid
     WHERE c.relnamespace = current_schema()::regnamespace
       AND NOT EXISTS (SELECT 1 FROM pg_constraint k WHERE k.conindid = i.indexrelid) ORDER BY 1`,
  );
  const before = [
    ...sequences.map(({ name }) => `CREATE SEQUENCE ${quoted(name)}`),
    ...columns
      .filter(({ table }) => tables.includes(table))
      .map(({ table, sql }) => `CREATE TABLE ${quoted(table)} (${sql})`),
  ];
  const after = [
    ...constraints.map(({ sql }) => sql),
    ...indexes.map(({ sql }) => sql),
    ...sequences
      .filter(({ value }) => value !== null)
      .map(({ name, value }) => `SELECT setval('${quoted(name).replaceAll("'", "''")}', ${BigInt(value!)})`),
  ];
  return { before, after };
}

export function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}
