import { policy } from '@quorum-operator/common/api/policies.ts';
import { COIN } from '@quorum-operator/common/ethereum/amounts.ts';
import { compilePolicies } from '@quorum-operator/common/policies/compile.ts';
import { describe, expect, test } from 'vitest';
import type { z } from 'zod';
import type { Intent } from '../../base/intent.ts';
import { checkPolicies, type PolicyVerdict } from './check.ts';

const CONTRACT = `0x${'c0'.repeat(20)}`;
const OTHER = `0x${'0e'.repeat(20)}`;
const TRANSFER = `0xa9059cbb${'00'.repeat(64)}`;
const account = { name: 'default', address: `0x${'11'.repeat(20)}`, keyId: '01' };
const alice = { identity: { issuer: 'https://login.alpha.example', subject: 'alice', roles: ['payer'] } };
const bob = { identity: { issuer: 'https://login.alpha.example', subject: 'bob' } };
/** A Wednesday. */
const noon = new Date('2026-01-07T12:00:00Z');

const send = (changes: Partial<Extract<Intent, { kind: 'transaction' }>> = {}): Intent => ({
  kind: 'transaction',
  method: 'eth_sendTransaction',
  to: CONTRACT,
  value: 0n,
  data: TRANSFER,
  private: false,
  ...changes,
});

type Input = z.input<typeof policy>;

function verdict(policies: Input[], intent: Intent, caller = alice as { identity: object }, now = noon): PolicyVerdict {
  const snapshot = compilePolicies(policies.map((one) => policy.parse(one)));
  return checkPolicies(snapshot, caller as never, account, intent, now);
}

function outcome(policies: Input[], intent: Intent, caller?: { identity: object }, now?: Date): string {
  const result = verdict(policies, intent, caller, now);
  return result.kind === 'allowed' ? 'allowed' : result.refusals[0]!.rule;
}

const everyone = { name: 'open', everyone: true as const };

test('restricts every account once there is a policy', () => {
  expect(outcome([], send())).toBe('allowed');
  expect(outcome([{ ...everyone, accounts: ['another'] }], send({ to: undefined }))).toBe('policyDefault');
  expect(outcome([{ name: 'p', users: [{ subject: 'carol' }] }], send())).toBe('users');
  expect(outcome([{ name: 'p', accounts: ['default'], users: [{ subject: 'carol' }] }], send())).toBe('users');
});

describe('policy subjects', () => {
  test.each([
    [{ users: [{ subject: 'alice' }] }, alice, 'allowed'],
    [{ users: [{ subject: 'alice' }] }, bob, 'users'],
    [{ users: [{ subject: 'alice', issuer: 'https://login.alpha.example' }] }, alice, 'allowed'],
    [{ users: [{ subject: 'alice', issuer: 'https://elsewhere.example' }] }, alice, 'users'],
    [{ roles: ['payer'] }, alice, 'allowed'],
    [{ roles: ['payer'] }, bob, 'users'],
    [{ roles: ['payer'], users: [{ subject: 'bob' }] }, bob, 'allowed'],
    [{ everyone: true as const }, bob, 'allowed'],
  ])('matches callers against %j', (subjects, caller, expected) => {
    expect(outcome([{ name: 'p', ...subjects }], send(), caller)).toBe(expected);
  });
});

describe('policy rules', () => {
  test.each<[string, Partial<Input>, Intent, string]>([
    ['refuses a method that is not listed', {}, send({ method: 'eth_signTransaction' }), 'methods'],
    [
      'refuses a message when only transactions are listed',
      {},
      { kind: 'message', method: 'personal_sign' },
      'methods',
    ],
    [
      'allows a message when its method is listed',
      { methods: ['personal_sign'] },
      { kind: 'message', method: 'personal_sign' },
      'allowed',
    ],
    ['refuses contract creation by default', {}, send({ to: undefined }), 'contractCreation'],
    [
      'allows contract creation when enabled, regardless of receivers',
      { contractCreation: true, receivers: [OTHER] },
      send({ to: undefined }),
      'allowed',
    ],
    ['refuses a private transaction by default', {}, send({ private: true }), 'privateTransactions'],
    ['allows a private transaction when enabled', { privateTransactions: true }, send({ private: true }), 'allowed'],
    ['refuses a receiver that is not listed', { receivers: [OTHER] }, send(), 'receivers'],
    ['matches receivers regardless of case', { receivers: [`0x${'C0'.repeat(20)}`] }, send(), 'allowed'],
    ['allows a selector listed by signature', { selectors: ['transfer(address,uint256)'] }, send(), 'allowed'],
    ['allows a selector listed in hex', { selectors: ['0xa9059cbb'] }, send(), 'allowed'],
    ['refuses a selector that is not listed', { selectors: ['approve(address,uint256)'] }, send(), 'selectors'],
    [
      'refuses empty data when only functions are listed',
      { selectors: ['0xa9059cbb'] },
      send({ data: '0x' }),
      'selectors',
    ],
    ['allows empty data when 0x is listed', { selectors: ['0x'] }, send({ data: '0x' }), 'allowed'],
    [
      'refuses data that is too short for a selector',
      { selectors: ['0x', '0xa9059cbb'] },
      send({ data: '0xa9059c' }),
      'selectors',
    ],
    ['allows a value at the transaction limit', { maxValuePerTransaction: '5' }, send({ value: 5n }), 'allowed'],
    [
      'refuses a value above the transaction limit',
      { maxValuePerTransaction: '5' },
      send({ value: 6n }),
      'maxValuePerTransaction',
    ],
    ['refuses a value above the daily limit', { maxValuePerDay: '5' }, send({ value: 6n }), 'maxValuePerDay'],
    [
      'allows value plus gas at the transaction limit',
      { maxValuePerTransaction: '5' },
      send({ value: 1n, cost: 5n }),
      'allowed',
    ],
    [
      'refuses a gas cost above the transaction limit',
      { maxValuePerTransaction: '0' },
      send({ cost: 1n }),
      'maxValuePerTransaction',
    ],
    [
      'refuses value plus gas above the daily limit',
      { maxValuePerDay: '5' },
      send({ value: 5n, cost: 6n }),
      'maxValuePerDay',
    ],
    [
      'allows free gas under zero limits',
      { maxValuePerTransaction: '0', maxValuePerDay: '0' },
      send({ cost: 0n }),
      'allowed',
    ],
    [
      'compares values above 2^53 exactly',
      { maxValuePerTransaction: '9007199254740993' },
      send({ value: 9007199254740994n }),
      'maxValuePerTransaction',
    ],
  ])('%s', (_name, changes, intent, expected) => {
    expect(outcome([{ ...everyone, ...changes }], intent)).toBe(expected);
  });

  test('restricts typed data by its verifying contract', () => {
    const policies: Input[] = [{ ...everyone, methods: ['eth_signTypedData_v4'], verifyingContracts: [CONTRACT] }];
    const typed = (verifyingContract?: string): Intent => ({
      kind: 'typed-data',
      method: 'eth_signTypedData_v4',
      primaryType: 'Order',
      verifyingContract,
    });
    expect(outcome(policies, typed(CONTRACT))).toBe('allowed');
    expect(outcome(policies, typed(OTHER))).toBe('verifyingContracts');
    expect(outcome(policies, typed())).toBe('verifyingContracts');
    expect(outcome([{ ...everyone, methods: ['eth_signTypedData_v4'] }], typed())).toBe('allowed');
  });
});

