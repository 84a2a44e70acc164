/** Explains what a pending request waits for. Nothing is stored, because limits, funds and freezes change at any time. */

import type { FileOutcome } from '@quorum-operator/common/contracts/payment-file.ts';
import { z } from 'zod';
import { databaseError, type RpcError, requesterDisabled } from '../../base/errors.ts';
import { unlockedAccount } from '../nonces/locked.ts';
import { forFile } from '../payments/file.ts';
import { checkReference } from './admission.ts';
import type { AnyApproval, Approval, CallApproval, FileApproval, StoredRequest, TransferApproval } from './approval.ts';
import type { ApprovalContext } from './context.ts';
import { checkFunds } from './file-funds.ts';
import { requestedAccount, requestedCall, requestedTransfer } from './requested.ts';
import { type Current, countedVotes, isFullyApproved, unsignedGroups } from './state.ts';

export const progressSchema = z.strictObject({
  blocked: z
    .strictObject({
      reason: z.string(),
      message: z.string(),
      policy: z.string().optional(),
      rule: z.string().optional(),
    })
    .optional()
    .meta({
      description:
        'The error that signing a pending request would get now. A list checks funds only for requests that have all their approvals.',
    }),
  nextStep: z.string().optional().meta({
    description: 'What must happen for a pending request to be signed, or for the rest of a file to be paid.',
  }),
});
type Progress = z.output<typeof progressSchema>;

/** Returns the error that signing would get now, as far as no node is needed to find it. */
export async function knownObstacleOf(
  context: ApprovalContext,
  approval: Current<AnyApproval>,
): Promise<RpcError | undefined> {
  if (!isWaiting(approval)) return undefined;
  if (!approval.requesterEnabled) return requesterDisabled();
  return approval.refusal ?? errorOf(() => context.freezes.check(requestedAccount(context, approval)));
}

/** Returns the error that signing would get now, if the request had its approvals. */
export async function obstacleOf(context: ApprovalContext, approval: Current<Approval>): Promise<RpcError | undefined> {
  const known = await knownObstacleOf(context, approval);
  if (known !== undefined || !isWaiting(approval) || approval.kind === 'erased') return known;
  return errorOf(() =>
    approval.kind === 'file' ? checkFileFunds(context, approval) : simulateSigning(context, approval),
  );
}

const isWaiting = ({ state, isPaying }: StoredRequest): boolean => state === 'pending' && !isPaying;

async function errorOf(check: () => Promise<unknown>): Promise<RpcError | undefined> {
  try {
    await check();
    return undefined;
  } catch (error) {
    return databaseError(error);
  }
}

async function simulateSigning(context: ApprovalContext, approval: TransferApproval | CallApproval): Promise<void> {
  const { chain, policies } = context;
  const transfer = approval.kind === 'call' ? requestedCall(context, approval) : requestedTransfer(context, approval);
  // A read must not wait for a block.
  const account = await context.payments.payingKey(transfer, AbortSignal.abort());
  const priced = await context.payments.simulate({ ...transfer, account });
  const intent = { ...priced, approval: { id: approval.id, approvers: countedVotes(approval) } };
  const unlocked = unlockedAccount(context, account);
  await checkReference(unlocked, intent);
  if (!intent.cost) return;
  await unlocked.funds.check(chain, { native: intent.cost });
  await policies?.choose(unlocked, { identity: approval.requester }, account, intent);
}

/** The rows are simulated only when the file is paid, because that can take seconds. */
async function checkFileFunds(context: ApprovalContext, approval: FileApproval): Promise<void> {
  const [shortage] = await checkFunds(context, await unsignedGroups(context, approval));
  if (shortage !== undefined) throw shortage;
}

export function progressOf(approval: AnyApproval, obstacle: RpcError | undefined): Progress {
  if (approval.state !== 'pending') return {};
  const nextStep = nextStepOf(approval, obstacle);
  if (obstacle === undefined) return { nextStep };
  const { reason, policy, rule } = obstacle.data as { reason: string; policy?: string; rule?: string };
  return {
    blocked: { reason, message: approval.kind === 'file' ? forFile(obstacle.message) : obstacle.message, policy, rule },
    nextStep,
  };
}

export function nextStepOf(approval: StoredRequest, obstacle: RpcError | undefined): string {
  const { required, expiresAt } = approval;
  if (obstacle?.data.reason === 'requester_disabled') return obstacle.data.action;
  if (obstacle?.data.reason === 'reference_conflict') return 'Check the other payment, and reject this request.';
  const missing = required.count - countedVotes(approval).length;
  const role = `with the role ${required.roles.join(' or ')}`;
  const approve = isFullyApproved(approval)
    ? `To sign the request, a user ${role} must approve it again before ${expiresAt}.`
    : `${missing} more ${missing === 1 ? 'user' : 'users'} ${role} must approve the request before ${expiresAt}.`;
  return obstacle === undefined ? approve : `${remedyOf(obstacle)} ${approve}`;
}

/**
 * Says how a file continues.
 * @param approve the result of `nextStepOf` for a pending request
 */
export function fileNextStep(
  approval: StoredRequest,
  progress: FileOutcome['progress'] | undefined,
  approve: string | undefined,
): string | undefined {
  const { state, runProblem } = approval;
  if (progress === 'paid') return undefined;
  if (progress === 'paying') return 'The gateway is paying the file. Nobody needs to stay connected.';
  if (state === 'pending' && (progress ?? runProblem) === undefined) return approve;
  if (state === 'pending')
    return `Paying has stopped${runProblem ? `: ${runProblem}` : ''}. ${approve} No row is paid twice.`;
  return (
    progress &&
    'This request signs no more rows. To pay any that are still due, send the same file again. Paid rows are skipped.'
  );
}

/** Replaces the advice to change the transfer, because a request cannot be edited. */
function remedyOf({ data: { reason, rule, policy, action } }: RpcError): string {
  if (reason === 'insufficient_funds') return 'Fund the account.';
  if (reason === 'would_revert') return "Ask the contract's owner why the contract refuses it.";
  if (reason !== 'policy_refused' || policy === undefined) return action;
  const change = `an administrator of this signer to change policy ${policy}.`;
  if (rule === 'hours') return `Wait for the policy's hours, or ask ${change}`;
  return String(rule).endsWith('Day') ? `Wait until the next day, or ask ${change}` : `Ask ${change}`;
}
