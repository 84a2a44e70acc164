import { policy } from '@quorum-operator/common/api/policies.ts';
import { compilePolicies } from '@quorum-operator/common/policies/compile.ts';
import type { PolicySettings } from '@quorum-operator/common/policies/document.ts';
import { expect, test } from 'vitest';
import { mintData, tokenCallData, transferData } from '../../adapters/geth/erc20.ts';
import type { Intent, TransactionIntent } from '../../base/intent.ts';
import { paymentOf } from './disclosure.ts';
import { PolicyEngine } from './engine.ts';

const TOKEN = `0x${'c0'.repeat(20)}`;
const PAYEE = `0x${'ab'.repeat(20)}`;
const OTHER = `0x${'0e'.repeat(20)}`;
const account = { name: 'default', address: `0x${'ac'.repeat(20)}` };
const alice = { identity: { issuer: 'i', subject: 'alice', roles: ['payer'] } };
const upper = (address: string) => `0x${address.slice(2).toUpperCase()}`;

const send = (amount = 5n, changes: Partial<TransactionIntent> = {}): TransactionIntent => ({
  kind: 'transaction',
  method: 'eth_sendTransaction',
  to: TOKEN,
  value: 0n,
  data: transferData(PAYEE, amount),
  private: false,
  ...changes,
});
const typed = (primaryType: string, verifyingContract?: string): Intent => ({
  kind: 'typed-data',
  method: 'eth_signTypedData_v4',
  primaryType,
  verifyingContract,
});
const payments = (rules: object = {}, more: object = {}) => ({
  name: 'payments',
  roles: ['payer'],
  privateTransactions: true,
  methods: ['eth_sendTransaction', 'eth_signTypedData_v4'],
  tokens: [{ address: upper(TOKEN), ...rules }],
  ...more,
});

function engine(list: object[], settings?: PolicySettings): PolicyEngine {
  const snapshot = compilePolicies(
    list.map((each) => policy.parse(each)),
    settings,
  );
  return new PolicyEngine(() => ({ ...snapshot, accounts: { active: ['default'], retired: [] } }));
}

function outcome(list: object[], intent: Intent, settings?: PolicySettings): string {
  const { verdict } = engine(list, settings).check(alice, account, intent);
  if (verdict.kind === 'refused') return verdict.refusals[0]!.rule;
  return verdict.permits[0]!.approval === undefined ? 'allowed' : 'needs approval';
}

const data = transferData(PAYEE, 5n);
const withReference = tokenCallData({ recipient: PAYEE, amount: 5n }, 'INV-1');

test.each([
  [{}, 'allowed'],
  [{ maxPerTransaction: '4' }, 'maxPerTransaction'],
  [{ recipients: [OTHER] }, 'recipients'],
  [{ approval: { roles: ['approver'] } }, 'needs approval'],
])('applies the rule %j to a transfer with a reference: %s', (rules, expected) => {
  expect(outcome([payments(rules)], send(5n, { data: withReference }))).toBe(expected);
});

test.each<[string, Intent]>([
  ['approve', send(5n, { data: `0x095ea7b3${data.slice(10)}` })],
  ['transferFrom', send(5n, { data: `0x23b872dd${data.slice(10)}${'00'.repeat(32)}` })],
  ['a mint', send(5n, { data: mintData(PAYEE, 5n) })],
  ['a short transfer', send(5n, { data: data.slice(0, -2) })],
  ['a transfer with extra bytes', send(5n, { data: `${data}${'0e'.repeat(20)}` })],
  ['a transfer with a padded address', send(5n, { data: `0xa9059cbb01${data.slice(12)}` })],
  ['an address after a reference', send(5n, { data: withReference + OTHER.slice(2) })],
  ['a reference that ends in an address', send(5n, { data: withReference.slice(0, -40) + OTHER.slice(2) })],
  ['a mint with a reference', send(5n, { data: `0x40c10f19${withReference.slice(10)}` })],
  ['a call without data', send(5n, { data: '0x' })],
  ['a transfer that also sends the coin', send(5n, { value: 1n })],
  ['another token', send(5n, { to: OTHER })],
  ['the native coin', send(5n, { to: PAYEE, data: '0x', value: 1n })],
  ['a permit', typed('Permit', TOKEN)],
  ['a permit for another contract', typed('PermitSingle', OTHER)],
])('refuses %s under a policy with tokens', (_, intent) => {
  expect(outcome([payments()], intent)).toBe('tokens');
});

