/** Finds ways to move funds that a policy's `selectors`, `tokens` or approval rules are meant to prevent. */
import type { Policy } from '../api/policies.ts';
import type { PolicyToken } from '../api/policy-tokens.ts';
import { selectorOf } from './compile.ts';
import { ALL_PAYEES, recipientsOf } from './payees.ts';

/** Typed data that authorizes a transfer: EIP-2612 and Permit2, EIP-3009, and meta-transactions (EIP-2771). */
export const MOVES_TOKENS = /Permit|WithAuthorization|ForwardRequest|MetaTransaction/;

const PAYMENT_SELECTORS = ['transfer(address,uint256)', 'mint(address,uint256)'].map(selectorOf);

export interface Bypass {
  /** The policy that sets the limits. */
  readonly policy: string;
  readonly kind:
    | 'typedData'
    | 'contractCreation'
    | 'offlineSigning'
    | 'unlimitedCalls'
    | 'anyParties'
    | 'unlimitedGas'
    | 'splitPayments'
    | 'unlimitedTier'
    | 'unapprovedCalls'
    | 'unapprovedSignatures';
  /** The policy that allows the bypass. Often the same one. */
  readonly through: string;
  /** The payments that an approval rule fails to cover. */
  readonly payments?: string;
}

/**
 * Runs the checks of the condition `PoliciesEffective`.
 * @param policies with addresses in place of payees' names
 */
export function allBypasses(policies: readonly Policy[], gasHasPrice: boolean): Bypass[] {
  return [...findBypasses(policies), ...(gasHasPrice ? findUnlimitedGas(policies) : []), ...findSplitting(policies)];
}

export function findBypasses(policies: readonly Policy[]): Bypass[] {
  return policies
    .filter(({ selectors, tokens, callApproval }) => (selectors ?? tokens ?? callApproval) !== undefined)
    .flatMap((limited) =>
      policies
        .filter((other) => sharesAccount(limited, other) && sharesUsers(limited, other))
        .flatMap((other) =>
          kindsOf(limited, other).map((kind) => ({ policy: limited.name, kind, through: other.name })),
        ),
    );
}

/** Finds policies that restrict calls, but let their users spend all of the coin on gas. */
export function findUnlimitedGas(policies: readonly Policy[]): Bypass[] {
  return policies
    .filter((one) => (one.selectors ?? one.tokens ?? one.valueApproval) && signsTransactions(one))
    .filter((one) => (one.maxValuePerTransaction ?? one.maxValuePerDay ?? one.maxValuePerUserAndDay) === undefined)
    .map(({ name }) => ({ policy: name, kind: 'unlimitedGas', through: name }));
}

/** A policy's rules for one kind of payment. */
type Tier = NonNullable<PolicyToken['mint']> & { readonly policy: Policy; readonly payments: string };

/**
 * Finds approval rules that a user avoids by splitting a payment.
 * @param policies with addresses in place of payees' names
 */
export function findSplitting(policies: readonly Policy[]): Bypass[] {
  const tiers = policies.filter(signsTransactions).flatMap(tiersOf);
  return tiers.flatMap((tier): Bypass[] => {
    const { policy, payments, approval, maxPerTransaction, maxPerDay, maxPerUserAndDay } = tier;
    if (maxPerTransaction === '0') return [];
    const daily = [maxPerDay, maxPerUserAndDay].filter((limit) => limit !== undefined);
    const above = BigInt(approval?.above ?? 0);
    const found = { through: policy.name, payments };
    if (above > 0n && daily.every((limit) => BigInt(limit) > above))
      return [{ ...found, kind: 'splitPayments', policy: policy.name }];
    const stricter = daily.length === 0 && tiers.find((other) => isLowerTier(tier, other));
    return stricter ? [{ ...found, kind: 'unlimitedTier', policy: stricter.policy.name }] : [];
  });
}

function tiersOf(policy: Policy): Tier[] {
  const ofTokens = policy.tokens?.flatMap(({ address, mint, ...rules }) => [
    { ...rules, recipients: recipientsOf(rules), policy, payments: `transfers of ${address.toLowerCase()}` },
    ...(mint
      ? [
          {
            ...mint,
            recipients: mint.recipients ?? recipientsOf(rules),
            policy,
            payments: `mints of ${address.toLowerCase()}`,
          },
        ]
      : []),
  ]);
  const ofCoin = {
    policy,
    payments: 'the coin',
    recipients: policy.receivers,
    approval: policy.valueApproval,
    maxPerTransaction: policy.maxValuePerTransaction,
    maxPerDay: policy.maxValuePerDay,
    maxPerUserAndDay: policy.maxValuePerUserAndDay,
  };
  return ofTokens ?? [ofCoin];
}

/** Whether `lower` lets the users of `upper` make the same payments with fewer approvals. */
function isLowerTier(lower: Tier, upper: Tier): boolean {
  // A policy for any amount, with its own approvers or recipients, is a deliberate alternative.
  const isAlternative =
    lower.maxPerTransaction === undefined &&
    (lower.approval !== undefined || (lower.recipients !== undefined && upper.recipients === undefined));
  return (
    !isAlternative &&
    lower.payments === upper.payments &&
    (lower.approval?.count ?? 0) < (upper.approval?.count ?? 0) &&
    sharesAccount(upper.policy, lower.policy) &&
    sharesUsers(upper.policy, lower.policy) &&
    // Any listed recipient can become a payee.
    ([lower, upper].some(({ recipients }) => recipients?.includes(ALL_PAYEES)) ||
      overlap(lower.recipients, upper.recipients))
  );
}

const signsTransactions = ({ methods }: Policy): boolean => methods.some((method) => method.endsWith('Transaction'));

