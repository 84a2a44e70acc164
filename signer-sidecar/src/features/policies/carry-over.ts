/**
 * Decides which of the day's totals count against a policy, so that no edit of the policies restarts one.
 * See docs/adr/0090-daily-totals-follow-edits.md.
 */
import type { CompiledPolicy } from '@quorum-operator/common/policies/compile.ts';
import { localTime } from '@quorum-operator/common/policies/local-time.ts';
import type { Budget } from './limits.ts';
import type { Basis, Charge } from './spending-rows.ts';

/** Returns the budget's charge to the total of `user`, or with an empty `user` to that of all users. */
export function chargeOf(budget: Budget, user: string): Charge {
  const { policy, day, amount, scope } = budget;
  const { fingerprint, timeZone } = scope.ofAccount.find(({ name }) => name === policy)!;
  const peers = withDailyLimit(budget, user === '' ? scope.ofAccount : scope.ofUser);
  const basis = { fingerprint, timeZone, peers: peers.map((peer): [string, string] => [peer.name, peer.fingerprint]) };
  return { policy, asset: assetOf(budget), day, user, amount, basis, at: scope.now };
}

export const assetOf = ({ token, operation }: Budget): string => [token, operation].filter(Boolean).join('/');

/** Returns the amount that counts against the budget, among the stored totals and new charges of its account. */
export function spentOf(budget: Budget, charges: readonly Charge[]): bigint {
  const limiting = withDailyLimit(budget, budget.scope.ofAccount);
  const own = limiting.find(({ name }) => name === budget.policy)!;
  const asset = assetOf(budget);
  return charges
    .filter((charge) => charge.asset === asset && charge.user === budget.user)
    .filter((charge) => isOfToday(charge, own, budget) && countsAgainst(own, charge, limiting))
    .reduce((sum, { amount }) => sum + amount, 0n);
}

/** After a change of the time zone, a total counts until its own day has ended, and also that of its last charge. */
function isOfToday({ day, basis, at }: Charge, { timeZone }: CompiledPolicy, budget: Budget): boolean {
  if (basis === undefined || basis.timeZone === timeZone) return day === budget.day;
  return day === localTime(budget.scope.now, basis.timeZone).day || budget.day === localTime(at!, timeZone).day;
}

/** @param limiting the account's policies that now have a daily limit for the asset */
function countsAgainst(own: CompiledPolicy, { policy, basis }: Charge, limiting: readonly CompiledPolicy[]): boolean {
  if (own.name === policy) return true;
  const charged = limiting.find(({ name }) => name === policy);
  if (basis === undefined) return charged === undefined;
  const hasSameRules = ({ fingerprint }: CompiledPolicy): boolean => fingerprint === basis.fingerprint;
  // The charged policy is unchanged, or has only a new name.
  if (charged !== undefined && hasSameRules(charged)) return false;
  if (limiting.some(hasSameRules)) return hasSameRules(own);
  // It was edited or deleted. Its payments may have moved to a new policy, or after a deletion to an edited one.
  const wasBeside = ([name, fingerprint]: Basis['peers'][number]): boolean =>
    fingerprint === own.fingerprint || (charged !== undefined && name === own.name);
  return !basis.peers.some(wasBeside);
}

function withDailyLimit({ token, operation }: Budget, policies: readonly CompiledPolicy[]): CompiledPolicy[] {
  return policies.filter((policy) => {
    if (token === undefined) return (policy.maxValuePerDay ?? policy.maxValuePerUserAndDay) !== undefined;
    const rules = operation === 'mint' ? policy.tokens?.get(token)?.mint : policy.tokens?.get(token);
    return (rules?.maxPerDay ?? rules?.maxPerUserAndDay) !== undefined;
  });
}
