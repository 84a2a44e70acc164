import { policyRefused, RpcError } from '../../base/errors.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import type { Permit, PolicyCaller } from '../policies/check.ts';
import type { PolicyEngine } from '../policies/engine.ts';
import type { DaySpending } from '../policies/spending.ts';
import type { Requirement } from './approval.ts';

export interface WaitingRequest {
  readonly requester: PolicyCaller['identity'];
  readonly account: { name: string; address: string };
  /** Without `approval`. */
  readonly intent: TransactionIntent;
  /** The stored requirement. */
  readonly required: Requirement;
  /** The users whose votes are still valid, whatever their roles. */
  readonly approvers: readonly { readonly roles: readonly string[] }[];
}

/**
 * Returns the approvals that a waiting request needs under the current policies and daily totals. A request keeps its
 * stored requirement if the policies no longer set one, so that an edit never signs it unapproved.
 * @returns `blocked` if the policies would refuse to sign even with the approvals
 * @throws if the database is unavailable
 */
export async function currentRequirement(
  engine: PolicyEngine | undefined,
  spending: Pick<DaySpending, 'choose'>,
  waiting: WaitingRequest,
): Promise<{ required: Requirement; blocked?: RpcError }> {
  if (engine === undefined) return { required: waiting.required };
  let permits: Permit[] = [];
  try {
    permits = nearestFirst(engine, waiting);
    const { approval } = await spending.choose(permits);
    return { required: requirementOf(approval ?? permits[0]?.approval ?? waiting.required) };
  } catch (error) {
    if (!(error instanceof RpcError) || (permits.length > 0 && error.data.reason !== 'policy_refused')) throw error;
    return { required: requirementOf(permits[0]?.approval ?? waiting.required), blocked: error };
  }
}

/** Orders the permits by the number of approvals that the request lacks. Permits without an approval rule come last. */
function nearestFirst(
  engine: PolicyEngine,
  { requester, account, intent, required, approvers }: WaitingRequest,
): Permit[] {
  const caller = { identity: requester };
  const { verdict } = engine.check(caller, account, intent);
  if (verdict.kind === 'refused') throw policyRefused(verdict.refusals);
  const stored = verdict.permits.findIndex(({ policy, approval }) => approval && policy === required.policy);
  const tiers = verdict.permits.flatMap((permit, at) => {
    const { policy, approval } = permit;
    if (approval === undefined) return [];
    const votes = approvers.filter(({ roles }) => roles.some((role) => approval.roles.includes(role))).length;
    // The gas cost is unknown here, and may be why this looser policy was passed over. Returning to it would strand the request.
    const mayRefuseGas =
      at < stored && engine.limits(policy, caller, account, intent).some(({ token }) => token === undefined);
    return { permit, votes, mayRefuseGas, missing: Math.max(approval.count - votes, 0) };
  });
  tiers.sort((a, b) => Number(a.mayRefuseGas) - Number(b.mayRefuseGas) || a.missing - b.missing || b.votes - a.votes);
  return [...tiers.map(({ permit }) => permit), ...verdict.permits.filter(({ approval }) => approval === undefined)];
}

const requirementOf = ({ policy, count, roles }: Requirement): Requirement => ({ policy, count, roles });

/**
 * Returns the rule that meets all the rules of a payment file.
 * @throws RpcError if no role may approve under all of them
 */
export function strictest<Rule extends Requirement>(rules: readonly Rule[]): Rule | undefined {
  const [highest] = rules.toSorted((a, b) => b.count - a.count);
  if (highest === undefined) return undefined;
  const roles = highest.roles.filter((role) => rules.every((rule) => rule.roles.includes(role)));
  if (roles.length > 0) return { ...highest, roles };
  const needed = [...new Set(rules.map((rule) => `${rule.roles.join(' or ')} (policy ${rule.policy})`))];
  const message = `the rows need different approvers: ${needed.join(', ')}`;
  throw policyRefused([{ rule: 'approval', message, action: 'Split the file by token or policy.' }]);
}

/** Like `currentRequirement`, for the groups of a file's rows. */
export async function fileRequirement(
  engine: PolicyEngine | undefined,
  spending: Pick<DaySpending, 'choose'>,
  waiting: Omit<WaitingRequest, 'intent'>,
  intents: readonly TransactionIntent[],
): ReturnType<typeof currentRequirement> {
  // A count of 0 marks the groups for which no policy asks for approvals.
  const required = { ...waiting.required, count: 0 };
  const groups = await Promise.all(
    intents.map((intent) => currentRequirement(engine, spending, { ...waiting, intent, required })),
  );
  const blocked = groups.find((group) => group.blocked)?.blocked;
  try {
    const rules = groups.map((group) => group.required).filter(({ count }) => count > 0);
    return { required: strictest(rules) ?? waiting.required, blocked };
  } catch (error) {
    return { required: waiting.required, blocked: error as RpcError };
  }
}