const REMEDIES: Record<Bypass['kind'], string> = {
  typedData:
    'allows typed data that can authorize a transfer, such as a permit; set primaryTypes or verifyingContracts',
  contractCreation: 'allows contract creation, whose code can call any function; remove contractCreation',
  offlineSigning:
    'allows eth_signTransaction, whose result can be sent later, despite hours, daily limits and a freeze; remove it from methods',
  unlimitedGas:
    'allows any gas price, so a user can spend all of the coin on gas; set maxValuePerTransaction and maxValuePerDay',
  splitPayments:
    'lets a user split a payment to stay within its approval threshold; set above: "0", and add a policy with a daily limit and no approval',
  unlimitedTier: 'allows any number of payments with fewer approvals; set a daily limit',
  unapprovedCalls:
    'lets the same users call or create the same contracts without approval; set its callApproval, or narrow its receivers and selectors',
  unapprovedSignatures:
    'allows typed data or messages, which never wait for approval and which a contract can accept in place of a call; remove those methods, or set verifyingContracts',
  unlimitedCalls: 'lets the same users call the token without token rules; set its receivers',
  anyParties:
    'allows private payments with any parties, so the payee may never see a payment; set tokens[].privateFor, and keep public tokens in a policy without privateTransactions',
};

export function describeBypass({ policy, kind, through, payments }: Bypass): string {
  return `Policy ${through}${payments ? `, for ${payments},` : ''} ${REMEDIES[kind]}${through === policy ? '' : ` (it weakens policy ${policy})`}.`;
}

function kindsOf(limited: Policy, other: Policy): Bypass['kind'][] {
  const contracts = limited.tokens?.map(({ address }) => address) ?? limited.receivers;
  const [needsApproval, callsFreely] = [limited.callApproval !== undefined, other.callApproval === undefined];
  const found: Partial<Record<Bypass['kind'], boolean>> = {
    unapprovedCalls: needsApproval && callsFreely && allowsSameCalls(limited, other),
    unapprovedSignatures: needsApproval && signsFor(other, contracts),
    typedData: !needsApproval && allowsPermits(other, contracts),
    contractCreation: !needsApproval && callsFreely && other.contractCreation,
    offlineSigning:
      !needsApproval &&
      callsFreely &&
      other.methods.includes('eth_signTransaction') &&
      overlap(callable(other), contracts),
    unlimitedCalls:
      (callsFreely || allowsPayments(other)) &&
      limited.tokens !== undefined &&
      other.tokens === undefined &&
      signsTransactions(other) &&
      other.selectors?.join() !== '0x' &&
      overlap(other.receivers, contracts),
    anyParties: other === limited && !needsApproval && allowsAnyParties(limited),
  };
  return (Object.keys(found) as Bypass['kind'][]).filter((kind) => found[kind]);
}

/** With its own approvers, such a policy replaces the limits and the approvers of a token rule. */
const allowsPayments = ({ selectors }: Policy): boolean =>
  overlap(selectors?.map(selectorOf), ['transfer(address,uint256)', 'mint(address,uint256)'].map(selectorOf));

/** A token rule's own calls are a deliberate exception, because they have its limits. */
function allowsSameCalls(limited: Policy, other: Policy): boolean {
  if (limited.contractCreation && other.contractCreation) return true;
  const [own, others] = [limited, other].map(({ selectors }) =>
    selectors?.filter((each) => each !== '0x').map(selectorOf),
  );
  const callsSame = own?.length !== 0 && others?.length !== 0 && overlap(own, others);
  return (
    signsTransactions(other) && other.tokens === undefined && callsSame && overlap(limited.receivers, other.receivers)
  );
}

function signsFor(
  { methods, tokens, primaryTypes, verifyingContracts }: Policy,
  contracts: readonly string[] | undefined,
): boolean {
  if (methods.some((method) => method.endsWith('_sign'))) return true;
  const signsTypedData =
    methods.includes('eth_signTypedData_v4') && (tokens === undefined || primaryTypes !== undefined);
  return signsTypedData && overlap(verifyingContracts, contracts);
}

function allowsAnyParties({ privateTransactions, tokens, selectors = [] }: Policy): boolean {
  if (!privateTransactions) return false;
  if (tokens !== undefined) return tokens.some(({ privateFor }) => privateFor === undefined);
  return selectors.some((selector) => PAYMENT_SELECTORS.includes(selectorOf(selector)));
}

function allowsPermits(policy: Policy, contracts: readonly string[] | undefined): boolean {
  const { methods, primaryTypes, verifyingContracts, tokens } = policy;
  if (!methods.includes('eth_signTypedData_v4')) return false;
  if (primaryTypes !== undefined) return primaryTypes.some((type) => MOVES_TOKENS.test(type));
  return tokens === undefined && overlap(verifyingContracts, contracts);
}

function callable({ tokens, receivers }: Policy): readonly string[] | undefined {
  return tokens?.map(({ address }) => address) ?? receivers;
}

/** An absent list contains every address. */
function overlap(one: readonly string[] | undefined, other: readonly string[] | undefined): boolean {
  if (one === undefined || other === undefined) return true;
  const lowered = new Set(one.map((address) => address.toLowerCase()));
  return other.some((address) => lowered.has(address.toLowerCase()));
}

function sharesAccount({ accounts: one }: Policy, { accounts: other }: Policy): boolean {
  return one.includes('*') || other.includes('*') || one.some((name) => other.includes(name));
}

/** A policy for some users is a deliberate exception from a policy for everyone. */
function sharesUsers(limited: Policy, { everyone, roles = [], users = [] }: Policy): boolean {
  return (
    everyone === true ||
    roles.some((role) => limited.roles?.includes(role)) ||
    users.some(({ subject }) => limited.users?.some((user) => user.subject === subject))
  );
}
