/** The checks of a transfer that read approval requests under the account's lock. */

import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import { approvalClosed, referenceConflict, requesterDisabled } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import { inLineage } from '../accounts/lineages.ts';
import type { LockedAccount } from '../nonces/locked.ts';
import { hasReference } from '../payments/history-sources.ts';
import { matchingTerms, refusePaidReference } from '../payments/references.ts';
import type { NeedsApproval } from '../policies/authorizer.ts';
import type { Approval, TransferApproval } from './approval.ts';
import { pendingRows } from './file-rows.ts';
import { approvalById, IS_PENDING, lockApproval } from './rows.ts';
import { countedVotes } from './state.ts';

/** @throws RpcError if another payment or pending approval request of the account has the transfer's reference */
export async function checkReference(locked: LockedAccount, intent: TransactionIntent, nonce?: number): Promise<void> {
  const { reference, approval } = intent;
  if (reference === undefined) return;
  await refuseReferenceOfFile(locked, intent, reference);
  if (locked.newReferences.has(reference)) return;
  await refusePaidReference(locked, intent, reference, nonce);
  const [row] = await locked.queries.query<{ id: string }>(
    `SELECT id FROM approval_requests a
     WHERE ${hasReference('$2')} AND ${inLineage('a.address', '$1')} AND id IS DISTINCT FROM $3::uuid AND ${IS_PENDING} LIMIT 1`,
    [locked.address, reference, approval?.id ?? null],
    'approvals-reference',
  );
  if (row === undefined) return;
  // Only a transfer's request has a reference.
  const holder = (await approvalById(locked.queries, row.id)) as TransferApproval;
  throw referenceConflict({ approvalId: row.id }, matchingTerms(intent, { ...holder, amount: String(holder.amount) }));
}

async function refuseReferenceOfFile(
  locked: LockedAccount,
  intent: TransactionIntent,
  reference: string,
): Promise<void> {
  const { queries, address, newReferences } = locked;
  const rows = newReferences.has(reference)
    ? locked.once('pending rows', () => pendingRows(queries, address, [...newReferences]))
    : pendingRows(queries, address, [reference]);
  const row = (await rows).get(reference);
  if (row === undefined || row.approvalId === intent.approval?.id) return;
  throw referenceConflict(
    { approvalId: row.approvalId },
    matchingTerms(intent, { ...row, token: row.token ?? undefined }),
  );
}

/**
 * Locks the approval request that is being signed, and returns its requirement if a vote no longer counts.
 * @throws RpcError if the request is closed, or its requester is disabled
 */
export async function lostApproval(
  account: LockedAccount,
  { id, approvers }: NonNullable<TransactionIntent['approval']>,
): Promise<NeedsApproval | undefined> {
  const locked = await account.once(id, () => lockApproval(account.queries, id));
  return lostVote(locked, approvers) ? { needsApproval: { ...locked.required, expiresAfterMinutes: 0 } } : undefined;
}

/** @throws RpcError if the request is closed, or its requester is disabled */
export function lostVote(request: Approval, approvers: readonly AuditActor[]): boolean {
  if (request.state !== 'pending') throw approvalClosed(request.id, request.state);
  if (!request.requesterEnabled) throw requesterDisabled();
  const counted = countedVotes(request);
  return !approvers.every((one) => counted.some((other) => isSameUser(one, other)));
}
