import { hash } from 'node:crypto';
import type { Policy } from '../api/policies.ts';
import type { PolicyToken } from '../api/policy-tokens.ts';
import { sortedJson } from '../base/canonical-json.ts';
import { keccak256 } from '../ethereum/keccak.ts';
import { canonicalPolicies, PoliciesInvalidError, type PolicySettings } from './document.ts';
import { localTime, minutes, type Window } from './local-time.ts';
import { type PayeeBook, payeeBook, withAddresses } from './payees.ts';
import type { MistakenRecipient } from './recipients.ts';

/** Amounts are in base units. */
export interface TokenRules {
  /** Lowercase addresses. */
  recipients?: ReadonlySet<string> | undefined;
  /** Set if `recipients` has every payee, and so grows with the list of payees. */
  hasAllPayees?: true | undefined;
  refuseRecipients?: readonly MistakenRecipient[] | undefined;
  privateFor?: ReadonlySet<string> | undefined;
  privateFrom?: string | undefined;
  maxPerTransaction?: bigint | undefined;
  maxPerDay?: bigint | undefined;
  maxPerUserAndDay?: bigint | undefined;
  approval?: { above: bigint; count: number; roles: readonly string[]; expiresAfterMinutes: number } | undefined;
  /** The complete rules of a mint, including those that it shares with transfers. */
  mint?: TokenRules | undefined;
  /** The complete rules of an allowance, whose `recipients` are the spenders. It shares the daily totals of transfers. */
  allowance?: TokenRules | undefined;
}

export interface CompiledPolicy {
  name: string;
  /** Hash of the declared policy without its name, so that a renamed policy can be recognized. */
  fingerprint: string;
  /** Names of accounts, or `*`. */
  accounts: ReadonlySet<string>;
  everyone: boolean;
  users: readonly { subject: string; issuer?: string | undefined }[];
  roles: ReadonlySet<string>;
  methods: ReadonlySet<string>;
  /** Lowercase addresses. */
  receivers?: ReadonlySet<string> | undefined;
  /** 0x and 8 hex digits, or `0x` for no data. */
  selectors?: ReadonlySet<string> | undefined;
  /** By lowercase address. */
  tokens?: ReadonlyMap<string, TokenRules> | undefined;
  contractCreation: boolean;
  privateTransactions: boolean;
  /** Lowercase addresses. */
  verifyingContracts?: ReadonlySet<string> | undefined;
  primaryTypes?: ReadonlySet<string> | undefined;
  maxValuePerTransaction?: bigint | undefined;
  maxValuePerDay?: bigint | undefined;
  maxValuePerUserAndDay?: bigint | undefined;
  valueApproval?: TokenRules['approval'];
  callApproval?: TokenRules['approval'];
  hours?: readonly Window[] | undefined;
  /** The hours as declared, for messages. */
  hoursText: string;
  timeZone: string;
}

/** One version of the complete policy list. */
export interface PolicySnapshot {
  /** SHA-256 of the policies, hex. */
  hash: string;
  /** Canonical JSON of the declared policies, which `hash` covers. */
  document: string;
  policies: readonly CompiledPolicy[];
  settings: PolicySettings;
  payees: PayeeBook;
  /** The signatures in the policies' `selectors`, by selector. */
  signatures: ReadonlyMap<string, string>;
}

/** @throws PoliciesInvalidError for what the schema cannot detect, such as an unknown time zone */
export function compilePolicies(list: readonly Policy[], settings: PolicySettings = {}): PolicySnapshot {
  const document = canonicalPolicies(list, settings);
  const payees = payeeBook(settings.payees);
  const policies = withAddresses(list, settings.payees).map((policy, at) => ({
    ...compile(policy, payees),
    fingerprint: hash('sha256', sortedJson({ ...list[at], name: undefined })).slice(0, 16),
  }));
  const declared = list.flatMap(({ selectors = [] }) => selectors.filter((text) => !text.startsWith('0x')));
  const signatures = new Map(declared.map((text) => [selectorOf(text), text]));
  return {
    hash: hash('sha256', document),
    document,
    policies,
    settings,
    payees,
    signatures,
  };
}

