/** Approves, rejects and withdraws transfers that wait for approval. See docs/adr/0045-token-rules-and-approvals.md. */
import type { ApprovalAction, Verdict } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Caller } from '../../base/caller.ts';
import { approvalClosed, notApprover, notRequester, ownRequest, RpcError } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import { auditedChange } from '../audit/audited-change.ts';
import { PAYEE_DOUBTS } from '../payees/address-doubts.ts';
import { acceptanceRules, reasonsOf, refuseUnaccepted, unaccepted } from '../payments/acceptance.ts';
import type { Sent } from '../payments/response.ts';
import type { Signable } from '../payments/transfer.ts';
import type { NeedsApproval } from '../policies/authorizer.ts';
import {
  type Approval,
  type CallApproval,
  type Requirement,
  type StoredRequest,
  type TransferApproval,
  withKnownTerms,
} from './approval.ts';
import type { ApprovalContext } from './context.ts';
import { recordRejection } from './objections.ts';
import { assertSamePayees } from './payee-review.ts';
import { nextStepOf } from './progress.ts';
import { approvalEntry, participantOf } from './request.ts';
import { doubtsOfRequest } from './request-doubts.ts';
import { requestedAccount, requestedIntent } from './requested.ts';
import { closeApproval, lockApproval, putVote, recordReview, reread, setRequirement } from './rows.ts';
import { type Current, countedVotes, findApproval, hasAnyRole, isFullyApproved, refreshed } from './state.ts';
import type { Responder } from './views.ts';

/**
 * Records the caller's approval, and signs with the caller's session once there are enough. If signing is refused, the
 * approval stays recorded, and repeating the call tries again.
 */
export async function approve<Kind extends TransferApproval | CallApproval, Request extends Signable, Response>(
  context: ApprovalContext,
  found: Current<Kind>,
  caller: Caller,
  wait: number,
  respond: Responder<Kind, Request, Response>,
): Promise<Response> {
  const options = { wait, stopWaiting: caller.stopWaiting };
  const { id } = found;
  const approval = await vote<Kind>(context, found, caller);
  if (approval.state !== 'pending' || !isFullyApproved(approval)) {
    return respond.stored(approval, options);
  }
  let rule: Requirement;
  try {
    const { transfer, sent } = await sign(context, approval, respond.requestOf(approval), caller);
    if (!('needsApproval' in sent)) return await respond.signed(transfer, sent, { ...options, approvalId: id });
    rule = sent.needsApproval;
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    const latest = await refreshed(context, approval);
    if (latest.state === 'pending') throw withNextStep(error, latest);
    // Another approver's request may have signed it meanwhile, and so have spent the funds or the limit.
    if (latest.state !== 'signed' || 'transaction' in error.data) throw error;
    return respond.stored(latest, options);
  }
  await auditedChange(context, (queries) => setRequirement(queries, id, rule));
  return respond.stored(await refreshed(context, approval), options);
}

/** A refusal's own advice is for the sender of a new transfer. */
function withNextStep(error: RpcError, approval: Current): RpcError {
  const { code, message, data, httpStatus } = error;
  if (httpStatus !== 403 && httpStatus !== 422) return error;
  const action = `Your approval is recorded. ${nextStepOf(approval, error)}`;
  return new RpcError(code, message, { ...data, action }, { httpStatus });
}

export async function vote<Kind extends Approval>(
  context: ApprovalContext,
  found: Current<Kind>,
  caller: Caller,
): Promise<Kind> {
  const { id, required } = found;
  const account = requestedAccount(context, found);
  const voter = participantOf(caller);
  await refuseIf(context, 'approve', found, caller, approverProblem(found, caller));
  context.assertUsable();
  const rules = await context.authorization.authenticate(caller, account, requestedIntent(context, found));
  // The run of a file has settled its doubts, and an approver who repeats the call only follows it.
  const isDeciding = found.state === 'pending' && !found.isPaying;
  if (isDeciding) await assertSamePayees(context, found, caller.reviewedVersion);
  const doubts = isDeciding ? unaccepted(await doubtsOfRequest(context, found), found.accepted) : [];
  refuseUnaccepted(doubts, caller.accept);
  const rechecks = await context.authorization.rechecksOf(caller);
  return auditedChange(context, async (queries, record) => {
    // A vote with a session that was just revoked would outlast the revocation.
    for (const recheck of rechecks) await recheck(queries);
    const locked = await lockApproval(queries, id);
    if (locked.state !== 'pending') return withKnownTerms<Kind>(found, locked);
    await setRequirement(queries, id, required);
    const accepted = reasonsOf(doubts);
    const all = new Set([
      ...found.accepted,
      ...accepted,
      ...locked.accepted.filter((reason) => !PAYEE_DOUBTS.includes(reason)),
    ]);
    if (isDeciding) await recordReview(queries, id, [...all], caller.reviewedVersion ?? found.policyVersion);
    const isNew = !countedVotes({ ...locked, required }).some((earlier) => isSameUser(earlier, voter));
    if (isNew) await putVote(queries, context.organization, id, voter);
    const verdict = verdictOf(context, 'allowed', [...rules, ...acceptanceRules(accepted)]);
    if (isNew || accepted.length > 0) await record(approvalEntry(context, 'approve', found, account, caller, verdict));
    return reread<Kind>(queries, found);
  });
}

