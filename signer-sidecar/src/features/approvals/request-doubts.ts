/** The doubts of a pending request, as its approvers see them. Evidence can appear while the request waits. */
import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import { throwDatabaseError } from '../../base/errors.ts';
import { withTextDoubts } from '../payments/file-warnings.ts';
import type { Approval, CallApproval, TransferApproval } from './approval.ts';
import type { ApprovalContext } from './context.ts';
import { withRows } from './file-rows.ts';
import { requestedCall, requestedTransfer } from './requested.ts';
import { storedWarnings } from './warning-rows.ts';

/** Leaves out the stored doubt `repeated_request`, which the requester has always accepted. */
export async function doubtsOfRequest(context: ApprovalContext, approval: Approval): Promise<Doubt[]> {
  if (approval.state !== 'pending' || approval.kind === 'erased') return [];
  const { store, payments } = context;
  if (approval.kind !== 'file') return payments.doubtsOf([signableOf(context, approval)]);
  const warnings = await storedWarnings(store, approval.id).catch(throwDatabaseError);
  return withRows(store, approval.id, requestedTransfer(context, approval), async (rows) => {
    const unsigned = rows.filter(({ signed }) => !signed);
    return withTextDoubts(context, { rows, warnings }, unsigned, await payments.doubtsOf(unsigned));
  });
}

const signableOf = (context: ApprovalContext, approval: TransferApproval | CallApproval) =>
  approval.kind === 'call' ? requestedCall(context, approval) : requestedTransfer(context, approval);