test('applies recipients and limits inclusively, in any case of an address, and to private payloads', () => {
  const limit = String(2n ** 200n);
  for (const rule of ['maxPerTransaction', 'maxPerDay', 'maxPerUserAndDay']) {
    const list = [payments({ recipients: [upper(PAYEE)], [rule]: limit })];
    for (const isPrivate of [false, true]) {
      expect(outcome(list, send(2n ** 200n, { private: isPrivate }))).toBe('allowed');
      expect(outcome(list, send(2n ** 200n + 1n, { private: isPrivate }))).toBe(rule);
      expect(outcome(list, send(1n, { data: transferData(OTHER, 1n), private: isPrivate }))).toBe('recipients');
    }
  }
});

test('allows only the listed primary types, and never for a token of the policy', () => {
  const list = [payments({}, { primaryTypes: ['Order', 'Permit'] })];
  expect(outcome(list, typed('Order', OTHER))).toBe('allowed');
  expect(outcome(list, typed('Mail', OTHER))).toBe('primaryTypes');
  expect(outcome(list, typed('Permit', TOKEN))).toBe('tokens');
  expect(outcome([payments({}, { tokens: undefined, primaryTypes: ['Order'] })], typed('Permit'))).toBe('primaryTypes');
});

test('requires approval above the threshold, and counts only approvers with a listed role', () => {
  const list = [payments({ approval: { above: '5', count: 2, roles: ['approver'] } })];
  const approvedBy = (...roles: string[]) =>
    send(6n, {
      approval: { id: 'a', approvers: roles.map((role) => ({ issuer: 'i', subject: role, roles: [role] })) },
    });
  expect(outcome(list, send(5n))).toBe('allowed');
  expect(outcome(list, send(6n))).toBe('needs approval');
  expect(outcome(list, approvedBy('approver', 'payer'))).toBe('needs approval');
  expect(outcome(list, approvedBy('approver', 'approver'))).toBe('allowed');
  expect(outcome([...list, payments({ maxPerDay: '10' }, { name: 'petty-cash' })], send(6n))).toBe('allowed');
});

test('refuses an unnamed account once there is a policy, unless policyDefault is Allow', () => {
  const list = [payments({}, { accounts: ['treasury'] })];
  expect(outcome([], send())).toBe('allowed');
  expect(outcome(list, send())).toBe('policyDefault');
  expect(outcome(list, send(), { policyDefault: 'Allow' })).toBe('allowed');
  expect(outcome(list, send(), { policyDefault: 'Deny' })).toBe('policyDefault');
  expect(outcome([payments()], send(), { policyDefault: 'Deny' })).toBe('allowed');
});

test('rejects a token that is listed twice in different case', () => {
  expect(() => engine([payments({}, { tokens: [{ address: TOKEN }, { address: upper(TOKEN) }] })])).toThrow(/twice/);
});

test.each<[string, object, PolicySettings, object | undefined]>([
  ['only the token under recipients', { recipients: [PAYEE] }, {}, { token: TOKEN }],
  ['only the token under a limit', { maxPerDay: '9' }, {}, { token: TOKEN }],
  ['only the token under approval', { approval: { roles: ['a'] } }, {}, { token: TOKEN }],
  ['the terms after an opt-in', {}, { recordPrivateTransfers: true }, { token: TOKEN, recipient: PAYEE, amount: '5' }],
])('records of a private transfer %s', (_, rules, settings, expected) => {
  const intent = send(5n, { private: true });
  expect(paymentOf(intent, engine([payments(rules)], settings).disclosure(alice, account, intent))).toEqual(expected);
});

const ZERO = `0x${'00'.repeat(20)}`;
const mint = (amount: bigint, recipient = PAYEE) => send(amount, { data: mintData(recipient, amount) });

test.each([
  ['TokenContract', TOKEN, 'refuseRecipients'],
  ['ZeroAddress', ZERO, 'refuseRecipients'],
  ['OwnAccount', account.address, 'allowed'],
])('refuses the recipient %s only where the rule lists it', (kind, recipient, ofMint) => {
  const list = [payments({ refuseRecipients: [kind], mint: {} })];
  const payTo = (to: string) => send(5n, { data: transferData(to, 5n) });
  const refused = [TOKEN, ZERO, account.address, PAYEE].filter((to) => outcome(list, payTo(to)) === 'refuseRecipients');
  expect(refused).toEqual([recipient]);
  expect(outcome(list, mint(5n, recipient))).toBe(ofMint);
  expect(outcome([payments()], payTo(recipient))).toBe('allowed');
});

