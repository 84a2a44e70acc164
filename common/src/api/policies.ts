import { z } from 'zod';
import { address, dnsLabel, integer, listAtomic, listMap, listSet, NAME_LENGTH, rules, text } from './common.ts';
import { approval, callApproval, policyTokens } from './policy-tokens.ts';

/**
 * Signing policies. The HsmSigner CRD and the gateways' policy file share this schema, so gateways evaluate exactly
 * what the API server accepted.
 */

/** Methods that produce a signature. A REST transfer counts as `eth_sendTransaction`. */
export const SIGNING_METHODS = [
  'eth_sendTransaction',
  'eth_signTransaction',
  'eth_sign',
  'personal_sign',
  'eth_signTypedData_v4',
] as const;

export const WEEKDAYS = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'] as const;

/** An amount of wei as a decimal string. 78 digits hold any value below 2^256. */
const wei = rules(text(78), {
  rule: "self.matches('^(0|[1-9][0-9]*)$')",
  message:
    'must be an amount of wei as a decimal string, for example "1000000000000000000" for one coin of 18 decimals',
  check: (self) => /^(0|[1-9][0-9]*)$/.test(self),
});

/** Canonical ABI types only: `uint` would hash to a different selector than `uint256`. */
const ARRAY = '(\\[[0-9]*\\])*';
/** An elementary type, with the parentheses of the structs that it begins or ends. */
const type = `\\(*(address|bool|string|bytes[0-9]*|u?int[0-9]+)${ARRAY}(\\)${ARRAY})*`;
const SELECTOR = `^(0x([0-9a-f]{8})?|[a-zA-Z_$][a-zA-Z0-9_$]*\\((${type}(,${type})*)?\\))$`;
/** Matches text in balanced parentheses that nest at most `depth` deep. */
const enclosed = (depth: number): string => `\\((${depth > 1 ? `${enclosed(depth - 1)}|` : ''}[^()])*\\)`;
const BALANCED = `^[^()]*(${enclosed(5)})?$`;

const selector = rules(text(256), {
  rule: `self.matches(r'${SELECTOR}') && self.matches(r'${BALANCED}')`,
  message:
    'must be a function such as transfer(address,uint256) or settle((address,uint256)[]) (types in full: uint256, not uint; no names, no spaces), or 0x and 8 lower-case hex digits, or 0x for no data',
  check: (self) => new RegExp(SELECTOR).test(self) && new RegExp(BALANCED).test(self),
});

const user = z.strictObject({
  subject: text(256).describe("The `sub` claim of the token, or the claim in the issuer's `claims.subject`."),
  issuer: text(256)
    .regex(/^[^\s]+$/)
    .optional()
    .describe('The `iss` claim of the token. When absent, a user with this subject from any issuer matches.'),
});

const window = rules(
  z.strictObject({
    days: listSet(z.array(z.enum(WEEKDAYS)).min(1).max(7))
      .default([...WEEKDAYS])
      .describe('Days on which the window starts. Defaults to every day.'),
    from: text(5, 5)
      .regex(/^([01][0-9]|2[0-3]):[0-5][0-9]$/)
      .default('00:00')
      .describe('Start of the window, hh:mm.'),
    to: text(5, 5)
      .regex(/^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$/)
      .default('24:00')
      .describe(
        'End of the window, hh:mm, exclusive. 24:00 is the end of the day. A time earlier than `from` is on the next day.',
      ),
  }),
  {
    rule: 'self.from != self.to',
    message: 'from and to must differ: for the whole day, use from: "00:00" and to: "24:00", or omit both',
    check: (self) => self.from !== self.to,
  },
);

const subjectFields = ['users', 'roles', 'everyone'] as const;

