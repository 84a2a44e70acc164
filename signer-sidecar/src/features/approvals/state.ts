/** Applies the current policies to stored approval requests: what each needs, and who may see and decide it. */
import { noSuchApproval, type RpcError, throwDatabaseError } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import { currentVersion } from '../payees/past.ts';
import { asTransfer, policyGroups } from '../payments/file.ts';
import { type Transfer, transferIntent } from '../payments/transfer.ts';
import { allowsKindOfRequest, policiesOf } from '../policies/check.ts';
import { DaySpending } from '../policies/spending.ts';
import { approvalTerms } from '../policies/token-rules.ts';
import {
  type AnyApproval,
  type Approval,
  type FileApproval,
  type ListedApproval,
  type Participant,
  type Requirement,
  type StoredRequest,
  tokenOf,
} from './approval.ts';
import type { ApprovalContext } from './context.ts';
import { decidedClasses } from './decided-classes.ts';
import { withRows } from './file-rows.ts';
import { type ApprovalPage, listApprovals, readClasses } from './list-rows.ts';
import { stillAccepted } from './payee-review.ts';
import { requestedAccount, requestedIntent, requestedTransfer } from './requested.ts';
import { currentRequirement, fileRequirement } from './requirement.ts';
import { approvalById, reread } from './rows.ts';

const SCAN_ROWS = 200;

/** A request under the current policies. */
export type Current<Kind = StoredRequest> = Kind & {
  /** The roles that may see and decide the request now. A closed request's `required` is what it needed at the time. */
  readonly approverRoles: readonly string[];
  /** Set if the policies or their limits would refuse to sign a pending request. */
  readonly refusal?: RpcError | undefined;
  /** The version that was in force when a pending request was read. */
  readonly policyVersion?: string | undefined;
};

export function hasAnyRole(user: Pick<Participant, 'roles'>, roles: readonly string[]): boolean {
  return user.roles.some((role) => roles.includes(role));
}

/** Leaves out revoked votes, and those of roles that no longer may approve. */
export function countedVotes({ state, votes, required }: StoredRequest): StoredRequest['votes'] {
  return votes.filter((vote) => vote.valid && (state === 'signed' || hasAnyRole(vote, required.roles)));
}

export const isFullyApproved = (approval: StoredRequest): boolean =>
  countedVotes(approval).length >= approval.required.count;

/** Whether a pending request lacks an approval that the user can give, or has stopped and needs one again. */
export function waitsFor(approval: Current, user: Participant): boolean {
  if (isSameUser(approval.requester, user) || !hasAnyRole(user, approval.required.roles) || approval.isPaying)
    return false;
  return isFullyApproved(approval) || !countedVotes(approval).some((vote) => isSameUser(vote, user));
}

export function mayView(approval: Current, viewer: Participant): boolean {
  const isInvolved = [approval.requester, ...countedVotes(approval)].some((user) => isSameUser(user, viewer));
  return isInvolved || hasAnyRole(viewer, approval.approverRoles);
}

/** @throws RpcError not_found */
export async function findApproval(context: ApprovalContext, id: string): Promise<Current<Approval>> {
  const approval = await approvalById(context.store, id).catch(throwDatabaseError);
  if (approval === undefined || !(await context.accounts.find(context.store, approval.address))) throw noSuchApproval();
  // For the audit entry of a decision.
  await context.units.read(tokenOf(approval));
  return underCurrentPolicies(context, approval);
}

/** Reads a request again, under the current policies. */
export async function refreshed<Kind extends Approval>(
  context: ApprovalContext,
  approval: Kind,
): Promise<Current<Kind>> {
  return underCurrentPolicies(context, await reread(context.store, approval).catch(throwDatabaseError));
}

