/** A reference belongs to the one payment of an account that has paid, or may still pay. */
import type { Payment } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { referenceConflict } from '../../base/errors.ts';
import type { Intent } from '../../base/intent.ts';
import { inLineage } from '../accounts/lineages.ts';
import type { LockedAccount } from '../nonces/locked.ts';
import { paymentOf } from '../policies/disclosure.ts';
import { mayBeMined } from '../transactions/rows.ts';
import { transactionById } from './history-rows.ts';
import { hasReference } from './history-sources.ts';
import { IS_UNPAID } from './outcome-rows.ts';

/** SQL for the payment of transaction `t`, given the key and the nonce of a new transfer. */
export const holdsReference = (address: string, nonce: string): string =>
  `((SELECT outcome <> 'moved' FROM payment_outcomes WHERE transaction_id = t.id) IS NOT TRUE
    AND ${mayBeMined(`CASE WHEN t.address = ${address} THEN ${nonce}::bigint ELSE t.nonce + 1 END`)})`;

/**
 * Returns the ID of the payment that holds the reference, other than `except`. A payment that is unpaid without proof comes last.
 * @param nonce the nonce of the new transfer, if known. An abandoned transaction cannot be mined beside it with the same one.
 */
export async function paymentWithReference(
  queries: Queries,
  address: string,
  reference: string,
  nonce?: number,
  except?: string,
): Promise<string | undefined> {
  const [row] = await queries.query<{ id: string }>(
    `SELECT t.id FROM (SELECT * FROM payments WHERE ${hasReference('$2')} OFFSET 0) AS p,
       LATERAL (SELECT * FROM transactions WHERE id = p.transaction_id OFFSET 0) AS t
     WHERE ${inLineage('t.address', '$1')} AND t.id IS DISTINCT FROM $4::uuid
       AND ${holdsReference('$1', '$3')}
     ORDER BY ${IS_UNPAID}, t.created_at LIMIT 1`,
    [address, reference, nonce ?? null, except ?? null],
    'payments-reference',
  );
  return row?.id;
}

/** @throws RpcError if another payment of the account has the reference, even one of the same batch */
export async function refusePaidReference(
  locked: LockedAccount,
  intent: Intent,
  reference: string,
  nonce?: number,
): Promise<void> {
  const { queries, address, records } = locked;
  const unsaved = [...records].map(([id, { payment }]) => ({ id, reference: payment?.reference }));
  const transactionId =
    (await unsavedWithReference(queries, unsaved, reference)) ??
    (await paymentWithReference(queries, address, reference, nonce));
  if (transactionId === undefined) return;
  const holder = records.get(transactionId)?.payment ?? (await transactionById(queries, transactionId))!;
  throw referenceConflict({ transactionId }, matchingTerms(intent, holder));
}

/** Returns the ID of the payment with this reference, among payments that are not stored yet. */
export async function unsavedWithReference(
  queries: Queries,
  unsaved: readonly { id: string; reference: string | undefined }[],
  reference: string,
): Promise<string | undefined> {
  if (unsaved.length === 0) return undefined;
  const [row] = await queries.query<{ id: string }>(
    `SELECT id FROM json_to_recordset($1::json) AS p (id text, reference text)
     WHERE reference_key(reference) = reference_key($2)`,
    [JSON.stringify(unsaved), reference],
    'unsaved-reference',
  );
  return row?.id;
}

/** Compares a request with a recorded payment. A private payment's recipient and amount may be unrecorded. */
export function matchingTerms(
  intent: Intent,
  { recipient, token, amount, operation }: Payment,
): Record<string, boolean | undefined> {
  const asked = paymentOf(intent, 'terms') ?? {};
  return {
    recipient: recipient === undefined ? undefined : recipient === asked.recipient,
    token: token === asked.token,
    amount: amount === undefined ? undefined : amount === asked.amount,
    operation: operation === asked.operation,
  };
}
