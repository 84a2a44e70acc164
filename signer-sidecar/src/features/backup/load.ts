import { createdSchema, migrateTo, NEWEST_MIGRATION } from '../../adapters/store/migrate.ts';
import type { Exec, Queries } from '../../adapters/store/store.ts';
import { expireApprovals } from '../approvals/rows.ts';
import { IDENTITY_TABLE, markLoaded } from '../database/rows.ts';
import { continueFeed, resumeEvents, suspendEvents } from '../events/rows.ts';
import { type DumpHeader, dumpedTables, quoted } from './dump.ts';

const ROWS_AT_ONCE = 100;
/** Triggers fill this table, so its rows in a stored dump would count twice. */
const TOTALS_TABLE = 'amount_totals';

interface LoadOptions {
  readonly exec: Exec;
  /** Refuses a `tables` dump, whose header contains SQL. */
  readonly signerOnly?: boolean;
}

interface Loaded {
  readonly header: DumpHeader;
  /** The row count per table of the dump. */
  readonly rows: Record<string, number>;
  /** The database that a signer's dump was taken from. Absent if it had no identity. */
  readonly source?: { readonly id: string; readonly closed: boolean; readonly feed?: string | null } | undefined;
}

export class NotEmptyError extends Error {
  override name = 'NotEmptyError';
}

/**
 * Loads a dump into an empty database, in the caller's transaction.
 * A signer's database is then migrated, gets a new id, and is compared with the chain before it signs.
 * @throws Error if the dump is truncated or from a newer version, or the database is not empty
 */
export async function loadDatabase(
  queries: Queries,
  lines: AsyncIterable<string>,
  options: LoadOptions,
): Promise<Loaded> {
  let source: Loaded['source'];
  let header: DumpHeader | undefined;
  let expected: Record<string, number> | undefined;
  let pending: { table: string; rows: string[] } = { table: '', rows: [] };
  const flush = async () => {
    if (pending.rows.length > 0) await insert(queries, pending.table, pending.rows);
    pending = { table: pending.table, rows: [] };
  };
  for await (const line of lines) {
    if (header === undefined) {
      header = await prepare(queries, line, options);
      continue;
    }
    const row = /^\{"t":("(?:[^"\\]|\\.)*"),"r":(.*)\}$/s.exec(line);
    if (row === null) {
      expected = parseLine<{ end?: Record<string, number> }>(line)?.end;
      continue;
    }
    const table = parseLine<string>(row[1]!)!;
    if (header.kind === 'signer' && table === TOTALS_TABLE) continue;
    if (!header.tables.includes(table))
      throw new Error(`the dump contains rows of table ${table}, which is not listed in its header`);
    if (header.kind === 'signer' && table === IDENTITY_TABLE) {
      source = parseLine<Loaded['source']>(row[2]!) ?? undefined;
      continue;
    }
    if (table !== pending.table || pending.rows.length >= ROWS_AT_ONCE) await flush();
    pending = { table, rows: [...(table === pending.table ? pending.rows : []), row[2]!] };
  }
  await flush();
  if (header === undefined || expected === undefined)
    throw new Error('the dump is truncated: its last line is missing');
  const rows = await countRows(queries, header, expected);
  if (header.kind === 'signer') await finishSigner(queries, options.exec, source);
  else for (const sql of header.after ?? []) await options.exec(sql);
  return { header, rows, source };
}

async function countRows(queries: Queries, header: DumpHeader, expected: Loaded['rows']): Promise<Loaded['rows']> {
  const rows: Record<string, number> = {};
  for (const table of header.tables) {
    const [row] = await queries.query<{ count: string | number }>(`SELECT count(*) AS count FROM ${quoted(table)}`);
    rows[table] = Number(row!.count);
    if (rows[table] !== expected[table])
      throw new Error(`table ${table} has ${rows[table]} rows after loading, but the dump records ${expected[table]}`);
  }
  return rows;
}

/** The parser's own message would quote the line, which can hold sealed credentials. */
function parseLine<T>(text: string): T | null {
  try {
    return JSON.parse(text) as T | null;
  } catch {
    throw new Error('the dump is damaged or truncated: a line is not valid JSON. Extract it from the backup again');
  }
}

async function prepare(queries: Queries, line: string, { exec, signerOnly }: LoadOptions): Promise<DumpHeader> {
  const header = parseLine<{ header?: DumpHeader }>(line)?.header;
  if (header?.format !== 1) throw new Error('the input is not a database dump in a supported format');
  if (header.kind === 'signer') return prepareSigner(queries, exec, header);
  if (signerOnly) throw new Error("the input is not the dump of a signer's database");
  for (const sql of header.before ?? []) await exec(sql);
  return header;
}

/** Creates the schema that the dump was taken from, so that every later migration sees the dump's rows. */
async function prepareSigner(queries: Queries, exec: Exec, header: DumpHeader): Promise<DumpHeader> {
  const { version = 0 } = header;
  if (!Number.isInteger(version) || version < 1)
    throw new Error('the dump is damaged: its header names no migration. Extract it from the backup again');
  if (version > NEWEST_MIGRATION)
    throw new Error(`the dump was written by a newer version (migration ${version}). Load it with that version`);
  if (!createdSchema(await migrateTo(queries, exec, version)))
    throw new NotEmptyError(
      "the database is not empty: it has a signer's tables. Load the dump into an empty database",
    );
  const known = await dumpedTables(queries, 'signer');
  const tables = header.tables.filter((name) => name !== TOTALS_TABLE);
  const unknown = tables.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`the dump lists table ${unknown}, which a signer does not have`);
  await suspendEvents(queries);
  return { ...header, tables };
}

/** Migrates the loaded rows, and marks the database as a copy. The gateway that accepts it builds the large indexes. */
async function finishSigner(queries: Queries, exec: Exec, source: Loaded['source']): Promise<void> {
  await resumeEvents(queries);
  await migrateTo(queries, exec, NEWEST_MIGRATION);
  await markLoaded(queries, source?.id);
  if (source?.closed) await continueFeed(queries, source.feed ?? source.id);
  // After the dump of an open database, a pending request may have been paid, rejected or withdrawn.
  else await expireApprovals(queries);
}

async function insert(queries: Queries, table: string, rows: readonly string[]): Promise<void> {
  const name = quoted(table);
  const columns = Object.keys(parseLine<object>(rows[0]!)!).map(quoted).join(', ');
  await queries.query(
    `INSERT INTO ${name} (${columns}) SELECT ${columns} FROM json_populate_recordset(NULL::${name}, $1::json)`,
    [`[${rows.join(',')}]`],
  );
}
