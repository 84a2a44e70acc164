/** Finds a user's transactions of the last day that a request without a reference or a chosen key may repeat. */
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { mayBeMined, type StoredRow, type StoredTransaction, storedEarlier } from './rows.ts';

/** The most transactions that one request is compared with. */
export const MAX_IDENTICAL = 100;

export interface UnnamedRequest extends AuditActor {
  /** The request's hash for each key of its account. */
  readonly hashes: readonly string[];
  /** The hash of a private payment omits its terms, but its record may have them. */
  readonly recipient: string | undefined;
  readonly amount: string | undefined;
}

/** Returns for each request the transactions with its hash that are mined or may be, newest first. One more than the limit shows a cut. */
export async function identicalTransactions(
  queries: Queries,
  requests: readonly UnnamedRequest[],
): Promise<StoredTransaction[][]> {
  if (requests.length === 0) return [];
  const wanted = requests.flatMap(({ hashes, ...request }, at) => hashes.map((hash) => ({ ...request, at, hash })));
  const rows = await queries.query<StoredRow & { at: number }>(
    `SELECT at, found.* FROM json_to_recordset($1::json) AS w (at integer, issuer text, subject text, hash text, recipient text, amount numeric),
     LATERAL (SELECT id, nonce, t.hash, private_args, CASE WHEN private_args IS NULL THEN '' ELSE raw END AS raw, created_at FROM transactions t
       WHERE left(request_hash, 16) = left(w.hash, 16) AND t.subject = w.subject AND created_at > now() - interval '1 day'
         AND request_hash = w.hash AND t.issuer = w.issuer AND ${mayBeMined()}
         AND (SELECT p.recipient <> w.recipient OR p.amount <> w.amount FROM payments p WHERE transaction_id = t.id) IS NOT TRUE
       ORDER BY created_at DESC LIMIT ${MAX_IDENTICAL + 1}) AS found
     ORDER BY created_at DESC`,
    [JSON.stringify(wanted)],
    'transactions-identical',
  );
  const byRequest = Map.groupBy(rows, ({ at }) => at);
  return requests.map((_, at) => byRequest.get(at)?.map(storedEarlier) ?? []);
}