test.each<[string, object, Intent, string]>([
  ['above the limits of transfers', { maxPerDay: '1', approval: { roles: ['a'] }, mint: {} }, mint(5n), 'allowed'],
  ['at its limit', { mint: { maxPerTransaction: '5' } }, mint(5n), 'allowed'],
  ['above its limit', { mint: { maxPerTransaction: '5' } }, mint(6n), 'mint.maxPerTransaction'],
  ["above a user's daily limit", { mint: { maxPerUserAndDay: '5' } }, mint(6n), 'mint.maxPerUserAndDay'],
  ['above its threshold', { mint: { approval: { above: '5', roles: ['a'] } } }, mint(6n), 'needs approval'],
  ["outside the token's recipients", { recipients: [OTHER], mint: {} }, mint(5n), 'recipients'],
  ['within its own recipients', { recipients: [OTHER], mint: { recipients: [PAYEE] } }, mint(5n), 'allowed'],
  ["without the token's parties", { privateFor: [], mint: {} }, mint(5n), 'privateFor'],
  ['with extra bytes', { mint: {} }, send(5n, { data: `${mintData(PAYEE, 5n)}00` }), 'tokens'],
  ['that sends the coin', { mint: {} }, { ...mint(5n), value: 1n }, 'tokens'],
])('decides on a mint %s', (_, rules, intent, expected) => {
  expect(outcome([payments(rules)], intent)).toBe(expected);
});

const recorded = (rules: object, intent: Intent) =>
  paymentOf(intent, engine([payments(rules)]).disclosure(alice, account, intent));

test('records a mint that sends the coin as a payment of the coin', () => {
  expect(recorded({}, { ...mint(5n), value: 7n })).toEqual({ amount: '7', recipient: TOKEN });
});

const key = (fill: number) => Buffer.alloc(32, fill).toString('base64');
const [OWN, BRAVO, CHARLIE, UNKNOWN] = [key(1), key(2), key(3), key(4)];
const privately = (privateFor: string[], privateFrom = OWN) =>
  send(5n, { private: true, parties: { privateFor, privateFrom } });

test.each<[string, Intent, string]>([
  ['the parties in another order', privately([CHARLIE, BRAVO]), 'allowed'],
  ['no party', privately([]), 'privateFor'],
  ['one party twice', privately([BRAVO, BRAVO]), 'privateFor'],
  ['a replaced party', privately([BRAVO, UNKNOWN]), 'privateFor'],
  ['an additional party', privately([BRAVO, CHARLIE, UNKNOWN]), 'privateFor'],
  ['a public transaction', send(), 'privateFor'],
  ['eth_signTransaction', { ...privately([BRAVO, CHARLIE]), method: 'eth_signTransaction' }, 'privateFor'],
  ['another sender', privately([BRAVO, CHARLIE], UNKNOWN), 'privateFrom'],
])('decides on %s under a rule that fixes the parties', (_, intent, expected) => {
  const methods = ['eth_sendTransaction', 'eth_signTransaction'];
  expect(outcome([payments({ privateFor: [BRAVO, CHARLIE], privateFrom: OWN }, { methods })], intent)).toBe(expected);
});

test('records the parties only after an opt-in, and nothing of a private transfer that no token rule covers', () => {
  const intent = privately([BRAVO]);
  expect(recorded({ privateFor: [BRAVO] }, intent)).toEqual({ token: TOKEN });
  expect(paymentOf(intent, 'terms')).toMatchObject({ privateFor: [BRAVO], privateFrom: OWN });
  expect(recorded({}, { ...intent, to: OTHER })).toBeUndefined();
});

test('adds no default to a token rule, which would change the hash of confirmed policies', () => {
  const [{ tokens }] = JSON.parse(engine([payments()]).snapshot()!.document);
  expect(tokens).toEqual([{ address: upper(TOKEN) }]);
});

const revocation = `0x095ea7b3${transferData(OTHER, 0n).slice(10)}`;

