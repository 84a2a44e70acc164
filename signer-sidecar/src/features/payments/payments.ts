import type { Caller } from '../../base/caller.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import { inTurn } from '../gas/simulate.ts';
import type { NeedsApproval } from '../policies/authorizer.ts';
import { awaitCall, type SignedCall } from './call-response.ts';
import { type PricedIntent, simulateTransfer } from './check.ts';
import type { PaymentContext } from './context.ts';
import { payingKey, withPayingKey } from './paying-key.ts';
import { awaitTransfer, type ResponseOptions, type Sent, type TransferResponse } from './response.ts';
import { type CallRequest, requestOf, type Signable, type Transfer } from './transfer.ts';

/** The operations that approvals, POST /v1/transfers and POST /v1/calls build on. */
export interface Payments {
  payingKey(transfer: Signable, stop?: AbortSignal): Promise<Account>;
  withPayingKey<Request extends Signable, T>(
    transfer: Request,
    caller: Caller,
    pay: (transfer: Request) => Promise<T>,
    isKeyNew?: boolean,
  ): Promise<T>;
  simulate(transfer: Signable): Promise<PricedIntent>;
  /** Repeats a failed simulation once the account's earlier transactions are mined. */
  simulateInTurn(transfer: Signable, caller: Caller): Promise<PricedIntent>;
  /** `sendTransfer` in sending/send.ts. */
  send(transfer: Signable, caller: Caller, approval?: TransactionIntent['approval']): Promise<Sent | NeedsApproval>;
  awaitTransfer(transfer: Transfer, sent: Sent, options: ResponseOptions): Promise<TransferResponse>;
  awaitCall(request: CallRequest, sent: Sent, options: ResponseOptions): Promise<SignedCall>;
}

export function openPayments(context: PaymentContext, send: Payments['send']): Payments {
  return {
    payingKey: (...request) => payingKey(context, ...request),
    withPayingKey: (...request) => withPayingKey(context, ...request),
    simulate: (transfer) => simulateTransfer(context, transfer),
    simulateInTurn: (transfer, caller) =>
      inTurn(context, requestOf(transfer), caller, (_, block) => simulateTransfer(context, transfer, block)),
    send,
    awaitTransfer: (...request) => awaitTransfer(context, ...request),
    awaitCall: (...request) => awaitCall(context, ...request),
  };
}
