import { policy } from '@quorum-operator/common/api/policies.ts';
import { compilePolicies } from '@quorum-operator/common/policies/compile.ts';
import { expect, test } from 'vitest';
import { tokenCallData } from '../../adapters/geth/erc20.ts';
import type { Intent } from '../../base/intent.ts';
import { spentOf } from './carry-over.ts';
import { scopeOf } from './check.ts';
import { type Budget, limitsOf } from './limits.ts';
import { DaySpending } from './spending.ts';
import type { Charge } from './spending-rows.ts';

const [TOKEN, OTHER] = ['70', '71'].map((byte) => `0x${byte.repeat(20)}`) as [string, string];
const NOON = '2026-01-07T12:00:00Z';
const alice = { identity: { issuer: 'sso', subject: 'alice', roles: ['payer', 'clerk'] } };

type Declared = { name: string };
const rule = (name: string, limits: object, more: object = {}): Declared => ({
  ...{ name, roles: ['payer'], tokens: [{ address: TOKEN, ...limits }] },
  ...more,
});
const low = (name = 'low', more?: object) => rule(name, { maxPerDay: '900' }, more);
const high = (name = 'high', more?: object) => rule(name, { maxPerDay: '9000' }, more);

/** Returns each policy's budgets for a transfer by alice. */
function budgetsOf(list: Declared[], amount: bigint, at: string): Budget[] {
  const snapshot = compilePolicies(list.map((each) => policy.parse(each)));
  const scope = scopeOf(snapshot, alice, { name: 'default' }, new Date(at));
  const data = tokenCallData({ recipient: OTHER, amount });
  const intent: Intent = {
    kind: 'transaction',
    method: 'eth_sendTransaction',
    to: TOKEN,
    value: 0n,
    data,
    private: false,
  };
  return scope.ofUser.flatMap((each) => limitsOf(each, intent, scope) as Budget[]);
}

/** Pays 100 under the policy `low`, and 5,000 under `high`. */
function paidUnder(list: Declared[], at = NOON): Charge[] {
  const spending = new DaySpending({ query: async () => [] }, '');
  return Object.entries({ low: 100n, high: 5_000n }).flatMap(([name, amount]) => {
    spending.charge(name, { rule: '', budgets: budgetsOf(list, amount, at).filter((each) => each.policy === name) });
    return spending.chargesOf(name);
  });
}

const totals = (list: Declared[], charges: Charge[], at = NOON) =>
  Object.fromEntries(budgetsOf(list, 1n, at).map((budget) => [budget.policy, Number(spentOf(budget, charges))]));

test.each<[string, Declared[], Record<string, number>]>([
  ['a new order', [high(), low()], { low: 100, high: 5_000 }],
  [
    'new limits for both',
    [rule('low', { maxPerDay: '1' }), rule('high', { maxPerDay: '2' })],
    { low: 100, high: 5_000 },
  ],
  ['a rename', [low('a'), high()], { a: 100, high: 5_000 }],
  ['a rename of both', [low('a'), high('b')], { a: 100, b: 5_000 }],
  ['a rename with another limit', [rule('a', { maxPerDay: '950' }), high()], { a: 100, high: 5_000 }],
  ['swapped names', [low('high'), high('low')], { low: 5_100, high: 5_100 }],
  ['a deletion', [low()], { low: 100 }],
  ['a further policy', [low(), high(), low('copy')], { low: 100, high: 5_000, copy: 0 }],
  ['a merge', [rule('high', { maxPerDay: '9900' })], { high: 5_100 }],
  [
    'a split into two new policies',
    [rule('a', { maxPerDay: '450' }), rule('b', { maxPerDay: '450' }, { roles: ['clerk'] }), high()],
    { a: 100, b: 100, high: 5_000 },
  ],
  [
    'a role that moves to a new policy',
    [low('low', { roles: ['intern'] }), low('a', { roles: ['payer', 'other'] }), high()],
    { a: 100, high: 5_000 },
  ],
  [
    'an account that moves to a new policy',
    [low('low', { accounts: ['vault'] }), low('a', { accounts: ['default'] }), high()],
    { a: 100, high: 5_000 },
  ],
  [
    'a token that moves to a new policy',
    [rule('low', { address: OTHER, maxPerDay: '900' }), rule('a', { maxPerDay: '800' }), high()],
    { a: 100, high: 5_000 },
  ],
  [
    'a limit per user in place of a shared one',
    [rule('low', { maxPerUserAndDay: '900' }), high()],
    { low: 100, high: 5_000 },
  ],
])('keeps the totals after %s', (_, edited, expected) => {
  expect(totals(edited, paidUnder([low(), high()]))).toEqual(expected);
});

test("moves a user's total to the existing policy that takes over the user", () => {
  const own = (name: string, roles: string[]) => rule(name, { maxPerUserAndDay: '900' }, { roles });
  const charges = paidUnder([own('low', ['payer']), own('other', ['intern'])]);
  expect(totals([own('low', ['nurse']), own('other', ['intern', 'payer'])], charges)).toEqual({ other: 100 });
});

test('counts a total without a basis by its name, and against every policy once that name is gone', () => {
  const stored = paidUnder([low(), high()]).map(({ basis, at, ...total }) => total);
  expect(totals([low(), high()], stored)).toEqual({ low: 100, high: 5_000 });
  expect(totals([low('a'), high()], stored)).toEqual({ a: 100, high: 5_100 });
});

test.each([
  { timeZone: 'UTC', paid: NOON, at: '2026-01-08T00:00:00Z', spent: 0 },
  // The day begins at 10:00 UTC.
  { timeZone: 'Pacific/Kiritimati', paid: '2026-01-07T09:00:00Z', at: NOON, spent: 100 },
  { timeZone: 'Pacific/Kiritimati', paid: '2026-01-07T09:00:00Z', at: '2026-01-08T00:00:00Z', spent: 0 },
  { timeZone: 'Pacific/Kiritimati', paid: NOON, at: '2026-01-08T09:00:00Z', spent: 100 },
  { timeZone: 'Pacific/Kiritimati', paid: NOON, at: '2026-01-08T10:00:00Z', spent: 0 },
])('counts $spent in $timeZone at $at of what was paid under UTC at $paid', ({ timeZone, paid, at, spent }) => {
  expect(totals([low('low', { timeZone })], paidUnder([low()], paid), at)).toEqual({ low: spent });
});