/** The requester's policies and limits apply, and the approver's session signs. */
export function asRequester({ id, requester, accepted, reviewedVersion }: StoredRequest, approver: Caller): Caller {
  const { kind, scopes, expiresAt } = approver.identity;
  return {
    identity: { kind, scopes, expiresAt, ...requester },
    rules: [...approver.rules, `approval ${id}`],
    // Makes concurrent and repeated attempts one transaction. A client's key cannot contain a space.
    idempotencyKey: `approval ${id}`,
    accept: accepted,
    reviewedVersion,
    stopWaiting: approver.stopWaiting,
    approver,
  };
}

function sign<Request extends Signable>(
  context: ApprovalContext,
  approval: StoredRequest,
  request: Request,
  approver: Caller,
): Promise<{ transfer: Request; sent: Sent | NeedsApproval }> {
  const { id } = approval;
  const approvers = countedVotes(approval);
  const caller = asRequester(approval, approver);
  return context.payments.withPayingKey(request, caller, async (transfer) => ({
    transfer,
    sent: await context.payments.send(transfer, caller, { id, approvers }),
  }));
}

/** Rejects or withdraws a pending request. Repeating the call changes nothing. */
export async function close(
  context: ApprovalContext,
  action: 'reject' | 'withdraw',
  id: string,
  caller: Caller,
  { isAdministrator, reason }: { isAdministrator: boolean; reason: string | undefined },
): Promise<Current<Approval>> {
  const found = await findApproval(context, id);
  const account = requestedAccount(context, found);
  const isRequester = isSameUser(found.requester, caller.identity);
  const withdrawProblem = isRequester ? undefined : notRequester();
  const rejectProblem = isAdministrator ? undefined : approverProblem(found, caller);
  await refuseIf(context, action, found, caller, action === 'withdraw' ? withdrawProblem : rejectProblem);
  const state = action === 'withdraw' ? 'withdrawn' : 'rejected';
  const closed = await auditedChange(context, async (queries, record) => {
    const locked = await lockApproval(queries, id);
    if (locked.state === state) return locked;
    if (locked.state !== 'pending') throw approvalClosed(id, locked.state);
    await setRequirement(queries, id, found.required);
    await closeApproval(queries, id, state, caller.identity, reason);
    if (state === 'rejected') await recordRejection(queries, locked);
    await record(
      approvalEntry(context, action, found, account, caller, verdictOf(context, 'allowed', caller.rules), reason),
    );
    return reread(queries, locked);
  });
  return { ...closed, approverRoles: found.approverRoles };
}

function approverProblem(approval: Current, caller: Caller): RpcError | undefined {
  const { state, requester, approverRoles } = approval;
  if (isSameUser(requester, caller.identity)) return ownRequest();
  // Repeating an approval must return its payment, also after a policy change.
  if (state === 'signed' && countedVotes(approval).some((vote) => isSameUser(vote, caller.identity))) return undefined;
  return hasAnyRole(participantOf(caller), approverRoles) ? undefined : notApprover(approverRoles);
}

async function refuseIf(
  context: ApprovalContext,
  action: ApprovalAction,
  approval: Approval,
  caller: Caller,
  problem: RpcError | undefined,
): Promise<void> {
  if (problem === undefined) return;
  const verdict = verdictOf(context, 'refused', [...caller.rules, problem.data.reason]);
  const account = requestedAccount(context, approval);
  await context.refusals.write(approvalEntry(context, action, approval, account, caller, verdict));
  throw problem;
}

function verdictOf({ policies }: ApprovalContext, result: Verdict['result'], rules: readonly string[]): Verdict {
  return { policyVersion: policies?.engine.snapshot()?.hash, result, rules: [...rules] };
}
