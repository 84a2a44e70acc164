import type { Queries } from '../../adapters/store/store.ts';
import { IS_HELD, UNFINISHED } from '../transactions/rows.ts';

/** Records that a node accepted resent transactions. */
export async function markSent(queries: Queries, ids: string[]): Promise<void> {
  await queries.query(
    `UPDATE transactions SET status = 'sent', sent_at = now() WHERE id = ANY($1::uuid[]) AND ${UNFINISHED}`,
    [ids],
    'transactions-sent',
  );
}

/**
 * Marks unfinished transactions before the repair loop sends them. A `signed` row is always written, for the reason
 * given at `confirmStored`.
 * @returns the ids that are still unfinished, and not held
 */
export async function markFollowed(queries: Queries, ids: string[]): Promise<Set<string>> {
  if (ids.length === 0) return new Set();
  const rows = await queries.query<{ id: string }>(
    `WITH marked AS (
       UPDATE transactions t SET followed = true
       WHERE id = ANY($1::uuid[]) AND ${UNFINISHED} AND NOT ${IS_HELD} AND (status <> 'sent' OR NOT followed) RETURNING id)
     SELECT id FROM marked UNION ALL
     SELECT id FROM transactions t
     WHERE id = ANY($1::uuid[]) AND followed AND ${UNFINISHED} AND NOT ${IS_HELD} AND status <> 'signed'`,
    [ids],
  );
  return new Set(rows.map(({ id }) => id));
}

/**
 * Lists transactions recorded as mined although their nonces are unused on the chain.
 * @param from the lowest unused nonce on the chain
 * @param seconds minimum time since they were mined, because another gateway's node may be a few blocks ahead
 */
export async function minedBeyond(
  queries: Queries,
  address: string,
  from: number,
  seconds: number,
  limit: number,
): Promise<{ id: string; hash: string }[]> {
  return queries.query(
    `SELECT id, hash FROM transactions WHERE address = $1 AND nonce >= $2 AND status = 'mined'
       AND coalesce(ended_at, created_at) < now() - make_interval(secs => $3) ORDER BY nonce LIMIT $4`,
    [address, from, seconds, limit],
  );
}

/** Reopens transactions whose blocks are gone. They are resent as if a pool had dropped them. */
export async function reopen(queries: Queries, ids: string[]): Promise<void> {
  await queries.query(
    `WITH forgotten AS (DELETE FROM payment_outcomes WHERE transaction_id = ANY($1::uuid[]))
     UPDATE transactions SET status = 'sent', block_number = NULL, receipt_status = NULL, private_status = NULL,
       gas_used = NULL, ended_at = NULL, replaced_by = NULL, reopenings = reopenings + 1
     WHERE id = ANY($1::uuid[]) AND status = 'mined'`,
    [ids],
  );
}

/**
 * Lists transactions that failed in the last hour and whose nonces the chain has since used, but not for another stored
 * transaction. `followed` ones come first, because those that were refused outright are not in a block.
 */
export async function failedBelow(
  queries: Queries,
  address: string,
  latest: number,
): Promise<{ id: string; nonce: string | number; hash: string }[]> {
  return queries.query(
    `SELECT id, nonce, hash FROM (
     SELECT DISTINCT ON (nonce, hash) id, nonce, hash, followed FROM (SELECT * FROM transactions
       WHERE address = $1 AND status = 'failed' AND ended_at > now() - interval '1 hour' ORDER BY ended_at OFFSET 0) AS f
     WHERE nonce < $2 AND NOT EXISTS (
       SELECT 1 FROM transactions AS t WHERE t.address = f.address AND t.nonce = f.nonce AND t.status IN ('signed', 'sent', 'mined') OFFSET 0)
     ORDER BY nonce DESC, hash, ended_at DESC) AS failed ORDER BY followed DESC, nonce DESC LIMIT 64`,
    [address, latest],
    'transactions-failed-below',
  );
}