describe('signing hours', () => {
  const office: Input = {
    ...everyone,
    timeZone: 'Europe/Berlin',
    hours: [{ days: ['Mon', 'Tue', 'Wed', 'Thu', 'Fri'], from: '08:00', to: '18:00' }],
  };
  const night: Input = { ...everyone, hours: [{ days: ['Fri'], from: '22:00', to: '06:00' }] };
  test.each([
    [office, '2026-01-07T07:00:00Z', 'allowed'], // 08:00 in Berlin.
    [office, '2026-01-07T06:59:59Z', 'hours'],
    [office, '2026-07-08T06:00:00Z', 'allowed'], // 08:00 in Berlin summer time.
    [office, '2026-01-07T16:59:59Z', 'allowed'],
    [office, '2026-01-07T17:00:00Z', 'hours'],
    [office, '2026-01-10T12:00:00Z', 'hours'], // A Saturday.
    [night, '2026-01-09T22:00:00Z', 'allowed'],
    [night, '2026-01-10T05:59:00Z', 'allowed'],
    [night, '2026-01-10T06:00:00Z', 'hours'],
    [night, '2026-01-09T05:00:00Z', 'hours'], // The night from Thursday to Friday.
    [night, '2026-01-10T22:30:00Z', 'hours'],
    [{ ...everyone, hours: [{}] }, '2026-01-10T23:59:59Z', 'allowed'],
  ])('evaluates time window case %#: %s', (policies, at, expected) => {
    expect(outcome([policies], send(), alice, new Date(at))).toBe(expected);
  });
});

test('allows what any policy allows, and otherwise lists all refusals with the closest match first', () => {
  const small: Input = { name: 'small', everyone: true, receivers: [CONTRACT], maxValuePerTransaction: '1' };
  const large: Input = { name: 'large', roles: ['payer'], receivers: [OTHER] };
  expect(outcome([small, large], send({ value: 1n }))).toBe('allowed');
  const refused = verdict([large, small], send({ value: 2n }));
  expect(refused).toMatchObject({
    kind: 'refused',
    refusals: [
      { policy: 'small', rule: 'maxValuePerTransaction' },
      { policy: 'large', rule: 'receivers' },
    ],
  });
  expect(refused.kind === 'refused' && refused.refusals[0]!.message).toMatch(
    /^policy small, maxValuePerTransaction: 2 wei .* 1 wei$/,
  );
});

test("returns daily limits as budgets for the day in the policy's time zone", () => {
  const policies: Input[] = [
    { name: 'p', everyone: true, maxValuePerDay: '10', maxValuePerUserAndDay: '4', timeZone: 'Pacific/Auckland' },
    { name: 'q', everyone: true },
  ];
  const result = verdict(policies, send({ value: 3n }), alice, new Date('2026-01-07T11:30:00Z'));
  const user = JSON.stringify(['https://login.alpha.example', 'alice']);
  const budget = { policy: 'p', day: '2026-01-08', amount: 3n, unit: COIN, scope: expect.objectContaining({ user }) };
  expect(result).toEqual({
    kind: 'allowed',
    permits: [
      { policy: 'q', rule: 'policy q', budgets: [] },
      {
        policy: 'p',
        rule: 'policy p',
        budgets: [
          { ...budget, rule: 'maxValuePerDay', user: '', limit: 10n },
          { ...budget, rule: 'maxValuePerUserAndDay', user, limit: 4n },
        ],
      },
    ],
  });
  expect(verdict(policies, send())).toMatchObject({ kind: 'allowed', permits: [{ budgets: [] }, {}] });
  const gas = verdict(policies, send({ cost: 3n }));
  expect(gas).toMatchObject({ permits: [{ budgets: [] }, { budgets: [{ limit: 10n }, { limit: 4n }] }] });
});

test('rejects an unknown time zone when policies are compiled', () => {
  expect(() => compilePolicies([policy.parse({ ...everyone, timeZone: 'Europe/Berlinn' })])).toThrow(
    'policy open: timeZone Europe/Berlinn',
  );
});
