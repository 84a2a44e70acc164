/** The reads of the history that `storeHistory` stores. */
import { policy } from '@quorum-operator/common/api/policies.ts';
import { compilePolicies } from '@quorum-operator/common/policies/compile.ts';
import type { Store } from '../../src/adapters/store/store.ts';
import type { ApprovalContext } from '../../src/features/approvals/context.ts';
import type { ApprovalPage } from '../../src/features/approvals/list-rows.ts';
import type { Page } from '../../src/features/payments/history-rows.ts';
import { PolicyEngine } from '../../src/features/policies/engine.ts';
import { ACCOUNTS, hexOf, TOKENS } from './history-fixture.ts';

const to = (...payees: number[]) => ({
  organization: 'o',
  windows: payees.map((n) => ({ address: hexOf(4096 + n), from: 0 })),
});
const search = (text: string, ...payees: number[]) => ({ search: { text, ...to(...payees) } });
const daysAgo = (days: number): string => new Date(Date.now() - days * 86_400_000).toISOString();

/** `owner` is the subject of a caller who sees only their own. */
export const PAYMENT_FILTERS: Record<string, Omit<Page, 'limit'> & { owner?: string }> = {
  everything: {},
  payments: { payments: true },
  'own payments': { owner: 'clerk1', payments: true },
  'own payments, of few': { owner: 'temp', payments: true },
  'own approvals': { owner: 'approver1', approver: 'approver1', payments: true },
  'own payments with an approver': { owner: 'clerk1', approver: 'approver1' },
  'own search': { owner: 'clerk1', payments: true, ...search('absent') },
  'a period': { payments: true, since: daysAgo(12), until: daysAgo(8) },
  'usual user': { user: 'clerk2' },
  'rare user': { user: 'temp' },
  'absent user': { user: 'nobody' },
  'usual account': { account: ACCOUNTS.usual },
  'rare account': { account: ACCOUNTS.rare },
  'unused account': { account: ACCOUNTS.unused },
  'usual token': { token: TOKENS.usual },
  'rare token': { token: TOKENS.rare },
  'absent token': { token: hexOf(1) },
  coin: { token: 'native' },
  transfers: { operation: 'transfer' },
  mints: { operation: 'mint' },
  recipient: { recipient: hexOf(4097) },
  'absent recipient': { recipient: hexOf(1) },
  payee: { payee: to(1, 2) },
  amount: { amount: '101' },
  'absent amount': { amount: '7' },
  'usual amounts': { minAmount: '110', maxAmount: '170' },
  'large amounts': { minAmount: '1000000' },
  'absent amounts': { maxAmount: '0' },
  reference: { reference: 'INV-0007919' },
  'absent reference': { reference: 'absent' },
  'usual approver': { approver: 'approver1' },
  'rare approver': { approver: 'deputy' },
  'absent approver': { approver: 'nobody' },
  'old version': { policyVersion: 'V2' },
  'rare version': { policyVersion: 'rare' },
  ...Object.fromEntries(
    (['accepted', 'signed', 'sent', 'mined', 'replaced', 'failed'] as const).map((state) => [state, { state }]),
  ),
  'search for a usual text': search('inv'),
  'search for one reference': search('v-0007919'),
  'search for an absent number': search('INV-9999'),
  'search for two absent letters': search('zq'),
  'search for one rare letter': search('ё'),
  'search in another case': search("ЁЛКА'S \\"),
  'search for a letter whose capital is two letters': search('aße'),
  'search for operators': search("'&|!:*("),
  'search for payees': search('acme', 1, 2, 3),
  'search for all payees': search('acme', ...Array(37).keys()),
  'usual token and rare approver': { token: TOKENS.usual, approver: 'deputy' },
  'usual user and rare account': { user: 'clerk4', account: ACCOUNTS.rare, payments: true },
  'usual token, user and state': { token: TOKENS.usual, user: 'clerk2', state: 'mined' },
};

const viewer = (subject: string, ...roles: string[]) => ({ viewer: { issuer: 'idp', subject, roles } });

export const APPROVAL_FILTERS: Record<string, Partial<ApprovalPage>> = {
  all: {},
  calls: { kind: 'call' },
  ...Object.fromEntries(
    (['pending', 'signed', 'rejected', 'withdrawn', 'expired'] as const).map((state) => [state, { state }]),
  ),
  'usual requester': viewer('clerk2'),
  'rare requester': viewer('temp'),
  'user without requests': viewer('nobody', 'staff'),
  'usual role': viewer('new', 'small'),
  'usual role, pending': { ...viewer('new', 'small'), state: 'pending' },
  'usual role, expired': { ...viewer('new', 'small'), state: 'expired' },
  'role of a higher tier': viewer('new', 'large'),
  'role of a higher tier, signed': { ...viewer('new', 'large'), state: 'signed' },
  'role that a policy change gave a rare token': viewer('new', 'treasurer'),
  'role that a policy change took the coin from': viewer('new', 'coin'),
  'role of calls': viewer('new', 'calls'),
  'role of a removed policy': viewer('new', 'removed'),
  'usual voter without the role': viewer('approver1'),
  'rare voter without the role': viewer('deputy'),
};

const approval = (role: string) => ({ count: 1, roles: [role] });
const POLICIES = [
  // The daily limit passes some pending requests to the higher tier.
  {
    name: 'small',
    tokens: [{ address: TOKENS.usual, maxPerTransaction: '1000', maxPerDay: '130', approval: approval('small') }],
  },
  { name: 'large', tokens: [{ address: TOKENS.usual, approval: approval('large') }] },
  { name: 'bonds', tokens: [{ address: TOKENS.rare, approval: approval('treasurer') }] },
  { name: 'coin', valueApproval: approval('cashier') },
  { name: 'calls', receivers: [hexOf(1)], callApproval: approval('calls') },
];
const snapshot = compilePolicies(POLICIES.map((each) => policy.parse({ everyone: true, ...each })));
const accounts = Object.entries(ACCOUNTS).map(([name, address]) => ({ name, address }));

/** Has what `visibleApprovals` needs. */
export const approvalContext = (store: Store): ApprovalContext =>
  ({
    store,
    accounts: { known: () => accounts, lineage: (key: object) => [key], payers: (key: object) => [key] },
    units: { read: async () => undefined, known: () => undefined },
    policies: {
      engine: new PolicyEngine(() => ({ ...snapshot, accounts: { active: Object.keys(ACCOUNTS), retired: [] } })),
    },
  }) as unknown as ApprovalContext;

export const approvalPage = (filters: Partial<ApprovalPage>): ApprovalPage => ({
  addresses: Object.values(ACCOUNTS),
  viewer: undefined,
  state: undefined,
  kind: 'any',
  before: undefined,
  limit: 11,
  ...filters,
});
