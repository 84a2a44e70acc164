/** SQL for scans and their postings. */
import type { Queries, Store } from '../../adapters/store/store.ts';
import { SERVER } from '../../adapters/store/writable.ts';
import { readLineage } from '../accounts/lineages.ts';
import { insertEvents, type NewEvent, RETENTION_DAYS } from '../events/rows.ts';
import { fundsEvent, reversalOf } from './postings.ts';
import type { Holding, Progress, Scan } from './scan.ts';
import { type Booked, isSameHolding, type Posting } from './scan.ts';

export function readScans(queries: Queries): Promise<Scan[]> {
  return queries.query('SELECT address, token, tessera, followed, range FROM statement_scans ORDER BY address, token');
}

/** Keeps the range of a scan that exists. */
export async function putScan(queries: Queries, { address, token, tessera, followed, range }: Scan): Promise<void> {
  await queries.query(
    `INSERT INTO statement_scans (address, token, tessera, followed, range)
     SELECT address, $2, $3, $4, $5::text::jsonb FROM accounts WHERE address = $1
     ON CONFLICT (address, token) DO UPDATE SET tessera = $3, followed = $4`,
    [address, token, tessera, followed, JSON.stringify(range)],
  );
}

export async function entryBytes(queries: Queries): Promise<number> {
  const sql = "SELECT pg_total_relation_size('statement_entries')::float8 AS bytes";
  return (await queries.query<{ bytes: number }>(sql))[0]!.bytes;
}

/** After a failover, gateways store lost transactions again. Until then, their debits would look unrecorded. */
const IS_RECOVERING = `EXISTS (SELECT FROM gateways WHERE server <> ${SERVER})`;

/** Replaces ranges that no other writer has changed, and returns their holdings. */
async function moveScans(
  queries: Queries,
  moves: readonly Omit<Progress, 'postings'>[],
  head = Infinity,
): Promise<Holding[]> {
  const rows = moves.map(({ scan, range }) => ({ ...scan, next: range, current: range.to.block >= head }));
  return queries.query(
    `UPDATE statement_scans s SET range = m.next, seen_at = CASE WHEN m.current THEN now() ELSE seen_at END
     FROM json_to_recordset($1::json) AS m (address text, token text, range jsonb, next jsonb, current boolean)
     WHERE (s.address, s.token, s.range) = (m.address, m.token, m.range) AND NOT ${IS_RECOVERING} RETURNING s.address, s.token`,
    [JSON.stringify(rows)],
  );
}

/** Stores the ranges, their postings and the events of recent postings at once, so that a second writer adds nothing twice. */
export async function storeProgress(store: Store, progress: readonly Progress[], head?: number): Promise<void> {
  if (progress.every(({ postings }) => postings.length === 0)) return void (await moveScans(store, progress, head));
  await store.transaction(async (queries) => {
    const moved = await moveScans(queries, progress, head);
    const postings = progress.flatMap(({ scan, postings }) =>
      moved.some((one) => isSameHolding(one, scan)) ? postings : [],
    );
    await queries.query(
      `INSERT INTO statement_entries SELECT * FROM json_to_recordset($1::json) AS e (address text, token text, block bigint,
         ordinal integer, "blockHash" text, time timestamptz, kind text, direction text, amount numeric, balance numeric,
         hash text, "logIndex" integer, counterparty text, reference text, span int8range)`,
      [JSON.stringify(postings)],
    );
    const oldest = new Date(Date.now() - RETENTION_DAYS * 86_400_000).toISOString();
    // A scan that was paused for longer still owes its readers every new block.
    const recent = postings.filter(({ time }) => head !== undefined || time >= oldest);
    await insertEvents(queries, await eventsOf(queries, recent));
  });
}

async function eventsOf(queries: Queries, postings: readonly Posting[]): Promise<NewEvent[]> {
  const keys = new Map<string, string[]>();
  for (const { address } of postings) if (!keys.has(address)) keys.set(address, await readLineage(queries, address));
  return (await withRecords(queries, postings))
    .toSorted((one, other) => one.block - other.block)
    .flatMap((posting) => fundsEvent(posting, keys.get(posting.address)!) ?? []);
}

/** Links each posting to the signer's record of its transaction. Of two rows with the same bytes, the live one counts. */
export async function withRecords(queries: Queries, postings: readonly Posting[]): Promise<Posting[]> {
  const rows = await queries.query<{ hash: string; id: string | null; reference: string | null }>(
    `SELECT wanted AS hash, id, (SELECT reference FROM payments WHERE transaction_id = id) FROM unnest($1::text[]) AS wanted, LATERAL (
       (SELECT CASE WHEN purpose = 'request' THEN id END AS id FROM transactions WHERE hash = wanted ORDER BY status IN ('failed', 'replaced'))
       UNION ALL SELECT transaction_id FROM signed_hashes WHERE hash = wanted
       UNION ALL SELECT id FROM signed_transfers WHERE hash = wanted LIMIT 1) AS record`,
    [[...new Set(postings.flatMap(({ hash }) => hash ?? []))]],
  );
  const records = new Map(rows.map((row) => [row.hash, row]));
  return postings.map((posting) => {
    const record = records.get(posting.hash!);
    const reference = record?.reference ?? posting.reference;
    return { ...posting, recorded: record !== undefined, transactionId: record?.id ?? undefined, reference };
  });
}

