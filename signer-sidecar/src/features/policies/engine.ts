import type { PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import type { DeclaredAccounts } from '@quorum-operator/common/policies/document.ts';
import { invalidParams, policiesNotLoaded } from '../../base/errors.ts';
import type { Intent } from '../../base/intent.ts';
import type { OwnPayees } from '../payees/merge.ts';
import { checkPolicies, type PolicyCaller, type PolicyVerdict, policiesOf, scopeOf } from './check.ts';
import type { Disclosure } from './disclosure.ts';
import { type Limit, limitsOf } from './limits.ts';
import { ruledTransfer } from './token-rules.ts';

/** Policies, and the accounts that they were written for. */
export type LoadedPolicies = PolicySnapshot & {
  readonly accounts: DeclaredAccounts;
  /** `spec.geth.minGasPrice` of the Consortium, in wei. */
  readonly minGasPrice?: bigint;
  /** `spec.statements.tokens` of the HsmSigner, in lower case. */
  readonly statementTokens?: readonly string[];
  /** Set with `spec.selfServicePayees`. */
  readonly ownPayees?: OwnPayees;
  /** Set while the administrator quorum may not have confirmed these policies. Nothing is signed by them. */
  readonly isProvisional?: boolean;
};

export class PolicyEngine {
  readonly snapshot: () => LoadedPolicies | undefined;
  readonly #now: () => Date;

  /** @param snapshot returns the current policies; undefined until any are loaded, which refuses everything */
  constructor(snapshot: () => LoadedPolicies | undefined, now: () => Date = () => new Date()) {
    this.snapshot = snapshot;
    this.#now = now;
  }

  /** @throws RpcError if no policies are loaded, or they were not written for the account */
  check(
    caller: PolicyCaller,
    account: { name: string; address: string },
    intent: Intent,
  ): { snapshot: PolicySnapshot; verdict: PolicyVerdict } {
    const snapshot = this.snapshot();
    if (snapshot === undefined) throw policiesNotLoaded();
    assertDeclared(snapshot.accounts, account.name);
    return { snapshot, verdict: checkPolicies(snapshot, caller, account, intent, this.#now()) };
  }

  /** Returns the limits that the policy named `name` sets for the request. */
  limits(name: string | undefined, caller: PolicyCaller, account: { name: string }, intent: Intent): Limit[] {
    const snapshot = this.snapshot();
    const scope = snapshot && scopeOf(snapshot, caller, account, this.#now());
    const policy = scope?.ofAccount.find((each) => each.name === name);
    return policy === undefined ? [] : limitsOf(policy, intent, scope!);
  }

  disclosure(caller: PolicyCaller, account: { name: string }, intent: Intent): Disclosure {
    const snapshot = this.snapshot();
    if (snapshot === undefined) return 'nothing';
    if (snapshot.settings.recordPrivateTransfers) return 'terms';
    return policiesOf(snapshot, caller, account).some((policy) => ruledTransfer(policy, intent)) ? 'token' : 'nothing';
  }
}

/**
 * Policies are reloaded within seconds, but a gateway's accounts change only when it restarts. In between, an account that
 * was added, retired or removed may be named by no policy, which would open it to every user.
 */
function assertDeclared({ active, retired }: DeclaredAccounts, name: string): void {
  if (active.includes(name)) return;
  const isRetired = retired.includes(name);
  const problem = isRetired
    ? 'is retired and can no longer sign'
    : 'is not in the spec.keys that this gateway has loaded';
  throw invalidParams(`account ${name} ${problem}`, {
    reason: isRetired ? 'retired_account' : 'unknown_account',
    action: `Use one of the accounts ${active.join(', ')}. If ${name} was just added, check the PoliciesLoaded condition of the HsmSigner.`,
  });
}
