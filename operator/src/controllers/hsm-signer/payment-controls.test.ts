import { policy } from '@quorum-operator/common/api/policies.ts';
import { findBypasses, findSplitting } from '@quorum-operator/common/policies/bypasses.ts';
import { parsePolicies, policiesHash } from '@quorum-operator/common/policies/document.ts';
import { expect, test } from 'vitest';
import { signer } from '../../../test/hsm-signer/fixtures.ts';
import { paymentWarnings, withFreeze } from './payment-controls.ts';
import { type GatewayPolicies, policyFiles, policyStatus } from './policies.ts';

const TOKEN = `0x${'c0'.repeat(20)}`;
const OTHER = `0x${'0e'.repeat(20)}`;
const TYPED = ['eth_sendTransaction', 'eth_signTypedData_v4'];
const bySelector = { name: 'pay', roles: ['payer'], receivers: [TOKEN], selectors: ['transfer(address,uint256)'] };
const byToken = { name: 'pay', roles: ['payer'], tokens: [{ address: TOKEN }] };
const callApproval = { roles: ['approver'] };
const calls = { name: 'calls', roles: ['payer'], selectors: ['pause()'], contractCreation: true, callApproval };

test.each<[string, object[], string[]]>([
  ['calls with approval', [calls, byToken], []],
  ['the same call without approval', [calls, { ...bySelector, selectors: ['pause()'] }], ['unapprovedCalls']],
  ['another call without approval', [calls, bySelector], []],
  ['typed data beside calls with approval', [{ ...calls, methods: TYPED }], ['unapprovedSignatures']],
  [
    'eth_sign beside calls with approval',
    [calls, { name: 'q', everyone: true, methods: ['eth_sign'] }],
    ['unapprovedSignatures'],
  ],
  ['approved calls of any function of the token', [{ ...calls, selectors: undefined }, byToken], ['unlimitedCalls']],
  ['selectors alone', [bySelector], []],
  ['tokens alone', [byToken], []],
  ['a policy without selectors', [{ name: 'p', everyone: true, methods: TYPED, contractCreation: true }], []],
  ['any typed data', [{ ...bySelector, methods: TYPED }], ['typedData']],
  ['typed data for the token', [{ ...bySelector, methods: TYPED, verifyingContracts: [TOKEN] }], ['typedData']],
  ['typed data for another contract', [{ ...bySelector, methods: TYPED, verifyingContracts: [OTHER] }], []],
  ['a harmless primary type', [{ ...bySelector, methods: TYPED, primaryTypes: ['Order'] }], []],
  ['a permit as primary type', [{ ...byToken, methods: TYPED, primaryTypes: ['PermitSingle'] }], ['typedData']],
  ['contract creation', [{ ...bySelector, contractCreation: true }], ['contractCreation']],
  ['private payments with any parties', [{ ...byToken, privateTransactions: true }], ['anyParties']],
  ['private transfers by selector', [{ ...bySelector, privateTransactions: true }], ['anyParties']],
  ['other private calls', [{ ...bySelector, selectors: ['set(uint256)'], privateTransactions: true }], []],
  ['fixed parties', [{ ...byToken, privateTransactions: true, tokens: [{ address: TOKEN, privateFor: [] }] }], []],
  ['offline signing', [{ ...byToken, methods: ['eth_signTransaction'] }], ['offlineSigning']],
  ['typed data in a second policy', [byToken, { name: 'q', everyone: true, methods: [TYPED[1]] }], ['typedData']],
  ['an open policy for the same role', [byToken, { name: 'q', roles: ['payer'] }], ['unlimitedCalls']],
  ['an open policy for another role', [byToken, { name: 'q', roles: ['treasurer'] }], []],
  ['a policy for another contract', [byToken, { name: 'q', everyone: true, receivers: [OTHER] }], []],
  [
    'a policy for another account',
    [
      { ...byToken, accounts: ['a'] },
      { name: 'q', everyone: true, accounts: ['b'] },
    ],
    [],
  ],
])('finds the bypasses of %s', (_, list, kinds) => {
  expect(findBypasses(list.map((each) => policy.parse(each))).map(({ kind }) => kind)).toEqual(kinds);
  const reasons = paymentWarnings(signer({ keys: [{ name: 'a' }, { name: 'b' }], policies: list })).map(
    ({ reason }) => reason,
  );
  expect(reasons).toEqual(kinds.length === 0 ? [] : ['PolicyBypassPossible']);
});

const above = (amount: string, count = 1) => ({ above: amount, count, roles: ['approver'] });
const always = { approval: above('0') };
const tier = (rules: object, name = 'pay') => ({ ...byToken, name, tokens: [{ address: TOKEN, ...rules }] });
const splitting = (list: object[]) => findSplitting(list.map((each) => policy.parse(each))).map(({ kind }) => kind);

test.each<[string, Record<string, unknown>[], string[]]>([
  ['a threshold', [{ approval: above('10') }], ['splitPayments']],
  ['a threshold below the daily limit', [{ approval: above('10'), maxPerDay: '11' }], ['splitPayments']],
  ["a threshold at the user's daily limit", [{ approval: above('10'), maxPerDay: '99', maxPerUserAndDay: '10' }], []],
  ['a daily allowance', [{ maxPerDay: '10' }, always], []],
  ['an allowance per payment', [{ maxPerTransaction: '10' }, always], ['unlimitedTier']],
  ['an unlimited allowance', [{}, always], ['unlimitedTier']],
  ['a tier that pays nothing', [{ maxPerTransaction: '0' }, always], []],
  [
    'fewer approvers for small payments',
    [{ ...always, maxPerTransaction: '10' }, { approval: above('0', 2) }],
    ['unlimitedTier'],
  ],
  ['alternative approvers', [always, { approval: above('0', 2) }], []],
  ['a trusted recipient', [{ recipients: [OTHER] }, always], []],
  ['other recipients', [{ recipients: [OTHER] }, { ...always, recipients: [TOKEN] }], []],
])('finds whether splitting defeats %s, for transfers, mints and the coin', (_, tiers, kinds) => {
  const forCoin = (rules: Record<string, unknown>) => ({
    name: 'coin',
    roles: ['payer'],
    receivers: rules.recipients,
    valueApproval: rules.approval,
    maxValuePerTransaction: rules.maxPerTransaction,
    maxValuePerDay: rules.maxPerDay,
    maxValuePerUserAndDay: rules.maxPerUserAndDay,
  });
  expect(splitting(tiers.map((rules) => tier(rules)))).toEqual(kinds);
  expect(splitting(tiers.map((mint) => tier({ mint })))).toEqual(kinds);
  expect(splitting(tiers.map(forCoin))).toEqual(kinds);
});

