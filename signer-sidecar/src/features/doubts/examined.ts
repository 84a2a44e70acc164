import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import { type TokenCall, tokenCall } from '../../adapters/geth/erc20.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import type { Moment } from '../payees/timeline.ts';
import type { PaymentContext } from '../payments/context.ts';

/** A transaction that is about to be signed, from any route. */
export interface Examined {
  readonly account: Account;
  readonly intent: TransactionIntent;
  /** Absent if an approver is asking. */
  readonly payer: AuditActor | undefined;
  /** Set for a stored request. */
  readonly requested?: Moment | undefined;
  /** Set for a file's row. */
  readonly line?: number | undefined;
  readonly payment: Payment | undefined;
}

/** Addresses are in lower case, and `amount` is in base units. */
export interface Payment extends Omit<TokenCall, 'amount'> {
  /** Absent for the native coin. */
  readonly token: string | undefined;
  readonly amount: string;
}

/** Returns the doubts of each request, in order. The requests may be of different users and accounts. */
export type Detector = (context: PaymentContext, requests: readonly Examined[]) => Promise<Doubt[][]> | Doubt[][];

/** Returns the funds that a transaction moves to a recipient, if it is a transfer or mint of more than nothing. */
export function paymentIn({ to, data, value }: TransactionIntent): Payment | undefined {
  if (to === undefined) return undefined;
  const call = tokenCall(data);
  const payment = call ? { ...call, token: to } : { recipient: to, amount: value, token: undefined };
  return payment.amount > 0n ? { ...payment, amount: String(payment.amount) } : undefined;
}