/** Returns a page of the requests that the viewer may see, newest first. */
export async function visibleApprovals(
  context: ApprovalContext,
  page: ApprovalPage,
): Promise<Current<ListedApproval>[]> {
  const { viewer, limit } = page;
  const policies = context.policies?.engine.snapshot()?.policies ?? [];
  const classes = viewer?.roles.length ? await readClasses(context.store) : [];
  const decided = decidedClasses(classes, policies, viewer?.roles ?? []);
  const scan = { ...page, limit: Math.min(limit, SCAN_ROWS) };
  const totals = new Map<string, DaySpending>();
  const visible: Current<ListedApproval>[] = [];
  for (;;) {
    const rows = await listApprovals(context.store, scan, decided);
    await Promise.all(rows.filter(({ state }) => state === 'pending').map((row) => context.units.read(tokenOf(row))));
    for (const row of rows) {
      const approval = await underCurrentPolicies(context, row, totals);
      if (viewer === undefined || mayView(approval, viewer)) visible.push(approval);
      if (visible.length === limit) return visible;
    }
    if (rows.length < scan.limit) return visible;
    scan.before = rows.at(-1)!.id;
    scan.limit = Math.min(2 * scan.limit, SCAN_ROWS);
  }
}

/** @param totals daily totals by account, so that a list reads each total once */
export async function underCurrentPolicies<Kind extends AnyApproval>(
  context: ApprovalContext,
  approval: Kind,
  totals: Map<string, DaySpending> = new Map(),
): Promise<Current<Kind>> {
  const { requester, votes } = approval;
  const policyVersion = currentVersion(context);
  const account = requestedAccount(context, approval);
  // No rule can be chosen for an amount that is erased.
  if (approval.kind === 'erased') return { ...approval, approverRoles: approval.required.roles };
  const intent = requestedIntent(context, approval);
  const declared = declaredRequirement(context, approval, account, intent);
  if (approval.state !== 'pending') return { ...approval, approverRoles: declared.roles };
  // Rows that are signed meanwhile would count twice against the limits. Signing checks the policies for each row.
  if (approval.isPaying) return { ...approval, approverRoles: declared.roles };
  const spending = totals.get(account.address) ?? new DaySpending(context.store, account.address);
  totals.set(account.address, spending);
  const approvers = votes.filter(({ valid }) => valid);
  const intentOf = (part: Transfer): TransactionIntent => ({
    ...transferIntent(part),
    unit: context.units.known(part.token),
  });
  const waiting = { requester, account, required: declared, approvers };
  const engine = context.policies?.engine;
  const { required, blocked } = await (approval.kind === 'file'
    ? fileRequirement(engine, spending, waiting, (await unsignedGroups(context, approval)).map(intentOf))
    : currentRequirement(engine, spending, {
        ...waiting,
        intent: { ...intent, unit: context.units.known(tokenOf(approval)) },
      })
  ).catch(throwDatabaseError);
  const current: Kind = { ...approval, required, accepted: await stillAccepted(context, approval) };
  return { ...current, approverRoles: required.roles, refusal: blocked, policyVersion };
}

/** Returns what a file's request has yet to pay, as one transfer per group of rows. */
export function unsignedGroups(context: ApprovalContext, approval: FileApproval): Promise<Transfer[]> {
  return withRows(context.store, approval.id, requestedTransfer(context, approval), (rows) => {
    const unsigned = rows.filter(({ signed }) => !signed);
    return policyGroups(context, unsigned).map((group) => asTransfer(group, approval.file.totals));
  });
}

/**
 * Returns the current approval rule of the request's policy, or else of another policy of the requester, or else the
 * stored rule. It applies while no policy asks for approvals, for example outside the policy's hours.
 */
function declaredRequirement(
  { policies }: ApprovalContext,
  { requester, required }: StoredRequest,
  account: Account,
  intent: TransactionIntent,
): Requirement {
  const snapshot = policies?.engine.snapshot();
  if (snapshot === undefined) return required;
  const named = snapshot.policies.filter(({ name }) => name === required.policy);
  // The approvers of other contracts must not inherit a call.
  const others = policiesOf(snapshot, { identity: requester }, account).filter(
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