test.each<[string, object, Partial<TransactionIntent>]>([
  ['allowed', { recipients: [PAYEE], maxPerDay: '1', approval: { roles: ['approver'] } }, {}],
  ['tokens', {}, { data: `${revocation}00` }],
  ['tokens', {}, { data: `${revocation.slice(0, -1)}1` }],
  ['tokens', {}, { to: OTHER }],
  ['tokens', {}, { value: 1n }],
  ['privateFor', { privateFor: [`${'A'.repeat(43)}=`] }, {}],
])('approve(spender, 0) gives %s under %j (case %#)', (expected, rules, changes) => {
  expect(outcome([payments(rules)], send(0n, { data: revocation, ...changes }))).toBe(expected);
});

const coin = (value: bigint, changes: Partial<TransactionIntent> = {}) =>
  send(0n, { to: PAYEE, data: '0x', value, ...changes });
const coinPolicy = {
  name: 'coin',
  roles: ['payer'],
  contractCreation: true,
  valueApproval: { above: '5', roles: ['approver'] },
};
const repricing = (isApproved: boolean) => ({ replaces: { addedCost: 1n, feeOnly: false, isApproved } });

test.each([
  ['the threshold plus gas', 'allowed', coin(5n, { cost: 9n })],
  ['more than the threshold', 'needs approval', coin(6n)],
  ['a token call with value', 'needs approval', send(1n, { value: 6n })],
  ['a creation with value', 'needs approval', coin(6n, { to: undefined })],
  ['a small row of a large file', 'needs approval', coin(1n, { file: { total: 6n, rows: 1 } })],
  ['a file of tokens', 'allowed', send(6n, { file: { total: 6n, rows: 1 } })],
  ['repricing an unapproved transfer', 'needs approval', coin(6n, repricing(false))],
  ['repricing an approved transfer', 'allowed', coin(6n, repricing(true))],
])('applies valueApproval to %s: %s', (_, expected, intent) => {
  expect(outcome([coinPolicy], intent)).toBe(expected);
});

test('prefers the approval tier with the lower limit in wei for the coin', () => {
  const lower = { ...coinPolicy, name: 'lower', maxValuePerDay: '10' };
  expect(engine([coinPolicy, lower]).check(alice, account, coin(6n)).verdict).toMatchObject({
    permits: [{ policy: 'lower' }, { policy: 'coin' }],
  });
});

const allow = (spender: string, amount: bigint) =>
  send(0n, { data: `0x095ea7b3${transferData(spender, amount).slice(10)}` });
const approval = { above: '10', roles: ['approver'] };

test.each<[object, Intent, string]>([
  [{}, allow(PAYEE, 1n), 'tokens'],
  [{ spenders: [OTHER] }, allow(PAYEE, 1n), 'spenders'],
  [{ spenders: [OTHER], maxPerTransaction: '0', approval: { ...approval, above: '0' } }, allow(PAYEE, 0n), 'allowed'],
  [{ spenders: [upper(PAYEE)], recipients: [OTHER], approval }, allow(PAYEE, 10n), 'allowed'],
  [{ spenders: [PAYEE], approval }, allow(PAYEE, 11n), 'needs approval'],
  [{ spenders: [PAYEE], maxPerTransaction: '10' }, allow(PAYEE, 11n), 'maxPerTransaction'],
  [{ spenders: [PAYEE], privateFor: [] }, allow(PAYEE, 1n), 'privateFor'],
  [{ spenders: [PAYEE] }, { ...allow(PAYEE, 1n), data: `${allow(PAYEE, 1n).data}00` }, 'tokens'],
  [{ spenders: [PAYEE], recipients: [OTHER] }, send(), 'recipients'],
])('under the rule %j, allowance %# is decided by: %s', (rules, intent, expected) => {
  expect(outcome([payments(rules)], intent)).toBe(expected);
});

const contracts = { name: 'calls', roles: ['payer'], contractCreation: true, callApproval: { roles: ['approver'] } };

test.each<[string, Intent, string]>([
  ['a call', allow(PAYEE, 0n), 'needs approval'],
  ['a call of one byte', send(0n, { data: '0x00' }), 'needs approval'],
  ['a creation without code', send(0n, { to: undefined, data: '0x' }), 'needs approval'],
  ['a transfer of the coin', send(0n, { data: '0x', value: 1n }), 'allowed'],
])('under callApproval, decides %s', (_, intent, expected) => {
  expect(outcome([contracts], intent)).toBe(expected);
});
