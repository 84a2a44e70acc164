/**
 * Reads a page of a filtered list, newest first, at a cost that depends on the page and not on the table.
 *
 * Postgres's planner cannot do this. It takes the matches of a filter to be spread evenly over time, and the embedded
 * database has no statistics at all. So each filter offers a source of candidates. Each round measures how far back a
 * fixed number of entries reaches in every source, and reads that period from the source that reaches farthest.
 */
import { entryOf, type TimeIndex } from './list-indexes.ts';
import type { Queries, Store } from './store.ts';

/** Returns the placeholder of a value. */
export type Bind = (value: unknown) => string;
export type Sql = (bind: Bind) => string;

/** The entries of an index that have one of `keys`. */
interface OrderedPart {
  readonly index: TimeIndex;
  readonly keys: readonly string[];
  /** The SQL type of the keys. Default: text. */
  readonly type?: string;
  /** A condition on a further column of the index. */
  readonly where?: Sql;
}

/** A query for `id` and `at` whose index has no order of time. It is of use only if all its rows can be read. */
interface UnorderedPart {
  readonly select: Sql;
  /** Set if a LIMIT does not bound the query's cost. It is then tried only if the first round leaves the page short. */
  readonly isCostly?: boolean;
}

type Part = OrderedPart | UnorderedPart;

/** Parts that together have every row that the list selects. They may have other rows too. */
export type Source = readonly Part[];

export interface List {
  /** At least one has only ordered parts with few keys. */
  readonly sources: readonly Source[];
  /** The period that has all selected rows, inclusive. Null stands for no bound. */
  readonly from?: Sql;
  readonly to?: Sql;
  /** A query for the row with the id `candidate.id`, if the list selects it. */
  readonly row: Sql;
  /** The order of rows with the same time, in columns of `row`. */
  readonly ties: string;
  readonly limit: number;
}

interface Round {
  /** Postgres timestamps, inclusive. */
  readonly from: string;
  readonly to: string;
  /** The number of entries to read. */
  readonly size: number;
}

const GROWTH = 4;
/** Reading an entry costs about an eighth of examining its row. */
const ENTRIES_PER_ROW = 8;

/** Leaves one plan to each part: its own index. The cost of a disabled plan would start parallel workers. */
const SETTINGS = Object.entries({
  enable_seqscan: 'off',
  enable_sort: 'off',
  max_parallel_workers_per_gather: 0,
})
  .map(([name, value]) => `set_config('${name}', '${value}', true)`)
  .join(', ');

export function newestFirst<Row extends object>(store: Store, list: List): Promise<Row[]> {
  return store.transaction(async (queries) => {
    const [period] = await run<Omit<Round, 'size'>>(
      queries,
      (bind) => `SELECT coalesce(${list.from?.(bind) ?? 'NULL'}, '-infinity')::text AS "from",
        coalesce(${list.to?.(bind) ?? 'NULL'}, 'infinity')::text AS "to", ${SETTINGS}`,
    );
    const rows: Row[] = [];
    for (let round: Round = { ...period!, size: list.limit }; ; ) {
      const sources = list.sources.filter((source) => source.every((part) => isWorthTrying(part, round, list)));
      const { at, reach, next } = await farthest(queries, sources, round);
      const read = rowsSql(list, sources[at]!, { ...round, from: next === null ? round.from : reach }, rows.length);
      rows.push(...(await run<Row>(queries, read)));
      if (rows.length === list.limit || next === null) return rows;
      round = { from: round.from, to: next, size: round.size * GROWTH };
    }
  });
}

function run<Row extends object>(queries: Queries, sql: Sql): Promise<Row[]> {
  const parameters: unknown[] = [];
  const text = sql((value) => `$${parameters.push(value)}`);
  return queries.query<Row>(text, parameters);
}

const isWorthTrying = (part: Part, { size }: Round, { limit }: List): boolean =>
  'keys' in part ? part.keys.length <= size * ENTRIES_PER_ROW : !part.isCostly || size > limit;

/** Returns the position of the source that reaches farthest back. `next` is the time before that, or null if it has no more entries. */
async function farthest(
  queries: Queries,
  sources: readonly Source[],
  round: Round,
): Promise<{ at: number; reach: string; next: string | null }> {
  const [found] = await run<Awaited<ReturnType<typeof farthest>>>(queries, (bind) => {
    const reaches = sources.map((source, at) => {
      const ofParts = source.map((part) => `(${reachSql(part, round, bind)})`);
      return `(${at}, greatest(${[...ofParts, 'NULL::timestamptz'].join(', ')}))`;
    });
    return `SELECT at, time::text AS reach, (time - interval '1 microsecond')::text AS next
      FROM (VALUES ${reaches.join(', ')} OFFSET 0) AS source (at, time) ORDER BY time NULLS FIRST, at DESC LIMIT 1`;
  });
  return found!;
}

/** SQL: the time of the part's last entry in this round. Null if the part has no more, and infinity if it is of no use. */
function reachSql(part: Part, round: Round, bind: Bind): string {
  if ('select' in part)
    return `SELECT 'infinity'::timestamptz FROM (${part.select(bind)}) AS entry OFFSET ${round.size * ENTRIES_PER_ROW} LIMIT 1`;
  const perKey = Math.ceil(round.size / Math.max(part.keys.length / GROWTH, 1));
  return `SELECT max(at) FROM ${entriesSql(part, round, bind, `OFFSET ${perKey - 1} LIMIT 1`)}`;
}

/** SQL: a FROM clause of the part's entries in the round's period. `cut` applies to those of each key. */
function entriesSql({ index, keys, type = 'text', where }: OrderedPart, round: Round, bind: Bind, cut: string): string {
  const conditions = [`${entryOf(index, index.key)} = ${entryOf(index, 'wanted')}`, index.where, where?.(bind)];
  return `unnest(${bind(keys)}::text[]::${type}[]) AS wanted, LATERAL (
    SELECT ${index.id} AS id, ${index.time} AS at FROM ${index.table}
    WHERE ${conditions.filter(Boolean).join(' AND ')} AND ${index.time} ${within(round, bind)} ORDER BY ${index.time} DESC ${cut}) AS entry`;
}

const within = ({ from, to }: Round, bind: Bind): string =>
  `BETWEEN ${bind(from)}::text::timestamptz AND ${bind(to)}::text::timestamptz`;

/** The candidates are sorted first, so that the query ends once the page is full. */
const rowsSql =
  ({ row, ties, limit }: List, source: Source, round: Round, found: number): Sql =>
  (bind) => {
    const parts = source.map((part) =>
      'select' in part
        ? `SELECT id, at FROM (${part.select(bind)} OFFSET 0) AS entry WHERE at ${within(round, bind)}`
        : `SELECT id, at FROM ${entriesSql(part, round, bind, 'OFFSET 0')}`,
    );
    return `SELECT listed.* FROM (SELECT DISTINCT id, at FROM (${parts.join(' UNION ALL ')}) AS entry ORDER BY at DESC OFFSET 0) AS candidate,
      LATERAL (${row(bind)} OFFSET 0) AS listed ORDER BY candidate.at DESC, ${ties} LIMIT ${limit - found}`;
  };
