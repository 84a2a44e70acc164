import { z } from 'zod';
import { approvalClosed, type RpcError } from '../../base/errors.ts';
import { paymentFields } from '../payments/payment-fields.ts';
import { reviewFields, withReview } from '../payments/readable.ts';
import {
  awaitTransfer,
  type ResponseOptions,
  type TransferResponse,
  transferFields,
  transferResponse,
} from '../payments/response.ts';
import type { SignerContext } from '../sending/context.ts';
import { obstacleOf, progressOf, progressSchema } from './progress.ts';
import { APPROVAL_STATES, type Approval } from './rows.ts';
import {
  type CurrentApproval,
  countedVotes,
  isFullyApproved,
  requestedTransfer,
  underCurrentPolicies,
} from './state.ts';

export const userSchema = z.strictObject({ issuer: z.string(), subject: z.string() }).meta({ id: 'Actor' });

export const approvalSchema = z
  .strictObject({
    id: z.uuid(),
    state: z.enum(APPROVAL_STATES),
    account: z.string(),
    token: z.string(),
    recipient: z.string(),
    amount: z.string().meta({ description: 'Amount in base units, as a decimal string.' }),
    reference: z.string().optional(),
    private: z.boolean(),
    ...paymentFields,
    user: userSchema,
    requestedAt: z.iso.datetime(),
    expiresAt: z.iso.datetime(),
    policy: z.string(),
    required: z.strictObject({ count: z.int(), roles: z.array(z.string()) }),
    approvers: z
      .array(z.strictObject({ ...userSchema.shape, at: z.iso.datetime() }))
      .meta({ description: 'The approvals that count, or that counted when the request was signed or closed.' }),
    transactionId: z.uuid().optional().meta({ description: 'Set for a signed request.' }),
    closedBy: userSchema.optional(),
    reason: z.string().optional().meta({ description: 'Why the request was rejected or withdrawn.' }),
    ...progressSchema.shape,
    ...reviewFields,
  })
  .meta({ id: 'Approval' });
type ApprovalView = z.output<typeof approvalSchema>;

export const awaitingApproval = z
  .strictObject({
    ...transferResponse.pick({ id: true, account: true, receiver: true, token: true, amount: true, reference: true })
      .shape,
    ...paymentFields,
    state: z.literal('awaiting_approval'),
    approval: approvalSchema,
    ...reviewFields,
  })
  .meta({ id: 'AwaitingApproval' });

export type ApprovalResponse = TransferResponse | z.output<typeof awaitingApproval>;

export async function approvalView(context: SignerContext, approval: CurrentApproval): Promise<ApprovalView> {
  return withReview(context, viewOf(approval, await obstacleOf(context, approval, true)), approval.unit);
}

/** Simulates only the requests that have all their approvals, and none after a node has failed, so that a list stays fast. */
export async function approvalViews(
  context: SignerContext,
  approvals: readonly CurrentApproval[],
): Promise<ApprovalView[]> {
  const views: ApprovalView[] = [];
  let hasNode = true;
  for (const approval of approvals) {
    const obstacle = await obstacleOf(context, approval, hasNode && isFullyApproved(approval));
    if (obstacle !== undefined && obstacle.httpStatus >= 500) hasNode = false;
    views.push(viewOf(approval, obstacle));
  }
  return Promise.all(views.map((view, at) => withReview(context, view, approvals[at]!.unit)));
}

function viewOf(approval: CurrentApproval, obstacle: RpcError | undefined): ApprovalView {
  const { id, state, address, token, recipient, amount, reference, privacy, requester, required } = approval;
  return {
    id,
    state,
    account: address,
    token,
    recipient,
    amount: amount.toString(),
    reference,
    private: privacy !== undefined,
    ...privacy,
    operation: approval.operation,
    user: { issuer: requester.issuer, subject: requester.subject },
    requestedAt: approval.requestedAt,
    expiresAt: approval.expiresAt,
    policy: required.policy,
    required: { count: required.count, roles: [...required.roles] },
    approvers: countedVotes(approval).map(({ issuer, subject, at }) => ({ issuer, subject, at })),
    transactionId: approval.transaction?.id,
    closedBy: approval.closedBy,
    reason: approval.reason,
    ...progressOf(approval, obstacle),
  };
}

/** @throws RpcError if the request can no longer be signed, or its transaction moved nothing */
export async function approvalResponse(
  context: SignerContext,
  approval: Approval,
  options: ResponseOptions,
): Promise<ApprovalResponse> {
  const { id, state, transaction } = approval;
  const transfer = requestedTransfer(context, approval);
  if (transaction !== undefined) return awaitTransfer(context, transfer, transaction, { ...options, approvalId: id });
  if (state !== 'pending') throw approvalClosed(id, state);
  return {
    id,
    state: 'awaiting_approval',
    ...transferFields(transfer),
    approval: await approvalView(context, await underCurrentPolicies(context, approval)),
  };
}
