/** Describes the earlier payment that holds a reference. */
import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import type { Caller } from '../../base/caller.ts';
import { RpcError } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import { payeeFields } from '../payees/past.ts';
import { restrictedTransaction, transactionAccess } from './access.ts';
import type { OutcomeContext, ViewContext } from './context.ts';
import { UNRECORDED } from './file.ts';
import { momentOf, type TransactionView, transactionById } from './history-rows.ts';

type Terms = Pick<TransactionView, 'token' | 'recipient' | 'amount' | 'unit' | 'policyVersion'> &
  Partial<Pick<TransactionView, 'history'>>;

/** Returns text such as "12.50 EURT to 0x… (Acme)". Read the token's unit first. */
export function termsText(context: ViewContext, terms: Terms): string {
  const { token, recipient, amount, unit, history } = terms;
  const name = payeeFields(context, recipient, history && momentOf({ ...terms, history })).recipientName;
  const sum = amount ? formatAmount(BigInt(amount), unit ?? context.units.known(token)) : UNRECORDED;
  return `${sum} to ${recipient ?? 'an unrecorded recipient'}${name ? ` (${name})` : ''}`;
}

export function signedOn({ history }: TransactionView): string {
  const { at } = history.find(({ state }) => state === 'signed')!;
  return `signed on ${at.slice(0, 10)} at ${at.slice(11, 16)} UTC`;
}

/** Says what was paid, when and to whom, as far as the caller may know. */
export function holderText(
  context: ViewContext,
  caller: Caller,
  holder: TransactionView,
  outcome: string | undefined,
): string {
  const { id, state, user } = holder;
  const status =
    outcome === 'moved' ? 'paid' : `${state}${outcome === undefined ? '' : `, with the outcome ${outcome}`}`;
  return isSameUser(user, caller.identity) || transactionAccess(context, caller, holder, id) === 'full'
    ? `that payment is ${status}: ${termsText(context, holder)}, ${signedOn(holder)}`
    : `that payment is ${status}, ${signedOn(holder)} for another user; an administrator can see its amount and recipient`;
}

/** Rethrows an error, and adds to a `reference_conflict` the payment or request that it names. */
export async function rethrowWithHolder(
  context: OutcomeContext & ViewContext,
  caller: Caller,
  error: unknown,
): Promise<never> {
  if (!(error instanceof RpcError) || error.data.reason !== 'reference_conflict') throw error;
  const { code, message, data, httpStatus } = error;
  const extended = (text: string, holder: object): RpcError =>
    new RpcError(code, `${message}; ${text}`, { ...data, holder }, { httpStatus });
  if (typeof data.transactionId !== 'string') throw extended('that payment is pending', { state: 'pending' });
  const describe = async (found: TransactionView | undefined): Promise<RpcError> => {
    if (found === undefined) return error;
    const { state, outcome } = await restrictedTransaction(context, found);
    return extended(holderText(context, caller, found, outcome), { state, outcome });
  };
  // The refusal stands even if the state cannot be read.
  throw await transactionById(context.store, data.transactionId)
    .then(describe)
    .catch(() => error);
}
