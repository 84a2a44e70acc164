/** Daily limits are not decided here. They are returned as budgets, which spending.ts charges with the nonce. */

import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { effectiveDefault } from '@quorum-operator/common/policies/access.ts';
import type { CompiledPolicy, PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import { type LocalTime, localTime, within } from '@quorum-operator/common/policies/local-time.ts';
import type { Caller } from '../../base/caller.ts';
import { type ApprovalRule, GROUPS_OMITTED } from '../../base/errors.ts';
import { identityKey } from '../../base/identity.ts';
import type { Intent } from '../../base/intent.ts';
import { type Budget, describeAmount, isBudget, type Limit, limitsOf, type Scope } from './limits.ts';
import { loosestFirst } from './tiers.ts';
import { type Denial, missingApproval, onlyTransfers, tokenParties, tokenRecipients } from './token-rules.ts';

export type PolicyCaller = { identity: Pick<Caller['identity'], 'issuer' | 'subject' | 'roles' | 'groupsOmitted'> };

/** A policy that allows the request, provided that its budgets cover the cost and it gets the approvals. */
export interface Permit {
  /** Absent if no policy names the account. */
  policy?: string | undefined;
  /** Description for the audit log. */
  rule: string;
  budgets: readonly Budget[];
  /** Set while approvals are missing. */
  approval?: ApprovalRule | undefined;
}

export interface Refusal {
  /** Absent if no policy applies to the caller. */
  policy?: string | undefined;
  rule: string;
  message: string;
  action: string;
}

export type PolicyVerdict =
  /** Sorted with the most permissive first. */
  | { kind: 'allowed'; permits: readonly Permit[] }
  /** Sorted with the closest match first. */
  | { kind: 'refused'; refusals: readonly Refusal[] };

export function checkPolicies(
  snapshot: PolicySnapshot,
  caller: PolicyCaller,
  account: { name: string; address: string },
  intent: Intent,
  now: Date,
): PolicyVerdict {
  const scope = scopeOf(snapshot, caller, account, now);
  if (scope.ofAccount.length === 0) return defaultVerdict(snapshot, account);
  const candidates = scope.ofUser;
  if (candidates.length === 0) return { kind: 'refused', refusals: [noMatchingPolicy(account, caller)] };
  const rules = intent.kind === 'transaction' && intent.replaces?.feeOnly ? [methods, hours, amounts] : allRules;
  const allowing: { permit: Permit; limits: Limit[] }[] = [];
  const refusals: { refusal: Refusal; passed: number }[] = [];
  for (const policy of candidates) {
    const time = localTime(now, policy.timeZone);
    const limits = limitsOf(policy, intent, scope);
    const facts = { account: account.address, time, limits };
    const passed = rules.findIndex((rule) => rule(policy, intent, facts) !== undefined);
    if (passed === -1) allowing.push({ permit: permitOf(policy, intent, limits), limits });
    else refusals.push({ refusal: refusalOf(policy, rules[passed]!(policy, intent, facts)!), passed });
  }
  const paysCoin = intent.kind === 'transaction' && intent.value > 0n;
  if (allowing.length > 0) return { kind: 'allowed', permits: loosestFirst(allowing, paysCoin) };
  const nearest = refusals.sort((a, b) => b.passed - a.passed);
  return { kind: 'refused', refusals: nearest.map(({ refusal }) => refusal) };
}

/** Whether the policy allows the request's method, contract and function, whatever its amount, recipient, parties and time. */
export function allowsKindOfRequest(policy: CompiledPolicy, intent: Intent): boolean {
  const facts = { account: '', time: localTime(new Date(), policy.timeZone), limits: [] };
  return kindRules.every((rule) => rule(policy, intent, facts) === undefined);
}

/** Returns the policies that apply to the caller and the account. */
export function policiesOf(
  { policies }: PolicySnapshot,
  caller: PolicyCaller,
  account: { name: string },
): CompiledPolicy[] {
  return policies.filter((policy) => governs(policy, account) && appliesTo(policy, caller));
}

export function scopeOf(snapshot: PolicySnapshot, caller: PolicyCaller, account: { name: string }, now: Date): Scope {
  const ofAccount = snapshot.policies.filter((policy) => governs(policy, account));
  return { ofAccount, ofUser: policiesOf(snapshot, caller, account), user: identityKey(caller.identity), now };
}

/** Whether the policies let the caller sign anything with the account. */
export function mayUseAccount(snapshot: PolicySnapshot, caller: PolicyCaller, account: { name: string }): boolean {
  return snapshot.policies.some((policy) => governs(policy, account))
    ? policiesOf(snapshot, caller, account).length > 0
    : defaultVerdict(snapshot, account).kind === 'allowed';
}

function governs({ accounts }: CompiledPolicy, { name }: { name: string }): boolean {
  return accounts.has('*') || accounts.has(name);
}

function defaultVerdict({ policies, settings }: PolicySnapshot, { name }: { name: string }): PolicyVerdict {
  const { policyDefault } = settings;
  const rule = `no policy names account ${name}`;
  if (effectiveDefault({ policies, policyDefault }) === 'Allow')
    return { kind: 'allowed', permits: [{ rule, budgets: [] }] };
  const message = policyDefault === 'Deny' ? `${rule}, and policyDefault is Deny` : `${rule}, so it is closed`;
  const action =
    'Ask an administrator of this signer to add a policy for the account (spec.policies of the HsmSigner; its condition PoliciesLoaded has details).';
  return { kind: 'refused', refusals: [{ rule: 'policyDefault', message, action }] };
}

function permitOf(policy: CompiledPolicy, intent: Intent, limits: readonly Limit[]): Permit {
  const budgets = limits.filter(isBudget).filter(({ amount }) => amount > 0n);
  return { policy: policy.name, rule: `policy ${policy.name}`, budgets, approval: missingApproval(policy, intent) };
}

function appliesTo({ everyone, users, roles }: CompiledPolicy, { identity }: PolicyCaller): boolean {
  if (everyone) return true;
  if (identity.roles?.some((role) => roles.has(role))) return true;
  return users.some(
    ({ subject, issuer }) => subject === identity.subject && (issuer === undefined || issuer === identity.issuer),
  );
}

function noMatchingPolicy({ name }: { name: string }, { identity }: PolicyCaller): Refusal {
  return {
    rule: 'users',
    message: `no policy of account ${name} applies to this user`,
    action: identity.groupsOmitted
      ? GROUPS_OMITTED
      : 'Ask an administrator of this signer to add the user, or one of their roles, to a policy of the HsmSigner.',
  };
}

function refusalOf({ name }: CompiledPolicy, { rule, message }: Denial): Refusal {
  return {
    policy: name,
    rule,
    message: `policy ${name}, ${rule}: ${message}`,
    action: `Send a request that policy ${name} allows, or ask an administrator of this signer to change the policy (spec.policies of the HsmSigner).`,
  };
}

/** Returns undefined if the rule passes. */
type PolicyRule = (
  policy: CompiledPolicy,
  intent: Intent,
  facts: { account: string; time: LocalTime; limits: readonly Limit[] },
) => Denial | undefined;

const methods: PolicyRule = ({ methods: allowed }, { method }) =>
  allowed.has(method)
    ? undefined
    : { rule: 'methods', message: `${method} is not allowed; the allowed methods are ${[...allowed].join(', ')}` };

const creation: PolicyRule = ({ contractCreation }, intent) =>
  intent.kind === 'transaction' && intent.to === undefined && !contractCreation
    ? { rule: 'contractCreation', message: 'contract creation is not allowed' }
    : undefined;

const privacy: PolicyRule = ({ privateTransactions }, intent) =>
  intent.kind === 'transaction' && intent.private && !privateTransactions
    ? { rule: 'privateTransactions', message: 'private transactions are not allowed' }
    : undefined;

const receivers: PolicyRule = ({ receivers: allowed }, intent) =>
  allowed === undefined || intent.kind !== 'transaction' || intent.to === undefined || allowed.has(intent.to)
    ? undefined
    : { rule: 'receivers', message: `${intent.to} is not an allowed receiver` };

const selectors: PolicyRule = ({ selectors: allowed }, intent) => {
  if (allowed === undefined || intent.kind !== 'transaction' || intent.to === undefined) return undefined;
  const selector = intent.data.length === 2 ? '0x' : intent.data.slice(0, 10);
  if (allowed.has(selector)) return undefined;
  const description = selector === '0x' ? 'a transaction without data' : `the function ${selector}`;
  return { rule: 'selectors', message: `${description} is not allowed` };
};

const verifyingContracts: PolicyRule = ({ verifyingContracts: allowed }, intent) => {
  if (allowed === undefined || intent.kind !== 'typed-data') return undefined;
  if (intent.verifyingContract !== undefined && allowed.has(intent.verifyingContract)) return undefined;
  const contract = intent.verifyingContract?.slice(0, 80) ?? 'no contract';
  return { rule: 'verifyingContracts', message: `typed data for ${contract} is not allowed` };
};

const primaryTypes: PolicyRule = ({ primaryTypes: allowed }, intent) =>
  allowed === undefined || intent.kind !== 'typed-data' || allowed.has(intent.primaryType)
    ? undefined
    : { rule: 'primaryTypes', message: `typed data of type ${intent.primaryType.slice(0, 80)} is not allowed` };

const hours: PolicyRule = ({ hours: windows, hoursText, timeZone }, _intent, { time }) =>
  windows === undefined || windows.some((window) => within(window, time))
    ? undefined
    : { rule: 'hours', message: `signing is allowed only during ${hoursText} (${timeZone})` };

const amounts: PolicyRule = (_policy, intent, { limits }) => {
  const exceeded = limits.find(({ amount, limit }) => amount > limit);
  if (exceeded === undefined || intent.kind !== 'transaction') return undefined;
  const { rule, token, amount, limit, unit } = exceeded;
  const gas = token === undefined && amount !== intent.value ? ', gas included,' : '';
  return { rule, message: `${describeAmount(exceeded)}${gas} exceeds the limit of ${formatAmount(limit, unit)}` };
};

/** Ordered from general to specific: the later the refusing rule, the closer the policy came to matching. */
const allRules: readonly PolicyRule[] = [
  methods,
  creation,
  privacy,
  receivers,
  selectors,
  onlyTransfers,
  tokenParties,
  tokenRecipients,
  verifyingContracts,
  primaryTypes,
  hours,
  amounts,
];

/** Derived by exclusion, so that a new rule also decides what a change of the policies newly allows. */
const kindRules = allRules.filter((rule) => ![privacy, tokenParties, tokenRecipients, hours, amounts].includes(rule));
