/** Decides what a caller may read of other users' payments. See "Who sees a payment" in docs/rest-api.md. */
import { z } from 'zod';
import type { Caller } from '../../base/caller.ts';
import type { RpcError } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import { isAdministrator } from '../../base/rest-shared.ts';
import { PAYMENTS_SCOPE } from '../../base/scopes.ts';
import { mayUseAccount } from '../policies/check.ts';
import { notAdministrator } from '../users/refusals.ts';
import type { OutcomeContext, ViewContext } from './context.ts';
import type { TransactionView } from './history-rows.ts';
import { TRANSFER_OUTCOMES, transferOutcomes } from './outcomes.ts';

export const restrictedSchema = z
  .strictObject({
    id: z.uuid(),
    state: z.string(),
    outcome: z.enum(TRANSFER_OUTCOMES).optional(),
    transactionId: z.uuid().optional().meta({ description: 'Set for a signed approval request.' }),
    restricted: z.literal(true),
  })
  .meta({ id: 'PaymentState', description: "The state of another user's payment or request that has a reference." });
type Restricted = z.output<typeof restrictedSchema>;

export const readsAllPayments = (caller: Caller): boolean =>
  isAdministrator(caller) || caller.identity.scopes.has(PAYMENTS_SCOPE);

/** A token that can read only through the payments scope needs no all=true, so that its report is never empty by mistake. */
export const wantsAll = ({ identity }: Caller, all: 'true' | 'false'): boolean =>
  all === 'true' || !identity.scopes.allows('eth_getTransactionByHash');

export function mayNotListAll(): RpcError {
  const error = notAdministrator();
  error.data.action = `Use a token with the scope ${PAYMENTS_SCOPE}, or that of an enrolled administrator. To list only your own, remove all=true (kubectl quorum: --all or --user).`;
  return error;
}

/** Whether the caller can get a `reference_conflict` that names this payment or request. */
export function mayLearnState(
  { accounts, policies }: ViewContext,
  caller: Caller,
  { address, reference }: { address: string; reference?: string | undefined },
): boolean {
  if (reference === undefined || !caller.identity.scopes.allows('eth_sendTransaction')) return false;
  const snapshot = policies?.engine.snapshot();
  // No policy names a retired key, which would make it look open to every user.
  const keys = accounts.lineage({ address }).filter(({ retired }) => !retired);
  return keys.some((key) => policies === undefined || (snapshot !== undefined && mayUseAccount(snapshot, caller, key)));
}

export type TransactionAccess = 'full' | 'state' | 'none';

/** @param requested the id or hash in the request. A hash is public, so it never reveals another user's payment. */
export function transactionAccess(
  context: ViewContext,
  caller: Caller,
  { id, from, user, approvers = [], token, amount, reference }: TransactionView,
  requested: string,
): TransactionAccess {
  const { identity } = caller;
  const isParty = [user, ...approvers].some((party) => isSameUser(party, identity));
  if (isParty && identity.scopes.allows('eth_getTransactionByHash')) return 'full';
  const isPayment = token !== undefined || amount !== undefined;
  if (isPayment ? readsAllPayments(caller) : isAdministrator(caller)) return 'full';
  return requested.toLowerCase() === id && mayLearnState(context, caller, { address: from, reference })
    ? 'state'
    : 'none';
}

export async function restrictedTransaction(
  context: OutcomeContext,
  transaction: TransactionView,
): Promise<Restricted> {
  const { id, state, token, receipt } = transaction;
  const outcome = (await transferOutcomes(context, [transaction])).get(id)?.outcome;
  // The view has no receipt, which is the only proof for the native coin.
  const ofCoin = token === undefined && receipt ? (receipt.status === 'success' ? 'moved' : 'reverted') : undefined;
  return { id, state, outcome: outcome ?? ofCoin, restricted: true };
}
