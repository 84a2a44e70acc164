import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Caller } from '../../base/caller.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import { inTurn } from '../gas/simulate.ts';
import type { LockedAccount } from '../nonces/locked.ts';
import type { NeedsApproval } from '../policies/authorizer.ts';
import type { UnnamedRequest } from '../transactions/identical-rows.ts';
import { awaitCall, type ErasedCall, type SignedCall } from './call-response.ts';
import { type PricedIntent, simulateTransfer } from './check.ts';
import type { PaymentContext } from './context.ts';
import { payingKey, withPayingKey } from './paying-key.ts';
import { awaitTransfer, type ResponseOptions, type ResponseTo, type Sent } from './response.ts';
import { type CallRequest, type ErasedTransfer, requestOf, type Signable, type Transfer } from './transfer.ts';

/** The doubts of one request, as far as they can be found without the account's lock. */
export interface Examination {
  readonly unnamed: UnnamedRequest | undefined;
  /**
   * Finishes the examination, and returns the accepted doubts.
   * @param id that of the request's transaction, if it is being signed
   * @throws RpcError doubtful_payment
   */
  settle(locked: LockedAccount, id?: string): Promise<readonly Doubt[]>;
}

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
  /** `examine` in doubts/doubts.ts. */
  examine(transfer: Signable, caller: Caller): Promise<Examination>;
  /**
   * Returns the doubts about a stored request or a file's rows, without refusing any.
   * @param payer absent for approvers
   */
  doubtsOf(transfers: readonly (Signable & { readonly line?: number })[], payer?: AuditActor): Promise<Doubt[]>;
  /** `sendTransfer` in sending/send.ts. */
  send(transfer: Signable, caller: Caller, approval?: TransactionIntent['approval']): Promise<Sent | NeedsApproval>;
  awaitTransfer<Paid extends Transfer | ErasedTransfer>(
    transfer: Paid,
    sent: Sent,
    options: ResponseOptions,
  ): Promise<ResponseTo<Paid>>;
  awaitCall(request: CallRequest | ErasedCall, sent: Sent, options: ResponseOptions): Promise<SignedCall>;
}

export function openPayments(
  context: PaymentContext,
  flows: Pick<Payments, 'send' | 'examine' | 'doubtsOf'>,
): Payments {
  return {
    ...flows,
    payingKey: (...request) => payingKey(context, ...request),
    withPayingKey: (...request) => withPayingKey(context, ...request),
    simulate: (transfer) => simulateTransfer(context, transfer),
    simulateInTurn: (transfer, caller) =>
      inTurn(context, requestOf(transfer), caller, (_, block) => simulateTransfer(context, transfer, block)),
    awaitTransfer: (...request) => awaitTransfer(context, ...request),
    awaitCall: (...request) => awaitCall(context, ...request),
  };
}
