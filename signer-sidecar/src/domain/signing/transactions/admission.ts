/** What is decided about a transaction while its account is locked: sums of the day, and, for transfers, funds. */

import { transferredAmount } from '../../../adapters/geth/erc20.ts';
import type { Caller } from '../../../base/caller.ts';
import type { TransactionBody, TransactionIntent } from '../../../base/intent.ts';
import type { Account } from '../../accounts/accounts.ts';
import type { Outflow } from '../nonces/funds.ts';
import type { Admission } from '../nonces/locked.ts';
import type { SignerContext } from './context.ts';
import { costOf } from './prepare.ts';

/** @param checkFunds refuses what the account does not have; else the chain does, when it gets there */
export function admission(
  context: SignerContext,
  caller: Caller,
  account: Account,
  intent: TransactionIntent,
  body: TransactionBody,
  checkFunds = false,
): Admission {
  const outflow = outflowOf(body);
  const priced = { ...intent, cost: outflow.native };
  return async (locked, id) => {
    if (checkFunds) await locked.funds.check(context.chain, outflow);
    const rules = (await context.policies?.charge(locked, id, caller, account, priced)) ?? [];
    locked.funds.take(id, outflow);
    return rules;
  };
}

/** What a transaction takes from its account at most. */
export function outflowOf(body: TransactionBody): Outflow {
  const native = costOf(body);
  const amount = body.to === undefined ? undefined : transferredAmount(body.data);
  return { native, ...(amount === undefined ? {} : { token: { address: body.to!, amount } }) };
}
