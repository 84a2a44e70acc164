/** A reference belongs to the one payment of an account that has paid, or may still pay. */

import type { Queries } from '../../adapters/store/store.ts';
import { inLineage } from '../accounts/lineages.ts';
import { IS_PENDING, mayBeMined } from '../approvals/rows.ts';

/** SQL: the `reference` of a payment or approval request looks the same as the text `value` (migration 0024). */
export const hasReference = (value: string): string =>
  `reference = ANY ((SELECT reference_spellings(${value}))::text[])`;

/**
 * Returns the ID of the payment that holds the reference, other than `except`. Ignores `unpaid`, which release 0.3.0 set without proof.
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
    `SELECT t.id FROM payments p JOIN transactions t ON t.id = p.transaction_id
     WHERE ${hasReference('$2')} AND ${inLineage('t.address', '$1')} AND t.id IS DISTINCT FROM $4::uuid
       AND NOT EXISTS (SELECT 1 FROM payment_outcomes o WHERE o.transaction_id = t.id AND o.outcome <> 'moved')
       AND ${mayBeMined('CASE WHEN t.address = $1 THEN $3::bigint ELSE t.nonce + 1 END')}
     ORDER BY p.unpaid, t.created_at LIMIT 1`,
    [address, reference, nonce ?? null, except ?? null],
    'payments-reference',
  );
  return row?.id;
}

/** Returns the ID of the pending approval request with this reference, other than `except`. */
export async function approvalWithReference(
  queries: Queries,
  address: string,
  reference: string,
  except: string | undefined,
): Promise<string | undefined> {
  const [row] = await queries.query<{ id: string }>(
    `SELECT id FROM approvals a
     WHERE ${hasReference('$2')} AND ${inLineage('a.address', '$1')} AND id IS DISTINCT FROM $3::uuid AND ${IS_PENDING} LIMIT 1`,
    [address, reference, except ?? null],
    'approvals-reference',
  );
  return row?.id;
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