function compile(policy: Policy, payees: PayeeBook): Omit<CompiledPolicy, 'fingerprint'> {
  const { name, timeZone, hours = [], maxValuePerTransaction, maxValuePerDay, maxValuePerUserAndDay } = policy;
  try {
    localTime(new Date(0), timeZone);
  } catch {
    throw new PoliciesInvalidError(
      `policy ${name}: timeZone ${timeZone} does not exist; use an IANA time zone, for example Europe/Berlin or UTC`,
    );
  }
  const { callApproval, valueApproval } = policy;
  if (callApproval && valueApproval && !callApproval.roles.some((role) => valueApproval.roles.includes(role))) {
    throw new PoliciesInvalidError(
      `policy ${name}: a call that sends the coin needs both callApproval and valueApproval, which share no role; add one to both`,
    );
  }
  return {
    name,
    accounts: new Set(policy.accounts),
    everyone: policy.everyone === true,
    users: policy.users ?? [],
    roles: new Set(policy.roles),
    methods: new Set(policy.methods),
    receivers: lowered(policy.receivers),
    selectors: policy.selectors && new Set(policy.selectors.map(selectorOf)),
    tokens: policy.tokens && compileTokens(name, policy.tokens, payees),
    contractCreation: policy.contractCreation,
    privateTransactions: policy.privateTransactions,
    verifyingContracts: lowered(policy.verifyingContracts),
    primaryTypes: policy.primaryTypes && new Set(policy.primaryTypes),
    maxValuePerTransaction: amount(maxValuePerTransaction),
    maxValuePerDay: amount(maxValuePerDay),
    maxValuePerUserAndDay: amount(maxValuePerUserAndDay),
    valueApproval: compileApproval(valueApproval),
    callApproval: compileApproval(callApproval),
    hours:
      policy.hours &&
      hours.map(({ days, from, to }) => ({ days: new Set(days), from: minutes(from), to: minutes(to) })),
    hoursText: hours.map(({ days, from, to }) => `${days.join(',')} ${from}-${to}`).join('; '),
    timeZone,
  };
}

function compileTokens(policy: string, tokens: readonly PolicyToken[], payees: PayeeBook): Map<string, TokenRules> {
  const compiled = new Map<string, TokenRules>();
  for (const { address, refuseRecipients, privateFor, privateFrom, mint, spenders, ...transfer } of tokens) {
    if (compiled.has(address.toLowerCase())) {
      throw new PoliciesInvalidError(`policy ${policy}: tokens lists ${address} twice; merge the entries`);
    }
    const unknown = [...(transfer.recipients ?? []), ...(mint?.recipients ?? []), ...(spenders ?? [])].find(
      (each) => !each.startsWith('0x'),
    );
    if (unknown !== undefined) {
      throw new PoliciesInvalidError(
        `policy ${policy}: ${spenders?.includes(unknown) ? 'spenders' : 'recipients'} lists ${JSON.stringify(unknown)}, which is not in spec.payees; add the payee, or remove the recipient`,
      );
    }
    const shared = { refuseRecipients, privateFor: privateFor && new Set(privateFor), privateFrom };
    const toPayees = transfer.confirmedPayees && {
      recipients: lowered([...(transfer.recipients ?? []), ...payees.names.keys()]),
      hasAllPayees: true as const,
    };
    compiled.set(address.toLowerCase(), {
      ...shared,
      ...compileLimits(transfer),
      ...toPayees,
      allowance: spenders && {
        ...shared,
        refuseRecipients: undefined,
        ...compileLimits({ ...transfer, recipients: spenders }),
      },
      mint: mint && {
        ...shared,
        ...compileLimits({ ...mint, recipients: mint.recipients ?? transfer.recipients }),
        ...(!mint.recipients && toPayees),
      },
    });
  }
  return compiled;
}

function compileLimits(declared: NonNullable<PolicyToken['mint']>): TokenRules {
  const { recipients, maxPerTransaction, maxPerDay, maxPerUserAndDay, approval } = declared;
  return {
    recipients: lowered(recipients),
    maxPerTransaction: amount(maxPerTransaction),
    maxPerDay: amount(maxPerDay),
    maxPerUserAndDay: amount(maxPerUserAndDay),
    approval: compileApproval(approval),
  };
}

function compileApproval(approval: PolicyToken['approval']): TokenRules['approval'] {
  return approval && { ...approval, above: BigInt(approval.above) };
}

/** Returns the selector of a function signature. A selector is returned unchanged. */
export function selectorOf(text: string): string {
  if (text.startsWith('0x')) return text;
  return `0x${Buffer.from(keccak256(Buffer.from(text)).subarray(0, 4)).toString('hex')}`;
}

function lowered(addresses: readonly string[] | undefined): ReadonlySet<string> | undefined {
  return addresses && new Set(addresses.map((address) => address.toLowerCase()));
}

function amount(text: string | undefined): bigint | undefined {
  return text === undefined ? undefined : BigInt(text);
}
