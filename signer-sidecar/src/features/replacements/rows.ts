/** SQL for transactions that are repriced, cancelled, or lose their nonce to another one (docs/adr/0064). */
import type { Queries } from '../../adapters/store/store.ts';
import { endTransaction, IS_HELD, markMined, ofApproval, type TransactionStatus } from '../transactions/rows.ts';

export interface ReplaceableRow {
  readonly id: string;
  readonly address: string;
  readonly nonce: number;
  readonly status: TransactionStatus;
  readonly purpose: 'request' | 'filler';
  readonly raw: string;
  readonly hash: string;
  readonly earlierHashes: readonly string[];
  readonly cancellation: string | null;
  readonly privateArgs: string | null;
  readonly issuer: string;
  readonly subject: string;
  readonly policy: string | null;
  readonly isPayment: boolean;
  readonly isHeld: boolean;
  readonly approvalId: string | null;
}

const SELECT = `SELECT id, address, nonce::float8 AS nonce, status, purpose, raw, hash, cancellation, issuer, subject, policy,
    coalesce(earlier_hashes, '{}') AS "earlierHashes", private_args AS "privateArgs",
    p.transaction_id IS NOT NULL AS "isPayment", ${ofApproval('approval_id')} AS "approvalId",
    status IN ('signed', 'sent') AND ${IS_HELD} AS "isHeld"
  FROM transactions t LEFT JOIN LATERAL (SELECT * FROM payments WHERE transaction_id = t.id OFFSET 0) AS p ON true`;

const IS_LIVE = "status IN ('signed', 'sent', 'mined')";

export async function rowById(queries: Queries, id: string): Promise<ReplaceableRow | undefined> {
  return (await queries.query<ReplaceableRow>(`${SELECT} WHERE id = $1`, [id]))[0];
}

/** Returns the transaction that holds the nonce, mined or not. */
export async function rowAtNonce(
  queries: Queries,
  address: string,
  nonce: number,
): Promise<ReplaceableRow | undefined> {
  const sql = `${SELECT} WHERE address = $1 AND nonce = $2 AND ${IS_LIVE}`;
  return (await queries.query<ReplaceableRow>(sql, [address, nonce]))[0];
}

/** Lists abandoned transactions, and replaced ones without `replaced_by`, whose nonce no stored transaction holds. */
export function uncomparedBetween(
  queries: Queries,
  address: string,
  from: number,
  below: number,
  limit: number,
): Promise<ReplaceableRow[]> {
  return queries.query(
    `${SELECT} WHERE address = $1 AND nonce >= $4 AND nonce < $2 AND status IN ('failed', 'replaced') AND replaced_by IS NULL
       AND purpose = 'request' AND (sent_at IS NOT NULL OR (status = 'failed' AND followed)) AND NOT EXISTS (
       SELECT 1 FROM transactions m WHERE m.address = t.address AND m.nonce = t.nonce AND m.${IS_LIVE} OFFSET 0)
     ORDER BY t.nonce DESC LIMIT $3`,
    [address, below, limit, from],
    'transactions-uncompared',
  );
}

/** Whether the hash is that of another request, even if both make the same call. */
export async function belongsToAnother(
  queries: Queries,
  { id, address, nonce }: ReplaceableRow,
  hash: string,
): Promise<boolean> {
  const rows = await queries.query(
    `SELECT 1 FROM transactions WHERE address = $1 AND nonce = $2 AND status IN ('failed', 'replaced') AND id <> $3
       AND (hash = $4 OR $4 = ANY (earlier_hashes))`,
    [address, nonce, id, hash],
  );
  return rows.length > 0;
}

const REPLACED = 'another transaction with this nonce is in a block';

/** Closes a transaction whose call was not made, and frees its key and reference. Call it in a database transaction. */
export async function markReplaced(queries: Queries, id: string, by: string, reason = REPLACED): Promise<void> {
  await endTransaction(queries, id, 'replaced', reason);
  await queries.query(
    "UPDATE transactions SET status = 'replaced', replaced_by = $2 WHERE id = $1 AND status IN ('failed', 'replaced')",
    [id, by],
  );
}

/** Closes a payment that the transaction `by` may have made. Call it in a database transaction. */
export async function markInDoubt(queries: Queries, id: string, by: string): Promise<void> {
  const open = await queries.query("SELECT 1 FROM transactions WHERE id = $1 AND status <> 'mined' FOR UPDATE", [id]);
  if (open.length === 0) return;
  await markMined(queries, [{ id }], { by, reason: REPLACED });
  // `markMined` skips an abandoned transaction whose nonce another stored one has.
  await queries.query('UPDATE transactions SET replaced_by = $2, error = $3 WHERE id = $1', [id, by, REPLACED]);
}

/** Does nothing if a block has decided the nonce meanwhile. */
export async function storeRepriced(
  queries: Queries,
  id: string,
  { raw, hash }: { raw: string; hash: string },
): Promise<void> {
  await queries.query(
    `UPDATE transactions SET earlier_hashes = array_append(earlier_hashes, hash), raw = $2, hash = $3, followed = true
     WHERE id = $1 AND status IN ('signed', 'sent')`,
    [id, raw, hash],
  );
}

/** @param raw null if the node refused the cancellation */
export async function storeCancellation(queries: Queries, id: string, raw: string | null): Promise<void> {
  await queries.query('UPDATE transactions SET cancellation = $2, followed = true WHERE id = $1', [id, raw]);
}

/** Raises the wei that the balance check reserves for an unmined transaction. */
export async function reserveAtLeast(
  queries: Queries,
  { id, address, nonce }: ReplaceableRow,
  wei: bigint,
): Promise<void> {
  await queries.query(
    `INSERT INTO transaction_amounts AS a (transaction_id, address, nonce, native, token, amount)
     VALUES ($1, $2, $3, $4::text::numeric, '', 0)
     ON CONFLICT (transaction_id) DO UPDATE SET native = greatest(a.native, excluded.native)`,
    [id, address, nonce, String(wei)],
  );
}
