/** Cancels held transactions in the database. Nothing is sent for them, so it works on a halted chain and where gas is free. */
import { type ChainClient, chainNonce } from '../../adapters/geth/chain.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { Account } from '../accounts/accounts.ts';
import { lockLineage } from '../accounts/lineages.ts';
import { withdrawApprovalsOf } from '../approvals/rows.ts';
import { type AuditedStore, auditedChange } from '../audit/audited-change.ts';
import { auditEntry, NO_DIGEST, type Origin } from '../audit/entry.ts';
import { cancelledGroups, type Group, tallyOf } from '../freezes/tally.ts';
import { type CancelledRow, closeHeld, disprove, type Hold, lockHold, release } from '../nonces/held-rows.ts';
import { lowerNextNonce, nonceAfterUsed } from '../nonces/rows.ts';
import { briefly } from '../payments/receipt.ts';
import { refundHeldCharges } from '../policies/spending-rows.ts';
import { CANCELLED } from '../transactions/rows.ts';

export interface CancelContext extends AuditedStore {
  readonly chain: ChainClient;
}

interface Cancellation {
  readonly origin: Origin;
  readonly reason?: string | undefined;
  /** Selects one transaction instead of all. */
  readonly id?: string;
}

/**
 * Cancels held transactions of one key. The repair loop fills the nonces that stay allocated.
 * @returns undefined if none was held
 * @throws RpcError
 */
export async function cancelHeld(
  context: CancelContext,
  account: Pick<Account, 'address' | 'keyId'>,
  { origin, reason, id }: Cancellation,
): Promise<Group[] | undefined> {
  const { address } = account;
  // The records suffice if no node responds: without their proof, a block decides each nonce.
  const pending = (await briefly(chainNonce(context.chain, address))) ?? 0;
  return auditedChange(context, async (queries, record) => {
    // 1. Close the transactions that the node lacks.
    const found = await lockHold(queries, address);
    if (found === undefined) return undefined;
    await lockLineage(queries, address);
    const hold = found.from < pending ? await disprove(queries, address, found, pending) : found;
    const rows = await closeHeld(queries, address, hold, id);
    if (rows.length === 0) return undefined;
    const ids = rows.map((row) => row.id);

    // 2. An approval must not sign them again.
    await withdrawApprovalsOf(queries, ids, origin.who, 'cancelled after signing');

    // 3. Take back what they used, or else let empty transactions compete for their nonces.
    if (hold.isProven) await takeBack(queries, address, hold, rows);
    else if (id === undefined) await release(queries, address, hold.from, Number.MAX_SAFE_INTEGER);

    // 4. Audit. The entries of the signatures have the same nonces.
    const groups = await cancelledGroups(queries, ids);
    const { totals, ...counts } = tallyOf(groups);
    const purpose = {
      kind: 'cancellation' as const,
      firstNonce: rows[0]!.nonce,
      lastNonce: rows.at(-1)!.nonce,
      ...counts,
      totals: totals.map(({ amountText: _, ...total }) => total),
      reason,
    };
    await record(auditEntry(origin, account, NO_DIGEST, purpose));
    return groups;
  });
}

/** Returns the charges, funds and trailing nonces of transactions that no node has seen, and reports their payments as not made. */
async function takeBack(queries: Queries, address: string, hold: Hold, rows: readonly CancelledRow[]): Promise<void> {
  const ids = rows.map(({ id }) => id);
  await refundHeldCharges(queries, address, ids);
  await lowerNextNonce(queries, address, await nonceAfterUsed(queries, address, hold.from, true));
  // A checkpoint whose anchor is cancelled is due again.
  await queries.query(
    `WITH funds AS (DELETE FROM transaction_amounts WHERE transaction_id = ANY ($2::uuid[])),
     anchors AS (DELETE FROM audit_anchors WHERE transaction_hash = ANY ($3::text[]))
     INSERT INTO event_outbox (type, address, subject, occurrence, data)
     SELECT 'payment.not_paid', $1, id, 'cancelled', jsonb_build_object('hash', hash, 'outcome', 'cancelled', 'reason', $4::text)
     FROM unnest($2::uuid[], $3::text[]) AS t (id, hash) WHERE EXISTS (SELECT FROM payments WHERE transaction_id = id)`,
    [address, ids, rows.map(({ hash }) => hash), CANCELLED],
  );
}
