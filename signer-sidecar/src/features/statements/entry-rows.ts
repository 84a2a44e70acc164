/** SQL for the postings of statements. */

import type { StatementDifference } from '@quorum-operator/common/contracts/statement.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import { signingOf } from '../payees/history-rows.ts';
import { AUTHORIZATION_VIEW } from './authorization-rows.ts';
import { combine, QUARTER_MS } from './combining.ts';
import { type Holding, inChainOrder, type Posting, type SignerRecord } from './scan.ts';

const AT_ONCE = 2_000;
/** A statement's rows for differences in each direction. Beyond this, neighbours are added up. */
const MAX_DIFFERENCES = 500;

export async function entryBytes(queries: Queries): Promise<number> {
  const sql = "SELECT pg_total_relation_size('statement_entries')::float8 AS bytes";
  return (await queries.query<{ bytes: number }>(sql))[0]!.bytes;
}

/** Adds the signer's record of each transaction. Of two rows with the same bytes, the live one counts. */
export async function addRecords(queries: Queries, events: readonly Pick<Posting, 'hash' | 'record'>[]): Promise<void> {
  if (events.length === 0) return;
  const rows = await queries.query<SignerRecord & { hash: string }>(
    `SELECT wanted AS hash, id, (SELECT to_json(p) FROM (
       SELECT token, recipient, amount::text, reference, operation FROM payments WHERE transaction_id = id) AS p) AS payment,
       ${signingOf('record.id')} AS signed
     FROM unnest($1::text[]) AS wanted, LATERAL (
       (SELECT CASE WHEN purpose = 'request' THEN id END AS id FROM transactions WHERE hash = wanted ORDER BY status IN ('failed', 'replaced'))
       UNION ALL SELECT transaction_id FROM signed_hashes WHERE hash = wanted
       UNION ALL SELECT id FROM signed_transfers WHERE hash = wanted LIMIT 1) AS record`,
    [[...new Set(events.flatMap(({ hash }) => hash ?? []))]],
  );
  const records = new Map(rows.map((row) => [row.hash, row]));
  for (const event of events) event.record = records.get(event.hash!);
}

/** Inserts the postings, or updates the attribution of those that exist. */
export async function putPostings(queries: Queries, postings: readonly Posting[]): Promise<void> {
  const rows = postings.map(({ call, record, authorization, firstBlock, lastBlock, ...stored }) =>
    firstBlock === lastBlock ? stored : { ...stored, span: `[${firstBlock},${lastBlock})` },
  );
  await queries.query(
    `INSERT INTO statement_entries SELECT * FROM json_to_recordset($1::json) AS e (address text, token text, block bigint,
       ordinal integer, "blockHash" text, time timestamptz, kind text, direction text, amount numeric, balance numeric,
       hash text, "logIndex" integer, counterparty text, reference text, span int8range, count integer, quota smallint,
       unrelated boolean, unread boolean, "authorizedBy" uuid, "alertedAt" timestamptz)
     ON CONFLICT (address, token, block, ordinal) DO UPDATE
     SET (unrelated, authorized_by, alerted_at) = (excluded.unrelated, excluded.authorized_by, excluded.alerted_at)`,
    [JSON.stringify(rows)],
  );
}

const COLUMNS = `address, token, e.block::float8, ordinal, block_hash AS "blockHash", time, kind, direction, amount::text,
  balance::text, hash, log_index AS "logIndex", counterparty, reference, lower(span)::float8 AS "firstBlock",
  upper(span)::float8 AS "lastBlock", count, quota, unrelated, unread, authorized_by AS "authorizedBy",
  alerted_at AS "alertedAt", acknowledgement, ${AUTHORIZATION_VIEW} AS authorization`;

async function postingsOf(queries: Queries, sql: string, parameters: unknown[]): Promise<Posting[]> {
  const rows = await queries.query<Record<string, unknown>>(sql, parameters);
  for (const row of rows) {
    for (const name in row) row[name] = row[name] instanceof Date ? row[name].toISOString() : (row[name] ?? undefined);
  }
  return rows as unknown as Posting[];
}

/** Returns the holding's last posting up to and including `block`. */
export async function lastPosting(queries: Queries, holding: Holding, block: number): Promise<Posting | undefined> {
  const sql = `SELECT ${COLUMNS} FROM statement_entries e WHERE address = $1 AND token = $2 AND block <= $3
    ORDER BY e.block DESC, ordinal DESC LIMIT 1`;
  return (await postingsOf(queries, sql, [holding.address, holding.token, block]))[0];
}

const keysOf = (holdings: readonly Holding[]): unknown[] => [
  holdings.map(({ address }) => address),
  holdings[0]!.token,
];

/** Returns the next postings of several keys in one token, in the chain's order and without differences. */
export function postingsAfter(
  queries: Queries,
  holdings: readonly Holding[],
  after: Pick<Posting, 'block' | 'ordinal'>,
  lastBlock: number,
  limit: number,
): Promise<Posting[]> {
  return postingsOf(
    queries,
    `SELECT ${COLUMNS} FROM unnest($1::text[]) AS key, LATERAL (
       SELECT * FROM statement_entries WHERE address = key AND token = $2 AND (block, ordinal) > ($3, $4) AND block <= $5
         AND kind <> 'difference' ORDER BY block, ordinal LIMIT $6) AS e ORDER BY e.block, ordinal LIMIT $6`,
    [...keysOf(holdings), after.block, after.ordinal, lastBlock, limit],
  );
}

