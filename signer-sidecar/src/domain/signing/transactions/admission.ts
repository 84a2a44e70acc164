import { transferredAmount } from '../../../adapters/geth/erc20.ts';
import type { Caller } from '../../../base/caller.ts';
import { RpcError } from '../../../base/errors.ts';
import type { TransactionBody, TransactionIntent } from '../../../base/intent.ts';
import type { Account } from '../../accounts/accounts.ts';
import type { Outflow } from '../nonces/funds.ts';
import type { Admission, LockedAccount } from '../nonces/locked.ts';
import type { SignerContext } from './context.ts';
import { costOf } from './prepare.ts';
import type { Prepared } from './simulate.ts';

/**
 * @param checkFunds refuses a transaction with insufficient funds, which is otherwise left to the node
 * @returns `admit`, and the body that it last admitted. That body has gas headroom where needed, unless a limit allows
 * only the estimate.
 */
export function admission(
  context: SignerContext,
  caller: Caller,
  account: Account,
  intent: TransactionIntent,
  { body: estimated, withHeadroomAt }: Prepared,
  checkFunds = false,
): { admit: Admission; admitted(): TransactionBody } {
  let admitted = estimated;
  const charge = async (locked: LockedAccount, id: string, body: TransactionBody): Promise<readonly string[]> => {
    const outflow = outflowOf(body);
    const priced = { ...intent, cost: outflow.native };
    if (checkFunds) await locked.funds.check(context.chain, outflow);
    const rules = (await context.policies?.charge(locked, id, caller, account, priced)) ?? [];
    locked.funds.take(id, outflow);
    admitted = body;
    return rules;
  };
  const admit: Admission = (locked, id, nonce) => {
    const body = withHeadroomAt(nonce) ?? estimated;
    return charge(locked, id, body).catch((error: unknown) => {
      if (!(error instanceof RpcError) || costOf(body) === costOf(estimated)) throw error;
      return charge(locked, id, estimated);
    });
  };
  return { admit, admitted: () => admitted };
}

export function outflowOf(body: TransactionBody): Outflow {
  const native = costOf(body);
  const amount = body.to === undefined ? undefined : transferredAmount(body.data);
  return { native, ...(amount === undefined ? {} : { token: { address: body.to!, amount } }) };
}