const COLUMNS = `address, token, e.block::float8, ordinal, block_hash AS "blockHash", time, kind, direction, amount::text,
  balance::text, hash, log_index AS "logIndex", counterparty, reference`;

async function postingsOf(queries: Queries, sql: string, parameters: unknown[]): Promise<Booked[]> {
  const rows = await queries.query<Record<string, unknown>>(sql, parameters);
  for (const row of rows) {
    for (const name in row) row[name] ??= undefined;
    row.time = (row.time as Date).toISOString();
  }
  return rows as unknown as Booked[];
}

/** Returns the holding's last posting up to and including `block`. */
export async function lastPosting(queries: Queries, holding: Holding, block: number): Promise<Booked | undefined> {
  const sql = `SELECT ${COLUMNS} FROM statement_entries e WHERE address = $1 AND token = $2 AND block <= $3
    ORDER BY e.block DESC, ordinal DESC LIMIT 1`;
  return (await postingsOf(queries, sql, [holding.address, holding.token, block]))[0];
}

/** Returns the next postings of several keys in one token, in the chain's order and without differences. */
export function postingsAfter(
  queries: Queries,
  holdings: readonly Holding[],
  after: Pick<Posting, 'block' | 'ordinal'>,
  lastBlock: number,
  limit: number,
): Promise<Booked[]> {
  return postingsOf(
    queries,
    `SELECT ${COLUMNS} FROM unnest($1::text[]) AS key, LATERAL (
       SELECT * FROM statement_entries WHERE address = key AND token = $2 AND (block, ordinal) > ($3, $4) AND block <= $5
         AND kind <> 'difference' ORDER BY block, ordinal LIMIT $6) AS e ORDER BY e.block, ordinal LIMIT $6`,
    [holdings.map(({ address }) => address), holdings[0]!.token, after.block, after.ordinal, lastBlock, limit],
  );
}

/** Whether the balance changed without an entry, and either before or after this block. */
export async function isInDifference(queries: Queries, { address, token }: Holding, block: number): Promise<boolean> {
  const sql = 'SELECT 1 FROM statement_entries WHERE span @> $3::bigint AND address = $1 AND token = $2 LIMIT 1';
  return (await queries.query(sql, [address, token, block])).length > 0;
}

/**
 * Takes back the postings after `kept`.
 * @param kept the last posting of its block. Without one, the scan is deleted and begins anew.
 */
export async function rewindScan(store: Store, scan: Scan, kept: Booked | undefined): Promise<void> {
  const { address, token, range } = scan;
  const { block, blockHash, time, balance } = kept ?? { ...range.to, block: -1 };
  const limits = { anchor: Math.min(range.anchor, block), checked: Math.min(range.checked, block) };
  await store.transaction(async (queries) => {
    const moved = await moveScans(queries, [
      { scan, range: { ...range, ...limits, to: { block, blockHash, time, balance } } },
    ]);
    if (moved.length === 0) return;
    const sql = `DELETE FROM statement_entries e WHERE address = $1 AND token = $2 AND block > $3 RETURNING ${COLUMNS}`;
    const removed = await postingsOf(queries, sql, [address, token, block]);
    await insertEvents(queries, (await eventsOf(queries, removed)).map(reversalOf));
    if (kept === undefined)
      await queries.query('DELETE FROM statement_scans WHERE address = $1 AND token = $2', [address, token]);
  });
}

export interface ScanHealth extends Holding {
  readonly lagSeconds: number;
  /** Debits that were found in the last day. */
  readonly unrecorded: number;
  readonly unexplained: number;
}

export function readHealth(queries: Queries, addresses: readonly string[]): Promise<ScanHealth[]> {
  return queries.query(
    `SELECT address, token, extract(epoch FROM now() - seen_at)::int AS "lagSeconds",
       coalesce(unrecorded, 0)::int AS unrecorded, coalesce(unexplained, 0)::int AS unexplained
     FROM statement_scans LEFT JOIN (
       SELECT address, coalesce(data ->> 'token', '') AS token, count(*) FILTER (WHERE type <> 'funds.unexplained') AS unrecorded,
         count(*) FILTER (WHERE type = 'funds.unexplained' AND data ->> 'direction' = 'debit') AS unexplained
       FROM events WHERE type IN ('funds.unrecorded_debit', 'funds.unexplained') AND at > now() - interval '1 day'
       GROUP BY 1, 2) AS recent USING (address, token)
     WHERE followed AND address = ANY ($1::text[])`,
    [addresses],
  );
}
