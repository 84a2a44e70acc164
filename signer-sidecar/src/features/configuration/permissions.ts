/**
 * Finds what the policies newly allow. A request is allowed if any one policy allows it, so each policy is split into
 * sample requests, and the policy engine checks each sample against the earlier policies of the same users.
 */
import { policy as policySchema, SIGNING_METHODS, WEEKDAYS } from '@quorum-operator/common/api/policies.ts';
import {
  type CompiledPolicy,
  compilePolicies,
  type PolicySnapshot,
  selectorOf,
  type TokenRules,
} from '@quorum-operator/common/policies/compile.ts';
import { within } from '@quorum-operator/common/policies/local-time.ts';
import type { Intent } from '../../base/intent.ts';
import { allowsKindOfRequest, mayUseAccount, type PolicyCaller, policiesOf } from '../policies/check.ts';
import { approvalTerms, ruledSpending } from '../policies/token-rules.ts';
import { type DeclaredAccount, isSame } from './configuration.ts';

/** Stands for any contract, function or type that no policy lists. No policy can list it. */
export const ANY = '';

export const TRANSFER: string = selectorOf('transfer(address,uint256)');
export const MINT: string = selectorOf('mint(address,uint256)');
export const TOKEN_CALLS: readonly string[] = [TRANSFER, MINT, selectorOf('approve(address,uint256)')];

/** Stands in for the policy of an account that is open to every user. */
export const OPEN: CompiledPolicy = compilePolicies([
  policySchema.parse({
    ...{ name: 'open', everyone: true, methods: [...SIGNING_METHODS] },
    ...{ contractCreation: true, privateTransactions: true },
  }),
]).policies[0]!;

export interface Sample {
  readonly kind: 'call' | 'coin' | 'creation' | 'typedData' | 'message';
  /** The receiver or the verifying contract. For the coin, undefined means a new contract. */
  readonly contract?: string | undefined;
  /** The selector or the primary type. */
  readonly operation?: string | undefined;
}

export interface Version {
  readonly snapshot: PolicySnapshot;
  readonly accounts: readonly DeclaredAccount[];
}

/** A role, a named user, or with neither, every user. */
export interface Principal {
  readonly role?: string;
  readonly user?: CompiledPolicy['users'][number];
}

export interface Gain extends Sample {
  /** The earlier policies that allowed the sample on other terms. */
  readonly earlier: readonly CompiledPolicy[];
  /** Set if only these recipients are new. */
  readonly recipients?: readonly string[] | undefined;
}

export interface Gains {
  readonly policy: CompiledPolicy;
  readonly principals: readonly Principal[];
  readonly accounts: readonly string[];
  readonly gains: readonly Gain[];
}

/** Never misses a gain. May report one that several earlier policies allowed between them. */
export function findGains(former: Version | undefined, after: Version): Gains[] {
  const before = former && { ...former, snapshot: withNewNames(former.snapshot, after.snapshot) };
  const all = [...(before?.snapshot.policies ?? []), ...after.snapshot.policies];
  const tokens = [...new Set(all.flatMap((policy) => [...(policy.tokens?.keys() ?? [])]))];
  return [OPEN, ...after.snapshot.policies].flatMap((policy) => {
    const samples = samplesOf(policy, tokens);
    return audiencesOf(policy, before, after).flatMap(({ earlier, ...audience }) => {
      const comparable = earlier.filter((each) => coversHours(each, policy));
      const gains = samples.flatMap((sample) => gainOf(policy, sample, earlier, comparable));
      return gains.length === 0 ? [] : [{ policy, ...audience, gains }];
    });
  });
}

/** Gives each policy that is only renamed its new name, because it keeps its daily totals. */
function withNewNames(before: PolicySnapshot, after: PolicySnapshot): PolicySnapshot {
  const has = ({ policies }: PolicySnapshot, { name }: CompiledPolicy) => policies.some((each) => each.name === name);
  const added = after.policies.filter((policy) => !has(before, policy));
  const policies = before.policies.map((policy) => {
    const renamed = has(after, policy)
      ? undefined
      : added.find(({ fingerprint }) => fingerprint === policy.fingerprint);
    return { ...policy, name: renamed?.name ?? policy.name };
  });
  return { ...before, policies };
}

