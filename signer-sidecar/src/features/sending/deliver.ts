import { chainNonce } from '../../adapters/geth/chain.ts';
import { refusalError } from '../../adapters/geth/outcome.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { throwDatabaseError, transactionRejected } from '../../base/errors.ts';
import type { Account } from '../accounts/accounts.ts';
import { releaseNonce } from '../nonces/rows.ts';
import { markReplaced } from '../replacements/rows.ts';
import type { StoredTransaction } from '../transactions/rows.ts';
import type { SendContext } from './context.ts';
import { awaitNonceOutcome } from './nonce-outcome.ts';

const MAX_TRIES = 3;

/**
 * @returns `again` if another program used the nonce, so that the request needs a new one
 * @throws RpcError if the node refused the transaction permanently
 */
export async function deliver(
  context: SendContext,
  account: Account,
  stored: StoredTransaction,
  attempt: number,
): Promise<'done' | 'again'> {
  const { log, sender } = context;
  const outcome = await sender.send(account.address, stored);
  const fields = { account: account.address, nonce: stored.nonce, hash: stored.hash };
  switch (outcome.kind) {
    case 'accepted':
    case 'held':
      return 'done';
    case 'later':
      log.warn(
        { ...fields, reason: outcome.message },
        'transaction stored; it will be resent until the node accepts it',
      );
      return 'done';
    case 'taken':
      if (!(await isReplaced(context, account, stored, outcome.message))) return 'done';
      if (attempt < MAX_TRIES) return 'again';
      throw transactionRejected(outcome.message, 'Another program is using the same account. Stop it, then retry.');
    case 'refused':
      if (!(await isGivenUp(context, account, stored, outcome.message))) return 'done';
      throw refusalError(outcome.forSender ?? outcome.message, stored.privateSend !== undefined);
  }
}

/**
 * Whether a transaction whose nonce is taken can never be mined. If so, marks it as replaced, and its request may be
 * signed again. Otherwise it stays stored for the repair loop.
 * @throws RpcError if the database is unavailable, because the row would keep the idempotency key
 */
async function isReplaced(
  { store, log, chain, allocator }: SendContext,
  { address }: Account,
  { id, nonce, hash }: StoredTransaction,
  reason: string,
): Promise<boolean> {
  const outcome = await awaitNonceOutcome(chain, address, { nonce, hash });
  if (outcome === 'mined') return false;
  const fields = { account: address, nonce, hash, reason };
  if (outcome === 'open') {
    log.warn(
      fields,
      'another transaction with this nonce is pending at a node; this one stays stored and is tracked until either is mined',
    );
    return false;
  }
  log.error(fields, 'another sender used this nonce of the account');
  await allocator.compareTaken(address, nonce);
  return store.transaction((queries) => endReplaced(queries, id, reason)).catch(throwDatabaseError);
}

/** Another gateway may have closed the transaction already. Returns false if it is recorded as mined. */
async function endReplaced(queries: Queries, id: string, reason: string): Promise<boolean> {
  await markReplaced(queries, id, '', reason);
  const [row] = await queries.query<{ status: string }>('SELECT status FROM transactions WHERE id = $1', [id]);
  return row?.status !== 'mined';
}

/**
 * Abandons a refused transaction and releases its nonce, unless a repair loop has also sent it. A node may have
 * accepted that copy, and a repeated request would then be mined twice, so the repair loop determines its outcome.
 */
async function isGivenUp(
  { store, log, chain }: SendContext,
  account: Account,
  stored: StoredTransaction,
  reason: string,
): Promise<boolean> {
  try {
    const floor = await chainNonce(chain, account.address);
    if (await releaseNonce(store, account, stored, floor, reason, true)) return true;
    const [row] = await store.query<{ status: string }>('SELECT status FROM transactions WHERE id = $1', [stored.id]);
    if (row?.status === 'failed' || row?.status === 'replaced') return true;
  } catch (error) {
    log.warn({ err: error }, 'could not mark a rejected transaction as failed');
  }
  const fields = { account: account.address, nonce: stored.nonce, hash: stored.hash, reason };
  log.warn(
    fields,
    'the node rejected the transaction, but it may have been accepted from another sender; it stays stored and tracked',
  );
  return false;
}
