/**
 * Transfers of tokens or the native coin. Funds are checked under the account's lock before signing, so that concurrent
 * transfers cannot overdraw it.
 */

import type { Caller } from '../../base/caller.ts';
import { invalidRequest } from '../../base/errors.ts';
import { type ApprovalResponse, paymentResponder } from '../approvals/views.ts';
import { type DryRun, dryRun } from './dry-run.ts';
import { type TransferBody, type TransferContext, transferOf } from './request.ts';
import { submit, withChoices } from './submit.ts';

/** @throws RpcError with nothing signed, or `reverted` or `not_moved` for a mined transaction that moved nothing */
export async function transfer(
  context: TransferContext,
  body: TransferBody,
  originalCaller: Caller,
): Promise<ApprovalResponse | DryRun> {
  const caller = withChoices(withPassword(originalCaller, body.password), body);
  if (body.dryRun) return dryRun(context, body, caller);
  return submit(context, caller, {
    read: (addressOf, repeating) => transferOf(context, body, addressOf, repeating),
    respond: paymentResponder(context),
    wait: body.wait,
  });
}

function withPassword(caller: Caller, password: string | undefined): Caller {
  if (password === undefined) return caller;
  if (caller.access !== undefined) throw invalidRequest('send the password in the body or a header, not both');
  return { ...caller, access: { kind: 'password', password } };
}
