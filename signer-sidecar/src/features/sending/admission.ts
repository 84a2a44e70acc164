import { transferredAmount } from '../../adapters/geth/erc20.ts';
import type { Caller } from '../../base/caller.ts';
import type { TransactionBody, TransactionIntent } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import { costOf } from '../gas/prepare.ts';
import { chargeFirst, type Prepared } from '../gas/simulate.ts';
import type { Outflow } from '../nonces/funds.ts';
import type { Admission, LockedAccount } from '../nonces/locked.ts';
import { recordedPayment, recordedUnit } from '../signing/authorization.ts';
import type { TransactionRecord } from '../transactions/rows.ts';
import type { SignerContext } from './context.ts';

export interface AdmissionOptions {
  /** Refuses a transaction that exceeds the balance net of pending transactions, which is otherwise left to the node. */
  checkFunds?: boolean;
  /** Called under the account's lock. May refuse the request. */
  whileLocked?: ((locked: LockedAccount) => Promise<void>) | undefined;
}

export interface Admitted extends TransactionRecord {
  body: TransactionBody;
}

/**
 * @returns `admit`, and what it last admitted. The body has gas headroom where needed, unless a limit allows
 * only the estimate.
 */
export function admission(
  context: SignerContext,
  caller: Caller,
  account: Account,
  intent: TransactionIntent,
  { body: estimated, withHeadroomAt, forEmptyPayee }: Prepared,
  { checkFunds = false, whileLocked }: AdmissionOptions,
): { admit: Admission; admitted(): Admitted } {
  let admitted: Admitted = { body: estimated };
  const charge = async (locked: LockedAccount, id: string, body: TransactionBody): Promise<readonly string[]> => {
    const outflow = outflowOf(body);
    const priced = { ...intent, cost: outflow.native };
    if (checkFunds) await locked.funds.check(context.chain, outflow, context.units);
    const granted = await context.policies?.charge(locked, id, caller, account, priced);
    const payment = recordedPayment(context, caller, account, intent);
    const record = {
      policyVersion: granted?.policyVersion,
      policy: granted?.policy,
      payment,
      unit: recordedUnit(context, payment),
    };
    locked.funds.take(id, outflow);
    locked.record(id, record);
    admitted = { ...record, body };
    return granted === undefined ? [] : [granted.rule];
  };
  const admit: Admission = async (locked, id, nonce) => {
    await context.freezes.check(account, locked.queries);
    await whileLocked?.(locked);
    await locked.checkReference(intent, nonce);
    return chargeFirst([withHeadroomAt(nonce), forEmptyPayee, estimated], (body) => charge(locked, id, body));
  };
  return { admit, admitted: () => admitted };
}

export function outflowOf(body: TransactionBody): Outflow {
  const native = costOf(body);
  const amount = body.to === undefined ? undefined : transferredAmount(body.data);
  return { native, ...(amount === undefined ? {} : { token: { address: body.to!, amount } }) };
}
