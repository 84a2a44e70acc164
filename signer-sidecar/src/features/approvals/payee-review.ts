/** Compares the payees of a pending request with those that its requester or an approver saw. */
import { reviewOutdated, throwDatabaseError } from '../../base/errors.ts';
import { PAYEE_DOUBTS } from '../payees/address-doubts.ts';
import { currentVersion, loadHistory } from '../payees/past.ts';
import { changeSince } from '../payees/reviews.ts';
import { addressesIn } from '../payments/transfer.ts';
import type { AnyApproval } from './approval.ts';
import type { ApprovalContext } from './context.ts';
import { unsignedRecipients } from './file-rows.ts';
import { requestedIntent } from './requested.ts';

async function payeeChange(
  context: ApprovalContext,
  approval: AnyApproval,
  version: string | undefined,
): Promise<string | undefined> {
  if (version === undefined || version === currentVersion(context)) return undefined;
  await loadHistory(context, [version]).catch(throwDatabaseError);
  const rows =
    approval.kind === 'file'
      ? await unsignedRecipients(context.store, approval.id).catch(throwDatabaseError)
      : undefined;
  return changeSince(
    context,
    version,
    () => rows?.map(({ recipient }) => recipient) ?? addressesIn(requestedIntent(context, approval)),
  );
}

/** @throws RpcError review_outdated */
export async function assertSamePayees(...review: Parameters<typeof payeeChange>): Promise<void> {
  const change = await payeeChange(...review);
  if (change !== undefined) throw reviewOutdated(change);
}

/** A reason is accepted for all rows of a file, so its acceptance must not cover a payee that changes afterwards. */
export async function stillAccepted(context: ApprovalContext, approval: AnyApproval): Promise<AnyApproval['accepted']> {
  const { accepted, reviewedVersion } = approval;
  const others = accepted.filter((reason) => !PAYEE_DOUBTS.includes(reason));
  return others.length < accepted.length && (await payeeChange(context, approval, reviewedVersion)) ? others : accepted;
}
