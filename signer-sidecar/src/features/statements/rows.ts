/** SQL for scans. */
import type { Queries, Store } from '../../adapters/store/store.ts';
import { SERVER } from '../../adapters/store/writable.ts';
import { readLineage } from '../accounts/lineages.ts';
import { insertEvents, type NewEvent, RETENTION_DAYS } from '../events/rows.ts';
import { rewindAuthorizations, storeAuthorizations } from './authorization-rows.ts';
import type { Authorization } from './authorizations.ts';
import { fundsEvent, isUnauthorized, reversalOf } from './entries.ts';
import { addRecords, deletePostingsAfter, putPostings } from './entry-rows.ts';
import { type Holding, isSameHolding, type Posting, type Progress, type Scan } from './scan.ts';

const ROWS_AT_ONCE = 500;

export function readScans(queries: Queries): Promise<Scan[]> {
  return queries.query(
    'SELECT address, token, tessera, followed, range FROM statement_scans ORDER BY address, token',
    [],
    'scans-read',
  );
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

/** After a failover, gateways store lost transactions again. Until then, their debits would look unrecorded. */
const IS_RECOVERING = `EXISTS (SELECT FROM gateways WHERE server <> ${SERVER})`;

/** Returns the scans that may advance now. */
export function activeScans(queries: Queries): Promise<Scan[]> {
  return queries.query(
    `SELECT address, token, tessera, followed, range FROM statement_scans
    WHERE followed AND NOT ${IS_RECOVERING} ORDER BY address, token`,
    [],
    'scans-active',
  );
}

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
    'scans-move',
  );
}

export interface AttributedProgress extends Progress {
  readonly authorizations: readonly Authorization[];
}

/**
 * Stores the ranges, their postings and their events at once, so that a second writer adds nothing twice.
 * @param source the head for new blocks. Of history, only recent postings get events. Reviewed postings have theirs.
 */
export async function storeProgress(
  store: Store,
  progress: readonly AttributedProgress[],
  source: number | 'history' | 'review',
): Promise<void> {
  const head = typeof source === 'number' ? source : undefined;
  if (progress.every(({ postings, authorizations }) => postings.length + authorizations.length === 0))
    return void (await moveScans(store, progress, head));
  const [now, oldest] = [0, RETENTION_DAYS].map((days) => new Date(Date.now() - days * 86_400_000).toISOString());
  // A scan that was paused for longer still owes its readers every new block.
  const isNews = ({ time }: Posting): boolean => head !== undefined || (source === 'history' && time >= oldest!);
  await store.transaction(async (queries) => {
    const moved = await moveScans(queries, progress, head);
    const own = progress.filter(({ scan }) => moved.some((one) => isSameHolding(one, scan)));
    await storeAuthorizations(
      queries,
      own.flatMap(({ authorizations }) => authorizations),
    );
    const postings = own.flatMap((each) => each.postings).sort((one, other) => one.block - other.block);
    for (let at = 0; at < postings.length; at += ROWS_AT_ONCE) {
      const part = postings.slice(at, at + ROWS_AT_ONCE);
      for (const each of part)
        each.alertedAt = isUnauthorized(each) ? (each.alertedAt ?? (isNews(each) ? now : each.time)) : undefined;
      await putPostings(queries, part);
      await insertEvents(queries, await eventsOf(queries, part.filter(isNews)));
    }
  });
}

async function eventsOf(queries: Queries, postings: readonly Posting[]): Promise<NewEvent[]> {
  const keys = new Map<string, string[]>();
  for (const { address } of postings) if (!keys.has(address)) keys.set(address, await readLineage(queries, address));
  return postings.flatMap((posting) => fundsEvent(posting, keys.get(posting.address)!) ?? []);
}

/**
 * Takes back the postings after `kept`.
 * @param kept the last posting of its block. Without one, the scan is deleted and begins anew.
 */
export async function rewindScan(store: Store, scan: Scan, kept: Posting | undefined): Promise<void> {
  const { address, token, range } = scan;
  const { block, blockHash, time, balance = '0' } = kept ?? { ...range.to, block: -1 };
  const limits = {
    anchor: Math.min(range.anchor, block),
    checked: Math.min(range.checked, block),
    reviewed: Math.min(range.reviewed ?? 0, block),
  };
  await store.transaction(async (queries) => {
    const moved = await moveScans(queries, [
      { scan, range: { ...range, ...limits, to: { block, blockHash, time, balance } } },
    ]);
    if (moved.length === 0) return;
    const removed = await deletePostingsAfter(queries, scan, block);
    await rewindAuthorizations(queries, scan, block, removed);
    await addRecords(queries, removed);
    await insertEvents(queries, (await eventsOf(queries, removed)).map(reversalOf));
    if (kept === undefined)
      await queries.query('DELETE FROM statement_scans WHERE address = $1 AND token = $2', [address, token]);
  });
}

export interface ScanHealth extends Holding {
  readonly lagSeconds: number;
  /** Unacknowledged debits that were found in the last day. */
  readonly unrecorded: number;
  readonly unexplained: number;
}

export function readHealth(queries: Queries, addresses: readonly string[]): Promise<ScanHealth[]> {
  return queries.query(
    `SELECT address, token, extract(epoch FROM now() - seen_at)::int AS "lagSeconds",
       coalesce(unrecorded, 0)::float8 AS unrecorded, coalesce(unexplained, 0)::int AS unexplained
     FROM statement_scans LEFT JOIN (
       SELECT address, token, sum(coalesce(count, 1)) FILTER (WHERE kind <> 'difference' OR unread) AS unrecorded,
         sum(coalesce(count, 1)) FILTER (WHERE kind = 'difference') AS unexplained
       FROM statement_entries WHERE alerted_at > now() - interval '1 day' AND acknowledgement IS NULL
       GROUP BY 1, 2) AS recent USING (address, token)
     WHERE followed AND address = ANY ($1::text[])`,
    [addresses],
    'scans-health',
  );
}
