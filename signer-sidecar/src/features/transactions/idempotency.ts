import type { ChainClient } from '../../adapters/geth/chain.ts';
import { privateDigest } from '../../adapters/geth/private-guard.ts';
import { receiptsOf } from '../../adapters/geth/receipts.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import type { PayloadStore } from '../../adapters/tessera/client.ts';
import { batched } from '../../base/batched.ts';
import type { Caller } from '../../base/caller.ts';
import {
  databaseUnavailable,
  earlierNotSettled,
  idempotencyConflict,
  repetitionNotCompared,
  throwDatabaseError,
  transactionCancelled,
} from '../../base/errors.ts';
import type { Identity } from '../../base/identity.ts';
import type { Account, Accounts } from '../accounts/accounts.ts';
import { inLineage } from '../accounts/lineages.ts';
import type { TransactionRequest } from './fields.ts';
import { payloadOf } from './request.ts';
import {
  confirmStored,
  markMined,
  mayBeMined,
  STATUS,
  type StoredRow,
  type StoredTransaction,
  storedEarlier,
  type TransactionStatus,
} from './rows.ts';

export interface KeyContext {
  readonly store: Store;
  readonly chain: ChainClient;
  readonly accounts: Accounts;
}

interface EarlierRow extends StoredRow {
  status: TransactionStatus;
  /** Whether the transaction was abandoned while no transaction with its nonce is mined yet. */
  unsettled: boolean;
  cancelled: boolean;
}

const countUses = batched((store: Store, keys: string[][]) =>
  store.query<{ uses: number }>(
    `SELECT ((SELECT count(*) FROM idempotency_keys WHERE issuer = k ->> 0 AND subject = k ->> 1 AND key = k ->> 2)
       + (SELECT count(*) FROM transactions
          WHERE issuer = k ->> 0 AND subject = k ->> 1 AND idempotency_key = k ->> 2 AND status IN ('failed', 'replaced'))
       + (SELECT count(*) FROM approval_requests
          WHERE issuer = k ->> 0 AND subject = k ->> 1 AND idempotency_key = k ->> 2 AND expires_at > now() - interval '7 days'))::int AS uses
     FROM jsonb_array_elements($1::text::jsonb) WITH ORDINALITY AS wanted (k, n) ORDER BY n`,
    [JSON.stringify(keys)],
    'keys-uses',
  ),
);

/** False if no transaction or approval request has had the caller's key, which is the usual case. Throws RpcError. */
export async function mayRepeat(store: Store, { identity, idempotencyKey }: Caller): Promise<boolean> {
  if (idempotencyKey === undefined) return false;
  const key = [identity.issuer, identity.subject, idempotencyKey].map((text) => text.toWellFormed());
  // A NUL would fail the requests of other users too.
  return key.join().includes('\0') || (await countUses(store, key).catch(throwDatabaseError)).uses > 0;
}

/** SQL: a transaction that was cancelled before any node saw it has no claim to its key. */
const MAY_BE_SEEN = '(cancelled_at IS NULL OR followed)';

/** Selects the key's current transaction, and abandoned ones that had the key. Of those, `followed` ones come first. */
const EARLIER = `
  SELECT t.id, ${STATUS} AS status, t.nonce, t.raw, t.hash, t.private_args, false AS unsettled, false AS cancelled
  FROM idempotency_keys k JOIN transactions t ON t.id = k.transaction_id
  WHERE k.issuer = $1 AND k.subject = $2 AND k.key = $3 AND k.request_hash = $4
  UNION ALL (
    SELECT t.id, t.status, t.nonce, t.raw, t.hash, t.private_args,
      t.followed AND t.status = 'failed' AND t.nonce < (SELECT next FROM nonces n WHERE n.address = t.address)
        AND NOT EXISTS (SELECT 1 FROM transactions m
          WHERE m.address = t.address AND m.nonce = t.nonce AND m.status = 'mined'),
      t.cancellation IS NOT NULL
    FROM transactions t
    WHERE t.issuer = $1 AND t.subject = $2 AND t.idempotency_key = $3 AND t.request_hash = $4
      AND t.status IN ('failed', 'replaced') AND t.created_at > now() - interval '7 days' AND ${MAY_BE_SEEN}
    ORDER BY t.followed DESC, t.created_at DESC LIMIT 50)`;

