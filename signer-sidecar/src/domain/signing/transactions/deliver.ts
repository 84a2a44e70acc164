/** Sends a stored transaction to the node, and acts on the answer. */

import { ENHANCEMENTS_DISABLED } from '../../../adapters/geth/outcome.ts';
import type { Queries } from '../../../adapters/store/store.ts';
import { endTransaction } from '../../../adapters/store/transactions.ts';
import {
  databaseError,
  privacyEnhancementsDisabled,
  recipientUnavailable,
  transactionRejected,
} from '../../../base/errors.ts';
import type { Account } from '../../accounts/accounts.ts';
import { chainNonce, type StoredTransaction } from '../nonces/nonces.ts';
import type { SignerContext } from './context.ts';
import { fateOf } from './fate.ts';
import { giveBack } from './give-back.ts';
import { gasPriceNotZero } from './prepare.ts';

const MAX_TRIES = 3;

/**
 * Words of a transaction manager, as geth passes them on: 410 when a recipient's does not answer, 404 when nobody is known to have
 * its key (as after that), 500 when it refused the payload.
 */
const RECIPIENT_AWAY =
  /\b410 status|Recipient not found for key|Unable to push payload to recipient|Connection error while communicating with/i;

/**
 * @returns `again` when another program used the nonce, so that the request needs a new one
 * @throws RpcError when the node refused the transaction for good
 */
export async function deliver(
  context: SignerContext,
  account: Account,
  stored: StoredTransaction,
  attempt: number,
): Promise<'done' | 'again'> {
  const { log, sender } = context;
  const outcome = await sender.send(account.address, stored);
  const fields = { account: account.address, nonce: stored.nonce, hash: stored.hash };
  switch (outcome.kind) {
    case 'accepted':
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
      if (outcome.message === 'Gas price not 0') throw gasPriceNotZero();
      if (ENHANCEMENTS_DISABLED.test(outcome.message)) throw privacyEnhancementsDisabled(outcome.message);
      if (stored.privateSend !== undefined && RECIPIENT_AWAY.test(outcome.message)) {
        throw recipientUnavailable(outcome.message);
      }
      throw transactionRejected(outcome.message, 'The node rejected the transaction. Its nonce was released.');
  }
}

/**
 * Whether a transaction whose nonce is taken will never be mined, so that its request may be signed once more; it is ended then. While a
 * node could still have it in a block, now or later, it stays, and the repair loop finds out.
 * @throws RpcError when the database does not answer: its row would hold the idempotency key
 */
async function isReplaced(
  { store, log, chain, allocator, onForeign }: SignerContext,
  { address }: Account,
  { id, nonce, hash }: StoredTransaction,
  reason: string,
): Promise<boolean> {
  const fate = await fateOf(chain, address, { nonce, hash });
  if (fate === 'mined') return false;
  const fields = { account: address, nonce, hash, reason };
  if (fate === 'open') {
    log.warn(
      fields,
      'another transaction with this nonce is pending at a node; this one stays stored and is tracked until either is mined',
    );
    return false;
  }
  log.error(fields, 'another sender used this nonce of the account');
  onForeign(address, 1);
  allocator.forgetFloor(address);
  try {
    return await store.transaction((queries) => endReplaced(queries, id, reason));
  } catch (error) {
    throw databaseError(error);
  }
}

/** @returns false when the database has it as mined; another sidecar may have ended it, too */
async function endReplaced(queries: Queries, id: string, reason: string): Promise<boolean> {
  if (await endTransaction(queries, id, 'replaced', reason)) return true;
  const [row] = await queries.query<{ status: string }>('SELECT status FROM transactions WHERE id = $1', [id]);
  return row?.status !== 'mined';
}

/**
 * Ends a refused transaction and gives its nonce back, unless others than its request have sent it, too: a node may have taken it from
 * them, and whoever made the request anew would have it mined twice. The repair loop finds out what becomes of such a one.
 */
async function isGivenUp(
  { store, log, chain }: SignerContext,
  account: Account,
  stored: StoredTransaction,
  reason: string,
): Promise<boolean> {
  try {
    const floor = await chainNonce(chain, account.address);
    if (await giveBack(store, account, stored, floor, reason, true)) return true;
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
