/** Applies the current policies to stored approval requests: what each needs, and who may see and decide it. */
import { noSuchApproval, type RpcError, throwDatabaseError } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import { asTransfer, policyGroups } from '../payments/file.ts';
import { candidateKeys } from '../payments/paying-key.ts';
import { type Transfer, transferIntent } from '../payments/transfer.ts';
import { allowsKindOfRequest, policiesOf } from '../policies/check.ts';
import { DaySpending } from '../policies/spending.ts';
import { approvalTerms } from '../policies/token-rules.ts';
import type { ApprovalContext } from './context.ts';
import { withRows } from './file-rows.ts';
import { currentRequirement, fileRequirement } from './requirement.ts';
import {
  type Approval,
  type ApprovalPage,
  approvalById,
  listApprovals,
  type Participant,
  type Requirement,
} from './rows.ts';

const SCAN_ROWS = 200;

export interface CurrentApproval extends Approval {
  /** The roles that may see and decide the request now. A closed request's `required` is what it needed at the time. */
  readonly approverRoles: readonly string[];
  /** Set if the policies or their limits would refuse to sign a pending request. */
  readonly refusal?: RpcError | undefined;
}

export function hasAnyRole(user: Pick<Participant, 'roles'>, roles: readonly string[]): boolean {
  return user.roles.some((role) => roles.includes(role));
}

/** Leaves out revoked votes, and those of roles that no longer may approve. */
export function countedVotes({ state, votes, required }: Approval): Approval['votes'] {
  return votes.filter((vote) => vote.valid && (state === 'signed' || hasAnyRole(vote, required.roles)));
}

export const isFullyApproved = (approval: Approval): boolean =>
  countedVotes(approval).length >= approval.required.count;

/** Whether a pending request lacks an approval that the user can give, or has stopped and needs one again. */
export function waitsFor(approval: CurrentApproval, user: Participant): boolean {
  if (isSameUser(approval.requester, user) || !hasAnyRole(user, approval.required.roles) || approval.isPaying)
    return false;
  return isFullyApproved(approval) || !countedVotes(approval).some((vote) => isSameUser(vote, user));
}

export function mayView(approval: CurrentApproval, viewer: Participant): boolean {
  const isInvolved = [approval.requester, ...countedVotes(approval)].some((user) => isSameUser(user, viewer));
  return isInvolved || hasAnyRole(viewer, approval.approverRoles);
}

/**
 * Returns the transfer that an approval request asks for, in any state of the request.
 * @throws RpcError if the request belongs to another signer that shares the database
 */
export function requestedTransfer(context: ApprovalContext, approval: Approval): Transfer {
  const stored = context.accounts.known().find(({ address }) => address === approval.address);
  if (stored === undefined) throw noSuchApproval();
  const { operation, token, recipient, amount, reference, sendReference, privacy, call } = approval;
  // A pending request passes to the successor of a retired key.
  const keys =
    approval.state === 'pending' ? candidateKeys(context, { account: stored, operation, recipient, call }) : [stored];
  const account = keys.includes(stored) ? stored : keys[0]!;
  return { account, operation, token, recipient, amount, reference, sendReference, privacy, call };
}

/** @throws RpcError not_found */
export async function findApproval(context: ApprovalContext, id: string): Promise<CurrentApproval> {
  const approval = await approvalById(context.store, id).catch(throwDatabaseError);
  if (approval === undefined || !(await context.accounts.find(context.store, approval.address))) throw noSuchApproval();
  // For the audit entry of a decision.
  await context.units.read(approval.token);
  return underCurrentPolicies(context, approval);
}