/**
 * Finds the transaction of a repeated request. This needs no node, so it works during a node outage, unless the
 * transaction was abandoned and may have been mined anyway.
 * @throws RpcError also while an abandoned transaction's outcome is undecided
 */
export async function sentEarlier(
  { store, chain }: KeyContext,
  caller: Caller,
  requestHash: string,
): Promise<StoredTransaction | undefined> {
  if (!(await mayRepeat(store, caller))) return undefined;
  const { identity, idempotencyKey } = caller;
  const rows = await store
    .query<EarlierRow>(
      EARLIER,
      [identity.issuer, identity.subject, idempotencyKey, requestHash],
      'transactions-earlier',
    )
    .catch(throwDatabaseError);
  const live = rows.find(({ status }) => status !== 'failed' && status !== 'replaced');
  if (live?.status === 'signed') {
    const confirmed = await confirmStored(store, live.id).catch(throwDatabaseError);
    if (!confirmed) throw databaseUnavailable(new Error('the database server changed during the request'));
  }
  if (live !== undefined) return storedEarlier(live);
  const receipts = await receiptsOf(chain, rows);
  const index = receipts.findIndex((receipt) => receipt !== undefined);
  if (index >= 0) {
    await markMined(store, [receipts[index]!]);
    return storedEarlier(rows[index]!);
  }
  const unsettled = rows.find((row) => row.unsettled);
  if (unsettled !== undefined) throw earlierNotSettled(unsettled.id, unsettled.hash);
  const cancelled = rows.find((row) => row.cancelled);
  if (cancelled !== undefined) throw transactionCancelled(cancelled.id);
  return undefined;
}

/**
 * The account of the transaction that has the caller's key. After a key rotation, a repeated request would otherwise name a retired
 * account, or default to another one.
 * @returns undefined if the key is new, or if the signer has only ever had one account
 */
export async function accountOfKey({ store, accounts }: KeyContext, caller: Caller): Promise<Account | undefined> {
  if (accounts.known().length === 1 || !(await mayRepeat(store, caller))) return undefined;
  const { identity, idempotencyKey } = caller;
  const [row] = await store
    .query<{ address: string }>(
      `SELECT t.address FROM idempotency_keys k JOIN transactions t ON t.id = k.transaction_id
       WHERE k.issuer = $1 AND k.subject = $2 AND k.key = $3 AND t.status NOT IN ('failed', 'replaced')`,
      [identity.issuer, identity.subject, idempotencyKey],
    )
    .catch(throwDatabaseError);
  return accounts.known().find(({ address }) => address === row?.address);
}

interface KeyUse {
  readonly id: string;
  readonly address: string;
  readonly hash: string;
  readonly request_hash: string;
}

/**
 * Finds the transaction that any key of the account has signed for the caller's idempotency key. An abandoned transaction counts
 * until a block decides its nonce, because a transaction of another key cannot displace it.
 */
export async function useOfKey({ store }: KeyContext, caller: Caller, account: Account): Promise<KeyUse | undefined> {
  if (!(await mayRepeat(store, caller))) return undefined;
  const { identity, idempotencyKey } = caller;
  const counts = `${inLineage('t.address', '$4')} AND ${mayBeMined('t.nonce + 1')}`;
  const [row] = await store
    .query<KeyUse>(
      `SELECT t.id, t.address, t.hash, t.request_hash, 1 AS rank FROM idempotency_keys k JOIN transactions t ON t.id = k.transaction_id
       WHERE k.issuer = $1 AND k.subject = $2 AND k.key = $3 AND ${counts}
       UNION ALL SELECT t.id, t.address, t.hash, t.request_hash, 2 FROM transactions t
       WHERE t.issuer = $1 AND t.subject = $2 AND t.idempotency_key = $3 AND t.status IN ('failed', 'replaced') AND ${counts}
       ORDER BY rank LIMIT 1`,
      [identity.issuer, identity.subject, idempotencyKey, account.address],
      'transactions-key-use',
    )
    .catch(throwDatabaseError);
  return row;
}