export const policy = rules(
  z.strictObject({
    name: dnsLabel(63).describe('Name of the policy. It appears in error messages and in the audit log.'),
    accounts: listSet(
      z
        .array(text(NAME_LENGTH).regex(/^(\*|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$/))
        .min(1)
        .max(16),
    )
      .default(['*'])
      .describe('Names of keys in spec.keys, or `*` for all of them.'),
    users: listAtomic(z.array(user).min(1).max(32)).optional().describe('Users that the policy applies to.'),
    roles: listSet(z.array(text(128)).min(1).max(32))
      .optional()
      .describe(
        "Roles that the policy applies to: entries of the token's `roles` claim, or of the claims in the issuer's `claims.roles`, with the issuer's `rolePrefix`.",
      ),
    everyone: z
      .literal(true)
      .optional()
      .describe('Applies the policy to every user of the organization. Cannot be combined with users or roles.'),
    methods: listSet(z.array(z.enum(SIGNING_METHODS)).min(1).max(SIGNING_METHODS.length))
      .default(['eth_sendTransaction'])
      .describe('Methods that the policy allows. A transfer through the REST API counts as eth_sendTransaction.'),
    receivers: listSet(z.array(address).min(1).max(128))
      .optional()
      .describe(
        'Allowed recipient addresses. For a contract call, the recipient is the contract. If omitted, any address is allowed.',
      ),
    selectors: listSet(z.array(selector).min(1).max(32))
      .optional()
      .describe(
        'Functions that may be called. Give a signature with full type names and no parameter names, such as transfer(address,uint256) or settle((address,uint256)[]), or a selector (0x and 8 hex digits). `0x` matches a transaction without data. If omitted, any function is allowed.',
      ),
    tokens: policyTokens,
    contractCreation: z.boolean().default(false).describe('Whether contracts may be created.'),
    privateTransactions: z
      .boolean()
      .default(false)
      .describe('Whether private transactions are allowed. The other rules apply to the unencrypted payload.'),
    verifyingContracts: listSet(z.array(address).min(1).max(64))
      .optional()
      .describe(
        'Allowed values of domain.verifyingContract in typed data. If omitted, typed data may name any contract or none.',
      ),
    primaryTypes: listSet(z.array(text(128)).min(1).max(32))
      .optional()
      .describe(
        'Allowed values of primaryType in typed data. If omitted, any type is allowed, except in a policy with tokens, which then allows none.',
      ),
    maxValuePerTransaction: wei
      .optional()
      .describe(
        'Maximum cost of one transaction in wei, as a decimal string. The cost is the value plus the gas limit times the gas price.',
      ),
    maxValuePerDay: wei
      .optional()
      .describe(
        'Maximum daily spending from one account under this policy, by all users together, in wei as a decimal string. It includes value and gas. Every signed transaction counts, even if it fails or is never mined.',
      ),
    maxValuePerUserAndDay: wei
      .optional()
      .describe('Like maxValuePerDay, but counted per user. In wei, as a decimal string.'),
    valueApproval: approval
      .optional()
      .describe(
        'Makes large transfers of the native coin wait for the approval of other users. `above` is in wei, and excludes gas. A contract call or creation with more value waits too.',
      ),
    callApproval: callApproval
      .optional()
      .describe(
        'Makes every contract call and contract creation that the policy allows wait for the approval of other users. Only POST /v1/calls and POST /v1/transfers can wait.',
      ),
    hours: listAtomic(z.array(window).min(1).max(16))
      .optional()
      .describe('Time windows in which the policy allows signing. If omitted, any time is allowed.'),
    timeZone: text(64)
      .regex(/^[A-Za-z][A-Za-z0-9_+-]*(\/[A-Za-z0-9_+-]+)*$/)
      .default('UTC')
      .describe('Time zone for hours and for the daily limits, for example Europe/Berlin.'),
  }),
  {
    rule: 'has(self.everyone) ? !has(self.users) && !has(self.roles) : has(self.users) || has(self.roles)',
    message: 'must select who it applies to: set users, roles or both, or only everyone: true',
    check: (self) =>
      self.everyone === undefined
        ? subjectFields.some((field) => self[field] !== undefined)
        : self.users === undefined && self.roles === undefined,
  },
  {
    rule: "!has(self.verifyingContracts) || 'eth_signTypedData_v4' in self.methods",
    message: 'verifyingContracts applies only to typed data: add eth_signTypedData_v4 to methods, or remove the field',
    check: (self) => self.verifyingContracts === undefined || self.methods.includes('eth_signTypedData_v4'),
  },
  {
    rule: "!has(self.primaryTypes) || 'eth_signTypedData_v4' in self.methods",
    message: 'primaryTypes applies only to typed data: add eth_signTypedData_v4 to methods, or remove the field',
    check: (self) => self.primaryTypes === undefined || self.methods.includes('eth_signTypedData_v4'),
  },
  {
    rule: "!has(self.tokens) || 'eth_sendTransaction' in self.methods || 'eth_signTransaction' in self.methods",
    message: 'tokens applies only to transactions: add eth_sendTransaction to methods, or remove the field',
    check: (self) => self.tokens === undefined || self.methods.some((method) => /Transaction$/.test(method)),
  },
  {
    rule: "!has(self.valueApproval) || (!has(self.tokens) && 'eth_sendTransaction' in self.methods)",
    message: 'valueApproval needs a policy that can send the coin: one with eth_sendTransaction, and without tokens',
    check: (self) =>
      self.valueApproval === undefined || (self.tokens === undefined && self.methods.includes('eth_sendTransaction')),
  },
  {
    rule: "!has(self.callApproval) || (!has(self.tokens) && 'eth_sendTransaction' in self.methods)",
    message: 'callApproval needs a policy that can call contracts: one with eth_sendTransaction, and without tokens',
    check: (self) =>
      self.callApproval === undefined || (self.tokens === undefined && self.methods.includes('eth_sendTransaction')),
  },
  {
    rule: '!has(self.tokens) || self.privateTransactions || !self.tokens.exists(t, has(t.privateFor) || has(t.privateFrom))',
    message: 'privateFor and privateFrom allow only private payments: set privateTransactions: true, or remove them',
    check: (self) =>
      self.privateTransactions ||
      !self.tokens?.some(({ privateFor, privateFrom }) => (privateFor ?? privateFrom) !== undefined),
  },
  {
    rule: "self.methods.exists(m, m in ['eth_sendTransaction', 'eth_signTransaction']) || !(has(self.receivers) || has(self.selectors) || has(self.maxValuePerTransaction) || has(self.maxValuePerDay) || has(self.maxValuePerUserAndDay) || self.contractCreation || self.privateTransactions)",
    message:
      'receivers, selectors, values, contractCreation and privateTransactions apply only to transactions: add eth_sendTransaction to methods, or remove these fields',
    check: (self) => self.methods.some((method) => /Transaction$/.test(method)) || !hasTransactionRules(self),
  },
);

function hasTransactionRules(self: PolicyFields): boolean {
  const { receivers, selectors, maxValuePerTransaction, maxValuePerDay, maxValuePerUserAndDay } = self;
  const restrictions = [receivers, selectors, maxValuePerTransaction, maxValuePerDay, maxValuePerUserAndDay];
  return restrictions.some((field) => field !== undefined) || self.contractCreation || self.privateTransactions;
}

interface PolicyFields {
  receivers?: unknown;
  selectors?: unknown;
  maxValuePerTransaction?: unknown;
  maxValuePerDay?: unknown;
  maxValuePerUserAndDay?: unknown;
  contractCreation: boolean;
  privateTransactions: boolean;
}

export type Policy = z.output<typeof policy>;

export const policies = listMap(z.array(policy).max(32), 'name')
  .default([])
  .describe(
    'Signing policies. Once a policy names an account or `*`, a request is refused unless a policy allows it. `policyDefault` decides for the other accounts.',
  );

export const policyDefault = z
  .enum(['Allow', 'Deny'])
  .optional()
  .describe(
    'Applies to an account that no policy names. With Allow, every user of the organization may use it. With Deny, it signs nothing for users. If absent, it is Deny once the signer has a policy, and Allow until then.',
  );

export const policyStatus = z
  .object({
    hash: text(64).describe('SHA-256 of the policies and payees in spec, hex.'),
    count: integer(0, 32).describe('Number of policies.'),
    closedAccounts: listAtomic(z.array(text(63)).max(64))
      .optional()
      .describe('Active accounts that sign nothing for users, because no policy in force names them.'),
    doors: listMap(
      z
        .array(
          z.object({
            node: text(63).describe('Name of the QuorumNode or pod that runs the signing gateway.'),
            hash: text(64, 0)
              .optional()
              .describe('SHA-256 of the policies that the gateway enforces. Absent until it has loaded any.'),
            accounts: listAtomic(z.array(text(63)).max(64))
              .optional()
              .describe('Names of the active accounts that the gateway was started with.'),
            message: text(1024)
              .optional()
              .describe("Why the gateway's policies differ from spec, or why the gateway is unreachable."),
          }),
        )
        .max(256),
      'node',
    )
      .optional()
      .describe('The policies that each signing gateway has loaded.'),
  })
  .optional()
  .describe('State of the signing policies on each gateway.');