/** Returns a page of the requests that the viewer may see, newest first. */
export async function visibleApprovals(context: ApprovalContext, page: ApprovalPage): Promise<CurrentApproval[]> {
  const { viewer, limit } = page;
  // The database can select by the stored roles only, which misses the requests that a policy change gave to the viewer.
  const scan = { ...page, limit: SCAN_ROWS, viewer: viewer && !isApprover(context, viewer) ? viewer : undefined };
  const totals = new Map<string, DaySpending>();
  const visible: CurrentApproval[] = [];
  for (;;) {
    const rows = await listApprovals(context.store, scan);
    await Promise.all(rows.filter(({ state }) => state === 'pending').map(({ token }) => context.units.read(token)));
    for (const row of rows) {
      const approval = await underCurrentPolicies(context, row, totals);
      if (viewer === undefined || mayView(approval, viewer)) visible.push(approval);
      if (visible.length === limit) return visible;
    }
    if (rows.length < SCAN_ROWS) return visible;
    scan.before = rows.at(-1)!.id;
  }
}

function isApprover({ policies }: ApprovalContext, user: Participant): boolean {
  return (policies?.engine.snapshot()?.policies ?? []).some(({ tokens, valueApproval, callApproval }) => {
    const ofTokens = [...(tokens?.values() ?? [])].flatMap(({ approval, mint }) => [approval, mint?.approval]);
    return [valueApproval, callApproval, ...ofTokens].some((approval) => hasAnyRole(user, approval?.roles ?? []));
  });
}

/** @param totals daily totals by account, so that a list reads each total once */
export async function underCurrentPolicies(
  context: ApprovalContext,
  approval: Approval,
  totals: Map<string, DaySpending> = new Map(),
): Promise<CurrentApproval> {
  const { requester, votes } = approval;
  const transfer = requestedTransfer(context, approval);
  const declared = declaredRequirement(context, approval, transfer);
  if (approval.state !== 'pending') return { ...approval, approverRoles: declared.roles };
  // Rows that are signed meanwhile would count twice against the limits. Signing checks the policies for each row.
  if (approval.isPaying) return { ...approval, approverRoles: declared.roles };
  const { account } = transfer;
  const spending = totals.get(account.address) ?? new DaySpending(context.store, account.address);
  totals.set(account.address, spending);
  const approvers = votes.filter(({ valid }) => valid);
  const intentOf = (part: Transfer): TransactionIntent => ({
    ...transferIntent(part),
    unit: context.units.known(part.token),
  });
  const waiting = { requester, account, required: declared, approvers };
  const engine = context.policies?.engine;
  const { required, blocked } = await (approval.file
    ? fileRequirement(engine, spending, waiting, (await unsignedGroups(context, approval, transfer)).map(intentOf))
    : currentRequirement(engine, spending, { ...waiting, intent: intentOf(transfer) })
  ).catch(throwDatabaseError);
  return { ...approval, required, approverRoles: required.roles, refusal: blocked };
}

/** Returns what a file's request has yet to pay, as one transfer per group of rows. */
export function unsignedGroups(
  context: ApprovalContext,
  { id, file }: Approval,
  transfer: Transfer,
): Promise<Transfer[]> {
  return withRows(context.store, id, transfer, (rows) => {
    const unsigned = rows.filter(({ signed }) => !signed);
    return policyGroups(context, unsigned).map((group) => asTransfer(group, file!.totals));
  });
}

/**
 * Returns the current approval rule of the request's policy, or else of another policy of the requester, or else the
 * stored rule. It applies while no policy asks for approvals, for example outside the policy's hours.
 */
function declaredRequirement(
  { policies }: ApprovalContext,
  { requester, required }: Approval,
  transfer: Transfer,
): Requirement {
  const snapshot = policies?.engine.snapshot();
  if (snapshot === undefined) return required;
  const intent = transferIntent(transfer);
  const named = snapshot.policies.filter(({ name }) => name === required.policy);
  // The approvers of other contracts must not inherit a call.
  const others = policiesOf(snapshot, { identity: requester }, transfer.account).filter(
    (policy) => policy.callApproval === undefined || allowsKindOfRequest(policy, intent),
  );
  for (const policy of [...named, ...others]) {
    const { approval, amount, maxPerTransaction = amount } = approvalTerms(policy, intent);
    // The approvers of a lower tier must not inherit a larger payment.
    if (approval === undefined || (!named.includes(policy) && amount > maxPerTransaction)) continue;
    return { policy: policy.name, count: approval.count, roles: approval.roles };
  }
  return required;
}
