/** Daily limits are not decided here. They are returned as budgets, which spending.ts charges with the nonce. */

import type { CompiledPolicy, PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import { type LocalTime, localTime, within } from '@quorum-operator/common/policies/local-time.ts';
import type { Caller } from '../../base/caller.ts';
import { GROUPS_OMITTED } from '../../base/errors.ts';
import type { Intent } from '../../base/intent.ts';

export type PolicyCaller = { identity: Pick<Caller['identity'], 'issuer' | 'subject' | 'roles' | 'groupsOmitted'> };

export interface Budget {
  policy: string;
  rule: 'maxValuePerDay' | 'maxValuePerUserAndDay';
  /** Date in the policy's time zone, as yyyy-mm-dd. */
  day: string;
  /** JSON of `[issuer, subject]` for a per-user budget, or empty for a shared one. */
  user: string;
  /** In wei. */
  limit: bigint;
}

/** A policy that allows the request, provided that its budgets cover the cost. */
export interface Permit {
  /** Description for the audit log. */
  rule: string;
  budgets: readonly Budget[];
}

export interface Refusal {
  /** Absent if no policy applies to the caller. */
  policy?: string | undefined;
  rule: string;
  message: string;
  action: string;
}

export type PolicyVerdict =
  | { kind: 'allowed'; permits: readonly Permit[] }
  /** Sorted with the closest match first. */
  | { kind: 'refused'; refusals: readonly Refusal[] };

export function checkPolicies(
  { policies }: PolicySnapshot,
  caller: PolicyCaller,
  account: { name: string },
  intent: Intent,
  now: Date,
): PolicyVerdict {
  const governing = policies.filter(({ accounts }) => accounts.has('*') || accounts.has(account.name));
  if (governing.length === 0) {
    return { kind: 'allowed', permits: [{ rule: `no policy names account ${account.name}`, budgets: [] }] };
  }
  const candidates = governing.filter((policy) => appliesTo(policy, caller));
  if (candidates.length === 0) return { kind: 'refused', refusals: [noMatchingPolicy(account, caller)] };
  const permits: Permit[] = [];
  const refusals: { refusal: Refusal; passed: number }[] = [];
  for (const policy of candidates) {
    const time = localTime(now, policy.timeZone);
    const passed = rules.findIndex((rule) => rule(policy, intent, time) !== undefined);
    if (passed === -1)
      permits.push({ rule: `policy ${policy.name}`, budgets: budgetsOf(policy, caller, intent, time) });
    else refusals.push({ refusal: refusalOf(policy, rules[passed]!(policy, intent, time)!), passed });
  }
  if (permits.length > 0) return { kind: 'allowed', permits };
  const nearest = refusals.sort((a, b) => b.passed - a.passed);
  return { kind: 'refused', refusals: nearest.map(({ refusal }) => refusal) };
}

/** Returns the wei that count against a policy's limits. Excludes gas while its cost is unknown. */
export function chargedWei(intent: Intent): bigint {
  return intent.kind === 'transaction' ? (intent.cost ?? intent.value) : 0n;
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

type Denial = Pick<Refusal, 'rule' | 'message'>;

function refusalOf({ name }: CompiledPolicy, { rule, message }: Denial): Refusal {
  return {
    policy: name,
    rule,
    message: `policy ${name}, ${rule}: ${message}`,
    action: `Send a request that policy ${name} allows, or ask an administrator of this signer to change the policy (spec.policies of the HsmSigner).`,
  };
}

/** Returns undefined if the rule passes. */
type PolicyRule = (policy: CompiledPolicy, intent: Intent, time: LocalTime) => Denial | undefined;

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

const hours: PolicyRule = ({ hours: windows, hoursText, timeZone }, _intent, time) =>
  windows === undefined || windows.some((window) => within(window, time))
    ? undefined
    : { rule: 'hours', message: `signing is allowed only during ${hoursText} (${timeZone})` };

const value: PolicyRule = (policy, intent) => {
  if (intent.kind !== 'transaction') return undefined;
  const taken = chargedWei(intent);
  for (const rule of ['maxValuePerTransaction', 'maxValuePerDay', 'maxValuePerUserAndDay'] as const) {
    const limit = policy[rule];
    if (limit !== undefined && taken > limit) {
      const amount = intent.value === taken ? `${taken} wei` : `${taken} wei, gas included,`;
      return { rule, message: `${amount} exceeds the limit of ${limit}` };
    }
  }
  return undefined;
};

/** Ordered from general to specific: the later the refusing rule, the closer the policy came to matching. */
const rules: readonly PolicyRule[] = [
  methods,
  creation,
  privacy,
  receivers,
  selectors,
  verifyingContracts,
  hours,
  value,
];

function budgetsOf(
  { name: policy, maxValuePerDay, maxValuePerUserAndDay }: CompiledPolicy,
  { identity }: PolicyCaller,
  intent: Intent,
  { day }: LocalTime,
): Budget[] {
  if (chargedWei(intent) === 0n) return [];
  const budgets: Budget[] = [];
  if (maxValuePerDay !== undefined) {
    budgets.push({ policy, rule: 'maxValuePerDay', day, user: '', limit: maxValuePerDay });
  }
  if (maxValuePerUserAndDay !== undefined) {
    const user = JSON.stringify([identity.issuer, identity.subject]);
    budgets.push({ policy, rule: 'maxValuePerUserAndDay', day, user, limit: maxValuePerUserAndDay });
  }
  return budgets;
}