/** Returns the differences of several keys in one token, after one block and up to another. */
export async function differencesIn(
  queries: Queries,
  holdings: readonly Holding[],
  after: number,
  last: number,
): Promise<StatementDifference[]> {
  const sql = `SELECT max(time) AS time, max(block)::float8 AS block, direction, sum(amount)::text AS amount,
       min(coalesce(lower(span), block))::float8 AS "firstBlock", max(coalesce(upper(span), block))::float8 AS "lastBlock",
       CASE WHEN count(*) = 1 THEN min(acknowledgement::text)::json END AS acknowledgement
     FROM (SELECT *, ntile(${MAX_DIFFERENCES}) OVER (PARTITION BY direction ORDER BY block) AS part FROM statement_entries
       WHERE kind = 'difference' AND address = ANY ($1::text[]) AND token = $2 AND block > $3 AND block <= $4) AS e
     GROUP BY direction, part ORDER BY 2, 3`;
  return (await postingsOf(queries, sql, [...keysOf(holdings), after, last])) as StatementDifference[];
}

/** Returns the kinds of the postings whose amount may lie on either side of this block's end. */
export async function kindsAcross(
  queries: Queries,
  holdings: readonly Holding[],
  block: number,
): Promise<Posting['kind'][]> {
  const sql =
    'SELECT DISTINCT kind FROM statement_entries WHERE span @> $3::bigint AND address = ANY ($1::text[]) AND token = $2';
  return (await queries.query<Pick<Posting, 'kind'>>(sql, [...keysOf(holdings), block])).map(({ kind }) => kind);
}

/** Returns the block up to which one step of the review can take the postings after `block`. */
export async function reviewLimit(queries: Queries, { address, token }: Holding, block: number): Promise<number> {
  const sql = `SELECT e.block::float8 FROM statement_entries e WHERE address = $1 AND token = $2 AND block > $3
    ORDER BY e.block OFFSET ${AT_ONCE} LIMIT 1`;
  return (await queries.query<{ block: number }>(sql, [address, token, block]))[0]?.block ?? Infinity;
}

/** Returns the postings that a review can change, after one block and up to another. */
export function postingsToReview(
  queries: Queries,
  { address, token }: Holding,
  after: number,
  last: number,
): Promise<Posting[]> {
  const sql = `SELECT ${COLUMNS} FROM statement_entries e WHERE address = $1 AND token = $2 AND block > $3 AND block <= $4
    AND amount > 0 AND count IS NULL AND (direction = 'debit' OR (SELECT true FROM transactions t WHERE t.hash = e.hash LIMIT 1))
    ORDER BY e.block, ordinal`;
  return postingsOf(queries, sql, [address, token, after, last]);
}

export function deletePostingsAfter(queries: Queries, { address, token }: Holding, block: number): Promise<Posting[]> {
  const sql = `DELETE FROM statement_entries e WHERE address = $1 AND token = $2 AND block > $3 RETURNING ${COLUMNS}`;
  return postingsOf(queries, sql, [address, token, block]);
}

/**
 * Applies the quotas to one holding's oldest quarter of an hour, once another has passed. Until then, a statement that
 * ends at any block adds up.
 * @returns whether there was one
 */
export function combineOldPostings(store: Store, now: number = Date.now()): Promise<boolean> {
  const endOfQuarter = (ms: number): string => new Date(ms - (ms % QUARTER_MS) + QUARTER_MS).toISOString();
  return store.transaction(async (queries) => {
    // A review that is behind may still change the rows.
    const [oldest] = await queries.query<Holding & { time: Date }>(
      `SELECT address, token, time FROM statement_entries JOIN statement_scans s USING (address, token)
       WHERE quota IS NOT NULL AND time < $1 AND range -> 'reviewed' = range #> '{to,block}' ORDER BY time LIMIT 1`,
      [endOfQuarter(now - 2 * QUARTER_MS)],
    );
    if (oldest === undefined) return false;
    const taken = await postingsOf(
      queries,
      `DELETE FROM statement_entries e WHERE quota IS NOT NULL AND time < $3 AND address = $1 AND token = $2 RETURNING ${COLUMNS}`,
      [oldest.address, oldest.token, endOfQuarter(oldest.time.getTime())],
    );
    await putPostings(
      queries,
      combine(taken.sort(inChainOrder)).map((posting) => ({ ...posting, quota: undefined })),
    );
    return true;
  });
}

/** A transaction's debits, one of them, or the difference in a block. */
export type DebitName = Partial<Record<'block' | 'logIndex', number | undefined>> & { hash?: string | undefined };

/** Returns and locks the named debits that raised an alert. */
export function lockAlerted(
  queries: Queries,
  holdings: readonly Holding[],
  { hash, logIndex, block }: DebitName,
): Promise<Posting[]> {
  const sql = `SELECT ${COLUMNS} FROM statement_entries e WHERE alerted_at IS NOT NULL AND address = ANY ($1::text[]) AND token = $2
    AND (hash = $3 AND ($4::integer IS NULL OR log_index = $4) OR kind = 'difference' AND $5::bigint IN (block, upper(span)))
    ORDER BY acknowledgement IS NOT NULL, ordinal LIMIT ${AT_ONCE} FOR UPDATE`;
  return postingsOf(queries, sql, [...keysOf(holdings), hash ?? null, logIndex ?? null, block ?? null]);
}

export async function storeAcknowledgement(
  queries: Queries,
  debits: readonly Posting[],
  acknowledgement: Posting['acknowledgement'],
): Promise<void> {
  await queries.query(
    `UPDATE statement_entries SET acknowledgement = $2::text::jsonb, quota = NULL WHERE (address, token, block, ordinal) IN (
       SELECT * FROM json_to_recordset($1::json) AS e (address text, token text, block bigint, ordinal integer))`,
    [JSON.stringify(debits), JSON.stringify(acknowledgement)],
  );
}
