/** Lets whoever may read an approval request read its transactions. */
import type { Caller } from '../../base/caller.ts';
import { readsAllPayments, type TransactionAccess } from '../payments/access.ts';
import type { TransactionView } from '../payments/history-rows.ts';
import { findUser } from '../users/rows.ts';
import type { ApprovalContext } from './context.ts';
import { participantOf } from './request.ts';
import { findApproval, mayView } from './state.ts';

export type AccessByRequest = (caller: Caller, transaction: TransactionView) => Promise<TransactionAccess>;

/** @param hasUsers whether users enroll. An approver who has not enrolled then reads no request. */
export function accessByRequest(context: ApprovalContext, hasUsers: boolean): AccessByRequest {
  const { store, organization, accounts } = context;
  return async (caller, { approvalId, from, amount }) => {
    if (approvalId === undefined || !(await accounts.find(store, from))) return 'none';
    if (readsAllPayments(caller)) return 'full';
    if (hasUsers && (await findUser(store, organization, caller.identity))?.state !== 'active') return 'none';
    await context.policies?.confirmed.load();
    const approval = await findApproval(context, approvalId);
    if (!mayView(approval, participantOf(caller))) return 'none';
    // If recording was turned on while the request waited, its payment has terms that the request no longer shows.
    return approval.keepsTerms || amount === undefined ? 'full' : 'state';
  };
}
