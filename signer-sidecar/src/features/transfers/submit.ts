/** The entry that POST /v1/transfers and POST /v1/calls share: a repeated request gets the result of its first. */
import type { Caller } from '../../base/caller.ts';
import { idempotencyConflict, throwDatabaseError } from '../../base/errors.ts';
import type { Account } from '../accounts/accounts.ts';
import type { ApprovalOf } from '../approvals/approval.ts';
import { repeatedApproval, repeatsErased } from '../approvals/erased.ts';
import { isSameRequest, requestApproval } from '../approvals/request.ts';
import { approvalOfKey } from '../approvals/rows.ts';
import type { Responder } from '../approvals/views.ts';
import { type AddressOf, currentAddresses } from '../payees/names.ts';
import { asFirstRead } from '../payees/repeated-request.ts';
import { requestOf, type Signable, transferIntent } from '../payments/transfer.ts';
import { accountOfKey, hasPayload, mayRepeat, transactionOfKey } from '../transactions/idempotency.ts';
import { hashOf } from '../transactions/request.ts';
import type { TransferBody, TransferContext } from './request.ts';

export const withChoices = (
  caller: Caller,
  body: Pick<TransferBody, 'accept' | 'reviewedVersion' | 'keyGenerated'>,
): Caller => ({
  ...caller,
  accept: body.accept,
  reviewedVersion: body.reviewedVersion,
  isKeyGenerated: body.keyGenerated,
});

interface Submission<Request extends Signable, Response> {
  /** @param repeating the account of the transaction or approval request that the request may repeat */
  read(addressOf: AddressOf, repeating?: Account): Promise<Request> | Request;
  readonly respond: Responder<ApprovalOf<Request>, Request, Response>;
  /** Seconds to wait for the receipt. */
  readonly wait: number;
}

/** Signs a request, or stores it for approval. */
export async function submit<Request extends Signable, Response>(
  context: TransferContext,
  caller: Caller,
  { read, respond, wait }: Submission<Request, Response>,
): Promise<Response> {
  const { store, accounts, payments } = context;
  const options = { wait, stopWaiting: caller.stopWaiting };
  const pay = async (request: Request): Promise<Response> => {
    const sent = await payments.send(request, caller);
    if (!('needsApproval' in sent)) return respond.signed(request, sent, options);
    return respond.stored(await requestApproval(context, request, caller, sent.needsApproval), options);
  };
  if (!(await mayRepeat(store, caller)))
    return payments.withPayingKey(await read(currentAddresses(context)), caller, pay, true);

  // A repeated request must find its approval request, even if the policies no longer require one.
  const approval = await approvalOfKey(store, caller.identity, caller.idempotencyKey!).catch(throwDatabaseError);
  if (approval !== undefined) {
    const account = await accounts.find(store, approval.address);
    const request = await asFirstRead(context, {
      first: approval,
      read: (addressOf) => read(addressOf, account),
      isSame: (each) =>
        approval.kind === 'erased' ? repeatsErased(context, approval, each) : isSameRequest(context, approval, each),
      conflict: () => idempotencyConflict({ approvalId: approval.id }),
    });
    await context.authorization.authenticate(caller, request.account, transferIntent(request));
    return respond.stored(await repeatedApproval(context, approval, request), options);
  }

  const account = await accountOfKey(context, caller);
  const first = await transactionOfKey(store, caller);
  const request = await asFirstRead(context, {
    first,
    read: (addressOf) => read(addressOf, account),
    isSame(each) {
      const sent = { ...requestOf(each), from: first!.address };
      return hashOf(sent, transferIntent(each).reference) === first!.requestHash && hasPayload(context, sent, first!);
    },
    conflict: () => idempotencyConflict({ transactionId: first!.id }),
  });
  return payments.withPayingKey(request, caller, pay);
}
