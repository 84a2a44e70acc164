import { policy } from '@quorum-operator/common/api/policies.ts';
import { compilePolicies } from '@quorum-operator/common/policies/compile.ts';
import { expect, test } from 'vitest';
import { transferData } from '../../adapters/geth/erc20.ts';
import { policyRefused } from '../../base/errors.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import type { Permit } from '../policies/check.ts';
import { PolicyEngine } from '../policies/engine.ts';
import { currentRequirement } from './requirement.ts';

const TOKEN = `0x${'c0'.repeat(20)}`;
const account = { name: 'default', address: `0x${'ac'.repeat(20)}` };
const requester = { issuer: 'i', subject: 'alice', roles: [] };
const intent: TransactionIntent = {
  kind: 'transaction',
  method: 'eth_sendTransaction',
  to: TOKEN,
  value: 0n,
  data: transferData(`0x${'ab'.repeat(20)}`, 60n),
  private: false,
};

const tier = (name: string, count: number, roles: string[], limits: object = {}) => ({
  name,
  everyone: true,
  tokens: [{ address: TOKEN, approval: count === 0 ? undefined : { count, roles }, ...limits }],
});
const small = tier('small', 1, ['approver'], { maxPerTransaction: '1000', maxPerDay: '5000' });
const board = tier('board', 2, ['board']);
const petty = tier('petty', 0, [], { maxPerDay: '100' });

function engine(list: object[]): PolicyEngine {
  const snapshot = compilePolicies(list.map((each) => policy.parse(each)));
  return new PolicyEngine(() => ({ ...snapshot, accounts: { active: ['default'], retired: [] } }));
}

function order(list: object[]): unknown {
  const { verdict } = engine(list).check({ identity: requester }, account, intent);
  return verdict.kind === 'allowed' && verdict.permits.map((permit) => permit.policy);
}

test.each([
  ['no approval', petty, small],
  ['fewer approvers', small, board],
  ['the same roles and more', tier('wide', 1, ['approver', 'board']), small],
  ['the lower limit', small, tier('cfo', 1, ['cfo', 'ceo'])],
  ['the first name, if nothing else differs', board, tier('council', 2, ['council'])],
])('prefers the policy with %s, in either order', (_, looser, stricter) => {
  expect(order([looser, stricter])).toEqual([looser.name, stricter.name]);
  expect(order([stricter, looser])).toEqual([looser.name, stricter.name]);
});

test('keeps the declared order of policies that need no approval', () => {
  expect(order([petty, tier('another', 0, [], { maxPerDay: '70' })])).toEqual(['petty', 'another']);
});

test.each<[string, { list?: object[]; stored: string; usedUp?: string[]; votes?: string[] }, string, string?]>([
  ['the looser limit is used up', { stored: 'small', usedUp: ['small'], votes: ['approver'] }, 'board'],
  ['the looser limit is free again', { stored: 'board' }, 'small'],
  ['the board has begun to approve', { stored: 'board', votes: ['board'] }, 'board'],
  ['gas may exceed the looser limit', { list: [{ ...small, maxValuePerDay: '1' }, board], stored: 'board' }, 'board'],
  ['every limit is used up', { stored: 'board', usedUp: ['small', 'board'] }, 'small', 'policy_refused'],
  ['a policy without approval is added', { list: [petty, board], stored: 'board' }, 'board'],
  ['no approval rule is left', { list: [petty], stored: 'board' }, 'board'],
  [
    'no policy allows it',
    { list: [tier('tiny', 1, ['a'], { maxPerDay: '1' })], stored: 'board' },
    'board',
    'policy_refused',
  ],
])('finds the requirement of a waiting request when %s', async (_, state, expected, reason = undefined) => {
  const { list = [board, small], stored, usedUp = [], votes = [] } = state;
  const choose = async (permits: readonly Permit[]) =>
    permits.find((permit) => !usedUp.includes(permit.policy!)) ??
    Promise.reject(policyRefused([{ rule: 'maxPerDay', message: '', action: '' }]));
  const approvers = votes.map((role) => ({ roles: [role] }));
  const waiting = { requester, account, intent, approvers, required: { policy: stored, count: 1, roles: [] } };
  const { required, blocked } = await currentRequirement(engine(list), { choose }, waiting);
  expect([required.policy, blocked?.data.reason]).toEqual([expected, reason]);
});