/** Refuses a request that reached a retired account through its idempotency key, but repeats no live transaction. */
export async function refuseRetired(
  context: KeyContext,
  caller: Caller,
  account: Account,
  requestHash: string,
): Promise<void> {
  const use = await useOfKey(context, caller, account);
  if (use?.request_hash === requestHash) throw earlierNotSettled(use.id, use.hash);
  if (use !== undefined && context.accounts.payers(account).length > 0)
    throw idempotencyConflict({ transactionId: use.id });
  context.accounts.get(account.address);
}

/** Returns the id of the stored transaction that has the key. */
export async function holderOfKey(
  queries: Queries,
  { issuer, subject }: Identity,
  key: string,
): Promise<string | undefined> {
  const [row] = await queries.query<{ id: string }>(
    `SELECT t.id FROM idempotency_keys k JOIN transactions t ON t.id = k.transaction_id
     WHERE k.issuer = $1 AND k.subject = $2 AND k.key = $3`,
    [issuer, subject, key],
  );
  return row?.id;
}

interface FirstRequest {
  readonly address: string;
  readonly requestHash: string;
  readonly requestedAt: Date;
  readonly policyVersion: string | null;
}

/** Returns the latest transaction with the caller's key. An abandoned one counts, because it may still be mined. */
export async function transactionOfKey(
  queries: Queries,
  { identity, idempotencyKey }: Caller,
): Promise<(StoredTransaction & FirstRequest) | undefined> {
  const [row] = await queries
    .query<StoredRow & FirstRequest>(
      `SELECT id, nonce, raw, hash, private_args, address, request_hash AS "requestHash", created_at AS "requestedAt",
         policy_version AS "policyVersion"
       FROM transactions WHERE id IN (
         SELECT transaction_id FROM idempotency_keys WHERE issuer = $1 AND subject = $2 AND key = $3
         UNION ALL SELECT id FROM transactions WHERE issuer = $1 AND subject = $2 AND idempotency_key = $3
           AND status IN ('failed', 'replaced') AND created_at > now() - interval '7 days' AND ${MAY_BE_SEEN})
       ORDER BY created_at DESC LIMIT 1`,
      [identity.issuer, identity.subject, idempotencyKey],
    )
    .catch(throwDatabaseError);
  return row && { ...row, ...storedEarlier(row) };
}

interface PayloadContext {
  readonly privates: PayloadStore | undefined;
}

/** A private payload is not in the request hash, so Tessera compares it with that of a request with the same hash. */
export async function hasPayload(
  { privates }: PayloadContext,
  request: TransactionRequest,
  { privateSend, raw, hash }: StoredTransaction,
): Promise<boolean> {
  if (privateSend === undefined || privates === undefined) return true;
  const kept = { digest: privateDigest([raw]), manager: privateSend.manager };
  return privates.holds(kept, payloadOf(request)).catch((error) => {
    throw repetitionNotCompared(hash, error);
  });
}

/** Returns the transaction that has a repeated request's key and hash. Throws RpcError if its payload differs. */
export async function repeated(
  context: PayloadContext,
  request: TransactionRequest,
  stored: StoredTransaction,
): Promise<StoredTransaction> {
  if (await hasPayload(context, request, stored)) return stored;
  throw idempotencyConflict({ transactionId: stored.id });
}

export async function deleteExpiredKeys(queries: Queries): Promise<void> {
  await queries.query("DELETE FROM idempotency_keys WHERE created_at < now() - interval '7 days'");
}