function policiesFor(snapshot: PolicySnapshot, { role, user }: Principal, account: DeclaredAccount): CompiledPolicy[] {
  const identity = { issuer: user?.issuer ?? ANY, subject: user?.subject ?? ANY, roles: role ? [role] : [] };
  const caller: PolicyCaller = { identity };
  const policies = policiesOf(snapshot, caller, account);
  return policies.length === 0 && mayUseAccount(snapshot, caller, account) ? [OPEN] : policies;
}

/** Groups the policy's users and accounts by the policies that they had before. */
function audiencesOf(
  policy: CompiledPolicy,
  before: Version | undefined,
  after: Version,
): { principals: Principal[]; accounts: string[]; earlier: CompiledPolicy[] }[] {
  const principals: Principal[] = policy.everyone
    ? [{}]
    : [...[...policy.roles].map((role) => ({ role })), ...policy.users.map((user) => ({ user }))];
  const byAccount = after.accounts.flatMap((account) => {
    if (account.retired || !policiesFor(after.snapshot, principals[0]!, account).includes(policy)) return [];
    // Policies name accounts, but the funds belong to an address, which may have had another name.
    const known = before?.accounts.find(({ address, retired }) => address === account.address && !retired);
    const members = principals.map((principal) => {
      const earlier = known ? policiesFor(before!.snapshot, principal, known) : [];
      return { principal, earlier, key: earlier.map((each) => before!.snapshot.policies.indexOf(each)).join() };
    });
    return [...Map.groupBy(members, ({ key }) => key)].map(([key, same]) => ({
      key,
      account: account.name,
      principals: same.map(({ principal }) => principal),
      earlier: same[0]!.earlier,
    }));
  });
  const audiences = Map.groupBy(byAccount, ({ key, principals }) => JSON.stringify([key, principals]));
  return [...audiences.values()].map((same) => ({
    principals: same[0]!.principals,
    accounts: same.map(({ account }) => account),
    earlier: same[0]!.earlier,
  }));
}

/** @param tokens the tokens that any policy has rules for */
function samplesOf(policy: CompiledPolicy, tokens: readonly string[]): Sample[] {
  const product = (kind: Sample['kind'], contracts: Iterable<string>, operations: Iterable<string>): Sample[] =>
    [...contracts].flatMap((contract) => [...operations].map((operation) => ({ kind, contract, operation })));
  const { receivers, selectors, verifyingContracts, primaryTypes } = policy;
  const functions = policy.tokens ? TOKEN_CALLS : [...(selectors ?? [ANY, ...TOKEN_CALLS])];
  const calls = functions.filter((selector) => selector !== '0x');
  const samples: Sample[] = [
    ...product('call', policy.tokens?.keys() ?? receivers ?? [ANY], calls),
    ...product(
      'call',
      (policy.tokens ?? receivers) ? [] : tokens,
      calls.filter((each) => TOKEN_CALLS.includes(each)),
    ),
    ...product('coin', receivers ?? [ANY], selectors ?? ['0x', ANY]),
    { kind: 'coin' },
    { kind: 'creation' },
    ...product('typedData', verifyingContracts ?? [ANY, ...tokens], primaryTypes ?? [ANY]),
    { kind: 'message' },
  ];
  return samples.filter((sample) => allows(policy, sample) && ceilingOf(rulesOf(policy, sample)) !== 0n);
}

function intentOf({ kind, contract, operation = ANY }: Sample, method: string): Intent {
  if (kind === 'message') return { kind, method };
  if (kind === 'typedData') return { kind: 'typed-data', method, primaryType: operation, verifyingContract: contract };
  const data = operation === '0x' ? operation : (operation || '0xunlisted') + '1'.padStart(64, '0').repeat(2);
  return { kind: 'transaction', method, to: contract, value: kind === 'coin' ? 1n : 0n, data, private: false };
}

function methodsOf({ methods }: CompiledPolicy, { kind }: Sample): string[] {
  const wanted = kind === 'message' ? /_sign$/ : kind === 'typedData' ? /TypedData/ : /Transaction$/;
  return [...methods].filter((method) => wanted.test(method));
}

function allows(policy: CompiledPolicy, sample: Sample): boolean {
  const [method] = methodsOf(policy, sample);
  return method !== undefined && allowsKindOfRequest(policy, intentOf(sample, method));
}

/** Returns the limits, recipients and approvals under which the policy allows the sample. */
export function rulesOf(policy: CompiledPolicy, sample: Sample): TokenRules {
  const intent = intentOf(sample, ANY);
  if (intent.kind !== 'transaction') return {};
  if (sample.kind !== 'coin') return ruledSpending(policy, intent)?.rules ?? { approval: policy.callApproval };
  return {
    approval: approvalTerms(policy, intent).approval,
    maxPerTransaction: policy.maxValuePerTransaction,
    maxPerDay: policy.maxValuePerDay,
    maxPerUserAndDay: policy.maxValuePerUserAndDay,
  };
}