test.each([{ roles: ['treasurer'] }, { accounts: ['b'] }, { tokens: [{ address: OTHER }] }])(
  'takes a policy with %j for no tier',
  (other) => {
    expect(
      splitting([
        { ...tier(always), accounts: ['a'] },
        { ...byToken, ...other },
      ]),
    ).toEqual([]);
  },
);

test('names both tiers and the token, although one tier names its recipient as a payee', () => {
  const policies = [tier({ recipients: ['Acme'] }, 'small'), tier({ ...always, recipients: [OTHER] })];
  expect(paymentWarnings(signer({ policies, payees: [{ name: 'Acme', address: OTHER }] }))).toMatchObject([
    {
      reason: 'PolicyBypassPossible',
      message: `Policy small, for transfers of ${TOKEN}, allows any number of payments with fewer approvals; set a daily limit (it weakens policy pay).`,
    },
  ]);
});

const gateway = (controls?: object): GatewayPolicies => ({
  node: 'n',
  signing: { accounts: [], hsmReady: true, ...(controls && { controls }) },
});

test('writes settings to the ConfigMap only if they differ from the defaults, and hashes them', () => {
  const written = (spec: Record<string, unknown>) => policyFiles(signer(spec).spec)['policies.json']!;
  expect(written({ policyDefault: 'Allow', audit: { recordPrivateTransfers: false } })).toBe(
    '{"policies":[],"version":1}\n',
  );
  expect(parsePolicies(written({ policyDefault: 'Deny' })).settings).toEqual({ policyDefault: 'Deny' });
  expect(policyStatus(signer({ policyDefault: 'Deny' }), []).hash).not.toBe(policyStatus(signer(), []).hash);
});

test('names the accounts that the policies in force close, and hashes Allow', () => {
  const keys = [{ name: 'default' }, { name: 'reserve' }, { name: 'old', retired: true }];
  const spec = { keys, policies: [{ name: 'payments', accounts: ['default'], everyone: true }] };
  const [implicit, open] = [signer(spec), signer({ ...spec, policyDefault: 'Allow' })];
  const { hash, closedAccounts } = policyStatus(implicit, []);
  expect([hash, closedAccounts]).toEqual([policiesHash(implicit.spec.policies), ['reserve']]);
  expect(policyStatus(open, []).closedAccounts).toBeUndefined();
  expect(policyStatus(open, []).hash).not.toBe(hash);
  // The administrator quorum has not confirmed Allow, or the first policy.
  const enforcing = (closed: string[]) => [
    { node: 'one', policies: { hash: 'other', count: 1, closedAccounts: closed } },
  ];
  expect(policyStatus(open, enforcing(['reserve'])).closedAccounts).toEqual(['reserve']);
  expect(policyStatus(implicit, enforcing([])).closedAccounts).toBeUndefined();
});

test('reports a freeze until a gateway that has read the database reports none', () => {
  const account = { name: 'default', address: `0x${'AB'.repeat(20)}`, publicKey: '0x04', keyId: '01' };
  const since = '2026-01-07T12:00:00.000Z';
  const frozen = withFreeze(account, signer(), [
    gateway({ frozen: [{ address: account.address.toLowerCase(), since }] }),
  ]);
  expect(frozen.frozenSince).toBe(since);
  expect(paymentWarnings(signer(), [frozen])).toMatchObject([{ status: 'False', reason: 'AccountFrozen' }]);
  const reported = { ...signer(), status: { accounts: [frozen] } };
  expect(withFreeze(account, reported, [gateway({}), gateway()]).frozenSince).toBe(since);
  expect(withFreeze(account, reported, [gateway({ frozen: [] })]).frozenSince).toBeUndefined();
});

test('warns of a token policy without a limit in wei only where gas has a price', () => {
  const reasonsOf = (rules: object, gasHasPrice: boolean) =>
    paymentWarnings(signer({ policies: [policy.parse(rules)] }), [], [], gasHasPrice).map(({ reason }) => reason);
  expect(reasonsOf(byToken, true)).toEqual(['PolicyBypassPossible']);
  expect(reasonsOf({ ...byToken, maxValuePerDay: '1' }, true)).toEqual([]);
  expect(reasonsOf({ name: 'coin', everyone: true, valueApproval: above('0') }, true)).toEqual([
    'PolicyBypassPossible',
  ]);
  expect(reasonsOf(byToken, false)).toEqual([]);
});

test('names the stuck nonce and the command that replaces it', () => {
  const gateways = [6, 7].map((nonce) => ({ signing: { stuck: [{ address: OTHER, nonce }] } }) as GatewayPolicies);
  expect(paymentWarnings(signer(), [], gateways, true)).toMatchObject([
    { reason: 'TransactionStuck', message: expect.stringContaining(`kubectl quorum replace ${OTHER}:7 `) },
  ]);
});
