/**
 * SQL for held transactions: those that are signed and stored, and that no gateway may send yet (ADR 0046). They are the
 * last nonces of their key, from `nonces.held_from` on. Every write here needs the lock of that row.
 */
import type { Queries } from '../../adapters/store/store.ts';
import { isSameStorage, STORAGE } from '../../adapters/store/writable.ts';
import { inLineage } from '../accounts/lineages.ts';
import { OWN_ISSUER } from '../audit/entry.ts';
import { insertHeldCharges } from '../policies/spending-rows.ts';
import { CANCELLED, type NewTransaction } from '../transactions/rows.ts';

const IS_FROZEN = `EXISTS (SELECT FROM freezes f WHERE ${inLineage('f.address', '$1')})`;

/**
 * Advances the key's nonce past a new batch, and decides which of its transactions are held: those behind a held one,
 * those beyond the send window, and all if a freeze has overtaken the batch.
 * @param rows in nonce order, at least one
 * @param limit the first nonce beyond the send window
 * @returns the first nonce that must not be sent
 */
export async function advanceNonce(queries: Queries, rows: readonly NewTransaction[], limit: number): Promise<number> {
  const { address, nonce: first } = rows[0]!;
  const next = first + rows.length;
  const [row] = await queries.query<{ heldFrom: number }>(
    `UPDATE nonces SET next = $2::bigint, compared = $2::bigint,
       held_on = CASE WHEN held_from < next THEN held_on ELSE ${STORAGE} END,
       held_from = CASE WHEN held_from < next THEN held_from WHEN $5::boolean AND ${IS_FROZEN} THEN $3::bigint
         WHEN $4::bigint < $2::bigint THEN $4::bigint END
     WHERE address = $1 RETURNING coalesce(held_from, next)::float8 AS "heldFrom"`,
    [address, next, first, Math.max(limit, first), rows.some(({ issuer }) => issuer !== OWN_ISSUER)],
    'nonces-advance',
  );
  const { heldFrom } = row!;
  await insertHeldCharges(
    queries,
    rows.filter(({ nonce }) => nonce >= heldFrom),
  );
  return heldFrom;
}

export interface Hold {
  /** The first held nonce. */
  readonly from: number;
  readonly isProven: boolean;
  readonly isFrozen: boolean;
}

/** Locks the key's row in `nonces`. Returns undefined if no transaction is held. */
export async function lockHold(queries: Queries, address: string): Promise<Hold | undefined> {
  // A statement that waits for a lock does not see a freeze that is committed meanwhile.
  await queries.query('SELECT FROM nonces WHERE address = $1 FOR UPDATE', [address]);
  const [hold] = await queries.query<Hold>(
    `SELECT held_from::float8 AS "from", ${isSameStorage('held_on')} AS "isProven", ${IS_FROZEN} AS "isFrozen"
     FROM nonces WHERE address = $1 AND held_from < next`,
    [address],
  );
  return hold;
}

/** Ends the hold of the nonces from `from` up to (not including) `to`. Their transactions are then beyond recall. */
export async function release(queries: Queries, address: string, from: number, to: number): Promise<void> {
  await queries.query(
    `WITH spent AS (DELETE FROM held_charges WHERE transaction_id = ANY (ARRAY(SELECT id FROM transactions
       WHERE address = $1 AND nonce >= $2 AND nonce < $3 AND status IN ('signed', 'sent', 'mined'))))
     UPDATE nonces SET held_from = CASE WHEN $3 < next THEN $3 END WHERE address = $1`,
    [address, from, to],
  );
}

/** Corrects a hold that the chain contradicts: a node has the nonces below `pending`, and another node may have more. */
export async function disprove(queries: Queries, address: string, hold: Hold, pending: number): Promise<Hold> {
  await release(queries, address, hold.from, pending);
  await queries.query('UPDATE nonces SET held_on = NULL WHERE address = $1', [address]);
  return { ...hold, from: pending, isProven: false };
}

/** Each row runs several triggers. One statement for all would block the embedded database's gateway for seconds. */
const CANCELLED_AT_ONCE = 50;

export interface CancelledRow {
  readonly id: string;
  readonly nonce: number;
  readonly hash: string;
}

/**
 * Closes held transactions and frees their idempotency keys. Without proof they count as abandoned, and so keep their
 * references until a block decides their nonces.
 * @param id selects one transaction instead of all
 * @returns the closed transactions, in nonce order
 */
export async function closeHeld(queries: Queries, address: string, hold: Hold, id?: string): Promise<CancelledRow[]> {
  const closed: CancelledRow[] = [];
  for (;;) {
    const rows = await queries.query<CancelledRow>(
      `WITH ended AS (
         UPDATE transactions SET status = 'failed', error = $4, ended_at = now(), cancelled_at = now(), followed = $3
         WHERE id = ANY (ARRAY(SELECT id FROM transactions WHERE address = $1 AND nonce >= $2 AND status IN ('signed', 'sent')
           AND id = coalesce($5::uuid, id) ORDER BY nonce LIMIT ${CANCELLED_AT_ONCE})) AND status IN ('signed', 'sent')
         RETURNING id, nonce, hash, issuer, subject, idempotency_key),
       freed AS (
         DELETE FROM idempotency_keys AS k USING ended AS e
         WHERE k.issuer = e.issuer AND k.subject = e.subject AND k.key = e.idempotency_key AND k.transaction_id = e.id)
       SELECT id, nonce::float8 AS nonce, hash FROM ended ORDER BY nonce`,
      [address, (closed.at(-1)?.nonce ?? hold.from - 1) + 1, !hold.isProven, CANCELLED, id ?? null],
    );
    if (rows.length === 0) return closed;
    closed.push(...rows);
  }
}
