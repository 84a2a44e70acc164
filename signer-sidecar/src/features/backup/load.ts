import type { Exec, Queries } from '../../adapters/store/store.ts';
import { expireApprovals } from '../approvals/rows.ts';
import { IDENTITY_TABLE, markLoaded, recordTables } from '../database/rows.ts';
import { resumeEvents, suspendEvents } from '../events/rows.ts';
import { type DumpHeader, quoted } from './dump.ts';

const ROWS_AT_ONCE = 100;
/** Triggers fill this table, but an older gateway dumps it during an upgrade. */
const TOTALS_TABLE = 'amount_totals';

interface LoadOptions {
  /** Creates the signer's schema in an empty database, in the same transaction as `exec`. */
  readonly migrate: () => Promise<unknown>;
  readonly exec: Exec;
  /** Refuses a `tables` dump, whose header contains SQL. */
  readonly signerOnly?: boolean;
}

interface Loaded {
  readonly header: DumpHeader;
  /** The row count per table after loading. */
  readonly rows: Record<string, number>;
  /** The database that a signer's dump was taken from. Absent if it had no identity. */
  readonly source?: { readonly id: string; readonly closed: boolean; readonly feed?: string | null } | undefined;
}

export class NotEmptyError extends Error {
  override name = 'NotEmptyError';
}

/**
 * Loads a dump into an empty database, in the caller's transaction.
 * A signer's database gets a new id, and is compared with the chain before it signs.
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
  if (header.kind === 'signer') {
    await markLoaded(queries, source?.id);
    await resumeEvents(queries, source?.closed ? (source.feed ?? source.id) : undefined);
    // After the dump of an open database, a pending request may have been paid, rejected or withdrawn.
    if (source?.closed !== true) await expireApprovals(queries);
  } else for (const sql of header.after ?? []) await options.exec(sql);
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

async function prepare(
  queries: Queries,
  line: string,
  { migrate, exec, signerOnly }: LoadOptions,
): Promise<DumpHeader> {
  const header = parseLine<{ header?: DumpHeader }>(line)?.header;
  if (header?.format !== 1) throw new Error('the input is not a database dump in a supported format');
  if (header.kind === 'signer') {
    await migrate();
    const [row] = await queries.query<{ version: number }>('SELECT max(version) AS version FROM schema_migrations');
    if (Number(row?.version) < (header.version ?? 0))
      throw new Error(
        `the dump was written by a newer version (migration ${header.version}). Load it with that version`,
      );
    const tables = await recordTables(queries);
    const listed = header.tables.filter((name) => name !== TOTALS_TABLE);
    for (const table of listed.filter((name) => name !== IDENTITY_TABLE)) {
      if (!tables.includes(table)) throw new Error(`the dump lists table ${table}, which a signer does not have`);
      const [found] = await queries.query<{ some: boolean }>(`SELECT EXISTS (SELECT 1 FROM ${quoted(table)}) AS some`);
      if (found?.some)
        throw new NotEmptyError(
          `the database is not empty: table ${table} has rows. Load the dump into an empty database`,
        );
    }
    await suspendEvents(queries);
    return { ...header, tables: listed };
  }
  if (signerOnly) throw new Error("the input is not the dump of a signer's database");
  for (const sql of header.before ?? []) await exec(sql);
  return header;
}

/** Columns that are newer than the dump are not in its rows, and get their defaults. */
async function insert(queries: Queries, table: string, rows: readonly string[]): Promise<void> {
  const name = quoted(table);
  const columns = Object.keys(parseLine<object>(rows[0]!)!).map(quoted).join(', ');
  await queries.query(
    `INSERT INTO ${name} (${columns}) SELECT ${columns} FROM json_populate_recordset(NULL::${name}, $1::json)`,
    [`[${rows.join(',')}]`],
  );
}
