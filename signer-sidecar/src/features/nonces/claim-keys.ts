import type { Queries } from '../../adapters/store/store.ts';
import { databaseUnavailable, earlierNotSettled, idempotencyConflict } from '../../base/errors.ts';
import type { Decision, QueuedRequest } from './nonce-batch.ts';

/** Claims a batch's idempotency keys under the account's lock, and finds the repeated requests. */
export async function claimKeys(
  queries: Queries,
  batch: QueuedRequest[],
): Promise<{ decisions: Map<QueuedRequest, Decision>; repeats: Map<QueuedRequest, string> }> {
  const decisions = new Map<QueuedRequest, Decision>();
  const repeats = new Map<QueuedRequest, string>();
  const keyed = batch.filter(({ request }) => request.idempotencyKey !== undefined);
  const claimed = await insertKeys(queries, keyed);
  for (const waiting of keyed.filter(({ id }) => !claimed.has(id))) {
    const { issuer, subject, idempotencyKey, requestHash } = waiting.request;
    const [known] = await queries.query<{
      request_hash: string;
      transaction_id: string;
      lives: boolean;
      unsettled: string | null;
    }>(
      `SELECT k.request_hash, k.transaction_id, coalesce(t.status IN ('signed', 'sent', 'mined'), false) AS lives,
           CASE WHEN t.status = 'failed' AND NOT EXISTS (SELECT 1 FROM transactions m
             WHERE m.address = t.address AND m.nonce = t.nonce AND m.status = 'mined') THEN t.hash END AS unsettled
         FROM idempotency_keys k LEFT JOIN transactions t ON t.id = k.transaction_id
         WHERE k.issuer = $1 AND k.subject = $2 AND k.key = $3`,
      [issuer, subject, idempotencyKey],
    );
    if (known?.unsettled && known.request_hash === requestHash) {
      // The transaction was restored as abandoned after a failover, and may still be mined.
      decisions.set(waiting, { error: earlierNotSettled(known.transaction_id, known.unsettled) });
      continue;
    }
    if (known?.lives === false && !batch.some(({ id }) => id === known.transaction_id)) {
      // Take over the key. Its transaction was abandoned, or the embedded database committed the key with an audit
      // entry and never stored the transaction.
      const taken = await queries.query(
        `UPDATE idempotency_keys SET request_hash = $4, transaction_id = $5, created_at = now()
           WHERE issuer = $1 AND subject = $2 AND key = $3 AND transaction_id = $6 RETURNING key`,
        [issuer, subject, idempotencyKey, requestHash, waiting.id, known.transaction_id],
      );
      if (taken.length > 0) continue;
    }
    if (known?.request_hash === requestHash) repeats.set(waiting, known.transaction_id);
    // A key is missing only if its transaction was abandoned just now.
    else if (known === undefined)
      decisions.set(waiting, { error: databaseUnavailable(new Error('the key was freed')) });
    else decisions.set(waiting, { error: idempotencyConflict({ transactionId: known.transaction_id }) });
  }
  return { decisions, repeats };
}

/** Returns the ids of the requests whose key was free. Of two requests with one key, the first gets it. */
async function insertKeys(queries: Queries, keyed: readonly QueuedRequest[]): Promise<Set<string>> {
  if (keyed.length === 0) return new Set();
  const fields = ['issuer', 'subject', 'idempotencyKey', 'requestHash'] as const;
  const rows = await queries.query<{ id: string }>(
    `INSERT INTO idempotency_keys (issuer, subject, key, request_hash, transaction_id)
     SELECT * FROM unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::uuid[])
     ON CONFLICT DO NOTHING RETURNING transaction_id AS id`,
    [...fields.map((field) => keyed.map(({ request }) => request[field])), keyed.map(({ id }) => id)],
    'keys-insert',
  );
  return new Set(rows.map(({ id }) => id));
}

export async function releaseKeys(
  queries: Queries,
  fresh: QueuedRequest[],
  decisions: Map<QueuedRequest, Decision>,
): Promise<void> {
  for (const waiting of fresh) {
    const { issuer, subject, idempotencyKey } = waiting.request;
    if (!decisions.has(waiting) || idempotencyKey === undefined) continue;
    await queries.query(
      'DELETE FROM idempotency_keys WHERE issuer = $1 AND subject = $2 AND key = $3 AND transaction_id = $4',
      [issuer, subject, idempotencyKey, waiting.id],
    );
  }
}
