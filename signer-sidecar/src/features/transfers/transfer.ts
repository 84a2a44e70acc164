/**
 * Transfers of tokens or the native coin. Funds are checked under the account's lock before signing, so that concurrent
 * transfers cannot overdraw it.
 */

import type { Caller } from '../../base/caller.ts';
import { invalidRequest, throwDatabaseError } from '../../base/errors.ts';
import { requestApproval, sameTransfer } from '../approvals/request.ts';
import { approvalOfKey } from '../approvals/rows.ts';
import { type ApprovalResponse, approvalResponse } from '../approvals/views.ts';
import { repeatedReceiver } from '../payees/repeated-request.ts';
import { type Transfer, transferIntent } from '../payments/transfer.ts';
import { typingWarnings } from '../payments/warnings.ts';
import { accountOfKey, mayRepeat } from '../transactions/idempotency.ts';
import { type DryRun, dryRun } from './dry-run.ts';
import { type TransferBody, type TransferContext, transferOf } from './request.ts';

/** @throws RpcError with nothing signed, or `reverted` or `not_moved` for a mined transaction that moved nothing */
export async function transfer(
  context: TransferContext,
  body: TransferBody,
  originalCaller: Caller,
): Promise<ApprovalResponse | DryRun> {
  const caller = withPassword(originalCaller, body.password);
  if (body.dryRun) return dryRun(context, body, caller);
  const { identity, idempotencyKey, stopWaiting } = caller;
  const options = { wait: body.wait, stopWaiting };
  const isKeyUsed = await mayRepeat(context.store, caller);
  // A repeated request must find its approval request, even if the policies no longer require one.
  const earlier = isKeyUsed
    ? await approvalOfKey(context.store, identity, idempotencyKey!).catch(throwDatabaseError)
    : undefined;
  const repeating = earlier && (await context.accounts.find(context.store, earlier.address));
  const earlierTransfer = earlier?.kind === 'transfer' ? earlier : undefined;
  const receiver = isKeyUsed
    ? await repeatedReceiver(context, body.receiver, caller, earlierTransfer).catch(throwDatabaseError)
    : body.receiver;
  const requested = await transferOf(
    context,
    { ...body, receiver },
    repeating ?? (await accountOfKey(context, caller)),
  );
  if (earlier !== undefined) {
    await context.authorization.authenticate(caller, requested.account, transferIntent(requested));
    return approvalResponse(context, sameTransfer(context, earlier, requested), options);
  }
  const pay = async (paying: Transfer): Promise<ApprovalResponse> => {
    const sent = await context.payments.send(paying, caller);
    if (!('needsApproval' in sent)) return context.payments.awaitTransfer(paying, sent, options);
    return approvalResponse(
      context,
      await requestApproval(context, paying, caller, sent.needsApproval, typingWarnings(body)),
      options,
    );
  };
  return context.payments.withPayingKey(requested, caller, pay, !isKeyUsed);
}

function withPassword(caller: Caller, password: string | undefined): Caller {
  if (password === undefined) return caller;
  if (caller.access !== undefined) throw invalidRequest('send the password in the body or a header, not both');
  return { ...caller, access: { kind: 'password', password } };
}
