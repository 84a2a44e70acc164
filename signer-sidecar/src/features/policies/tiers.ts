/** Orders the policies that allow a request. The first one whose daily limits cover the request decides. */
import type { ApprovalRule } from '../../base/errors.ts';
import type { Limit } from './limits.ts';

interface Tier {
  readonly permit: { readonly approval?: ApprovalRule | undefined; readonly budgets: readonly unknown[] };
  readonly limits: readonly Limit[];
}

/**
 * Policies that need no approval come first, and keep their declared order. The order of the others does not depend on it.
 * @param paysCoin whether the limits in wei bound the payment, and not only its gas
 */
export function loosestFirst<T extends Tier>(tiers: readonly T[], paysCoin: boolean): T['permit'][] {
  const approvals = tiers.flatMap(({ permit }) => permit.approval ?? []);
  const rank = ({ permit: { approval, budgets }, limits }: Tier): (number | string)[] => {
    if (approval === undefined) return [0, budgets.length === 0 ? 0 : 1];
    const looser = approvals.filter((other) => other.count === approval.count && acceptsMoreRoles(other, approval));
    // Roles have no rank, so the policy for smaller amounts is taken as the lower tier.
    const ceiling = Math.min(
      ...limits.flatMap(({ token, limit }) => (token === undefined && !paysCoin ? [] : Number(limit))),
    );
    return [approval.count, looser.length, ceiling, approval.policy];
  };
  return tiers.toSorted((a, b) => compare(rank(a), rank(b))).map(({ permit }) => permit);
}

function acceptsMoreRoles(one: ApprovalRule, other: ApprovalRule): boolean {
  return one.roles.length > other.roles.length && other.roles.every((role) => one.roles.includes(role));
}

function compare(one: readonly (number | string)[], other: readonly (number | string)[]): number {
  const at = one.findIndex((value, index) => value !== other[index]);
  if (at === -1) return 0;
  return one[at]! < other[at]! ? -1 : 1;
}