function gainOf(
  policy: CompiledPolicy,
  sample: Sample,
  before: readonly CompiledPolicy[],
  comparable: readonly CompiledPolicy[],
): Gain[] {
  const earlier = before.filter((each) => allows(each, sample));
  const covering = earlier.filter((each) => comparable.includes(each) && covers(each, policy, sample));
  const lists = covering.map((each) => rulesOf(each, sample).recipients);
  if (lists.includes(undefined)) return [];
  const { recipients, hasAllPayees } = rulesOf(policy, sample);
  const gainsLaterPayees = hasAllPayees && !covering.some((each) => rulesOf(each, sample).hasAllPayees);
  if (lists.length === 0 || recipients === undefined || gainsLaterPayees) return [{ ...sample, earlier }];
  const added = [...recipients].filter((recipient) => !lists.some((list) => list!.has(recipient)));
  return added.length === 0 ? [] : [{ ...sample, earlier, recipients: added }];
}

const isSubset = <T>(some: readonly T[], all: Iterable<T>): boolean => some.every((each) => [...all].includes(each));

/** An absent limit is infinite. */
const isAtMost = (one: bigint | undefined, other: bigint | undefined): boolean =>
  other === undefined || (one !== undefined && one <= other);

/** Returns the largest single payment. */
const ceilingOf = ({ maxPerTransaction, maxPerDay, maxPerUserAndDay }: TokenRules): bigint | undefined =>
  [maxPerDay, maxPerUserAndDay].reduce((least, limit) => (isAtMost(least, limit) ? least : limit), maxPerTransaction);

/** Whether `earlier` allowed the sample on all the terms of `policy`, apart from its recipients and hours. */
function covers(earlier: CompiledPolicy, policy: CompiledPolicy, sample: Sample): boolean {
  const [old, rules] = [rulesOf(earlier, sample), rulesOf(policy, sample)];
  // Daily totals are kept by a policy's name and day, so those of another policy add up.
  const sharesTotals = earlier.name === policy.name && earlier.timeZone === policy.timeZone;
  const keepsDaily = (['maxPerDay', 'maxPerUserAndDay'] as const).every(
    (limit) => old[limit] === undefined || (sharesTotals && isAtMost(rules[limit], old[limit])),
  );
  const isTransaction = sample.kind !== 'message' && sample.kind !== 'typedData';
  return (
    keepsDaily &&
    isAtMost(ceilingOf(rules), old.maxPerTransaction) &&
    keepsApproval(old, rules) &&
    isSubset(methodsOf(policy, sample), earlier.methods) &&
    !(isTransaction && policy.privateTransactions && !earlier.privateTransactions) &&
    isSubset(old.refuseRecipients ?? [], rules.refuseRecipients ?? []) &&
    (old.privateFrom === undefined || old.privateFrom === rules.privateFrom) &&
    (old.privateFor === undefined ||
      isSame([...old.privateFor].sort(), rules.privateFor && [...rules.privateFor].sort()))
  );
}

function keepsApproval({ approval: old }: TokenRules, rules: TokenRules): boolean {
  if (old === undefined || isAtMost(ceilingOf(rules), old.above)) return true;
  const { approval } = rules;
  return (
    !!approval && approval.count >= old.count && approval.above <= old.above && isSubset(approval.roles, old.roles)
  );
}

/** Whether `earlier` applied at all the times at which `policy` does. */
function coversHours(earlier: CompiledPolicy, policy: CompiledPolicy): boolean {
  if (earlier.hours === undefined) return true;
  if (policy.hours === undefined || earlier.timeZone !== policy.timeZone) return false;
  // Both schedules change only at the start or the end of a window.
  const minutes = [0, ...[...earlier.hours, ...policy.hours].flatMap(({ from, to }) => [from, to % 1_440])];
  const times = WEEKDAYS.flatMap((weekday) => minutes.map((minute) => ({ weekday, minute, day: '' })));
  const isOpen = ({ hours }: CompiledPolicy, time: (typeof times)[number]): boolean =>
    hours!.some((window) => within(window, time));
  return times.every((time) => !isOpen(policy, time) || isOpen(earlier, time));
}
