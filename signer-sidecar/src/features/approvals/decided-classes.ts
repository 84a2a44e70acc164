/**
 * Narrows the requests that a list examines for a viewer. It must include every request for which `underCurrentPolicies`
 * can name one of the viewer's roles.
 */
import type { CompiledPolicy } from '@quorum-operator/common/policies/compile.ts';
import { ZeroAddress } from 'ethers';
import type { Account } from '../accounts/accounts.ts';
import { transferIntent } from '../payments/transfer.ts';
import { approvalTerms } from '../policies/token-rules.ts';
import type { ApprovalClass, DecidedClasses } from './list-rows.ts';

type Rule = { readonly roles: readonly string[] };

export function decidedClasses(
  classes: readonly ApprovalClass[],
  policies: readonly CompiledPolicy[],
  roles: readonly string[],
): DecidedClasses {
  const namesRole = (rule: Rule | undefined): boolean => rule?.roles.some((role) => roles.includes(role)) ?? false;
  const ownPolicies = policies.filter((policy) => rulesOf(policy).some(namesRole));
  const [always, whilePending]: [string[], string[]] = [[], []];
  for (const requests of classes) {
    if (requests.pays === null) {
      if (namesRole(requests)) always.push(requests.id);
      continue;
    }
    const named = policies.find(({ name }) => name === requests.policy);
    const rule = named && commonRule(named, requests);
    const inOwnPolicy = ownPolicies.some((policy) => {
      const own = commonRule(policy, requests);
      return own === undefined ? requests.kind === 'call' : namesRole(own);
    });
    // Without a rule in their own policy, requests pass to another policy, or keep their stored roles.
    if (rule === undefined ? inOwnPolicy || namesRole(requests) : namesRole(rule)) always.push(requests.id);
    // A pending request can move to any tier, and a file can have rows of any token.
    else if (inOwnPolicy || (requests.kind === 'file' && ownPolicies.length > 0)) whilePending.push(requests.id);
  }
  return { always, whilePending };
}

function rulesOf({ tokens, valueApproval, callApproval }: CompiledPolicy): (Rule | undefined)[] {
  const ofTokens = [...(tokens?.values() ?? [])].flatMap((rules) => [rules, rules.mint, rules.allowance]);
  return [valueApproval, callApproval, ...ofTokens.map((rules) => rules?.approval)];
}

/** Returns the policy's rule for all requests of the class. Undefined if it has none, or if it depends on a call's data. */
function commonRule(policy: CompiledPolicy, { kind, token, pays }: ApprovalClass): Rule | undefined {
  // A call without data needs approval only if it pays.
  if (kind === 'call') return pays ? undefined : policy.callApproval;
  const sample = transferIntent({
    account: { address: ZeroAddress } as Account,
    token: token ?? undefined,
    operation: kind === 'mint' ? kind : undefined,
    recipient: ZeroAddress,
    amount: pays ? 1n : 0n,
    reference: undefined,
    privacy: undefined,
  });
  return approvalTerms(policy, sample).approval;
}
