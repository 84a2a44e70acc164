/**
 * Keeps the address of a repeated request whose payee was changed or removed meanwhile. The name is not stored with a request,
 * because it would reveal the recipient of a private payment. The stored policy versions show what it meant.
 */

import { ADDRESS_LIKE, type Payee } from '@quorum-operator/common/api/payees.ts';
import { payeeAddress, payeeBook } from '@quorum-operator/common/policies/payees.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import { payeesOfVersion } from './history-rows.ts';
import { type PayeeContext, payeesOf } from './names.ts';

/** Bounds the work of one request. A version has up to 2,000 payees. */
const SEARCHED_VERSIONS = 100;

interface RepetitionContext extends PayeeContext {
  readonly store: Queries;
  readonly organization: string;
}

interface FirstRequest {
  /** Null for a private payment whose recipient is not recorded. */
  readonly recipient: string | null;
  readonly requestedAt: Date | string;
  readonly policyVersion?: string | null;
}

/**
 * Returns the address that the name `receiver` had for the first request with the caller's idempotency key, or else `receiver`.
 * @param approval the approval request that has the key
 */
export async function repeatedReceiver(
  context: RepetitionContext,
  receiver: string,
  caller: Caller,
  approval: FirstRequest | undefined,
): Promise<string> {
  if (ADDRESS_LIKE.test(receiver)) return receiver;
  const first = approval ?? (await transactionOfKey(context.store, caller));
  if (first === undefined) return receiver;
  if (first.recipient === payeeAddress(payeesOf(context), receiver)) return first.recipient;
  for await (const payees of payeesAtTheTime(context, first)) {
    const address = payeeAddress(payeeBook(payees), receiver);
    if (address !== undefined && address === (first.recipient ?? address)) return address;
  }
  return receiver;
}

/** An abandoned transaction counts, because it may still be mined. */
async function transactionOfKey(
  queries: Queries,
  { identity, idempotencyKey }: Caller,
): Promise<FirstRequest | undefined> {
  const [row] = await queries.query<FirstRequest>(
    `SELECT p.recipient, t.created_at AS "requestedAt", t.policy_version AS "policyVersion"
     FROM transactions t LEFT JOIN payments p ON p.transaction_id = t.id WHERE t.id IN (
       SELECT transaction_id FROM idempotency_keys WHERE issuer = $1 AND subject = $2 AND key = $3
       UNION ALL SELECT id FROM transactions WHERE issuer = $1 AND subject = $2 AND idempotency_key = $3
         AND status IN ('failed', 'replaced') AND created_at > now() - interval '7 days')
     ORDER BY t.created_at DESC LIMIT 1`,
    [identity.issuer, identity.subject, idempotencyKey],
  );
  return row;
}

/** Yields the payees of the version that allowed the request, and then of those stored before the request, newest first. */
async function* payeesAtTheTime(
  { store, organization }: RepetitionContext,
  { policyVersion: allowing = null, requestedAt }: FirstRequest,
): AsyncGenerator<Payee[]> {
  // The request's time is that of its database transaction, which can begin just before the version is stored.
  const versions = await store.query<{ hash: string }>(
    `SELECT hash FROM policies WHERE organization = $1 AND (hash = $2 OR first_used_at < $3::timestamptz + interval '1 minute')
     ORDER BY hash = $2 DESC, first_used_at DESC LIMIT ${SEARCHED_VERSIONS}`,
    [organization, allowing, requestedAt],
  );
  for (const { hash } of versions) yield payeesOfVersion(store, organization, hash);
}
