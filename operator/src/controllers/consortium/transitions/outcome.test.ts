import { expect, it } from 'vitest';
import { type ForkRecord, forkDigest } from '../../../domain/consensus/forks.ts';
import { withOutcomes } from './outcome.ts';

const record = (change: Partial<ForkRecord> = {}): ForkRecord => ({
  block: 100,
  blockPeriodSeconds: 5,
  requestTimeoutSeconds: 10,
  maxRequestTimeoutSeconds: 50,
  passed: false,
  state: 'Pending',
  ...change,
});

/**
 * Decides on a chain whose period was 3 seconds.
 * @param validators `+` reached the block with the first record, `-` without it, `<` has it and is behind, `?` is down
 */
function states(
  records: ForkRecord[],
  validators: string,
  { remoteValidators = 0, ...headers }: Record<string, unknown> = {},
) {
  const reportsOf = (sign: string) =>
    records.map((one, index) => ({
      block: one.block,
      digest: forkDigest(one),
      configured: sign !== '-' && index === 0,
      reached: sign !== '<',
      ...(sign !== '<' && headers),
    }));
  const nodes = [...validators].map((sign) => ({
    validator: true,
    reports: sign === '?' ? undefined : reportsOf(sign),
  }));
  const member = { validator: false, reports: reportsOf(validators === '' ? '+' : '<') };
  const evidence = { nodes: [...nodes, member], remoteValidators: Number(remoteValidators), periodBefore: () => 3 };
  return withOutcomes(records, evidence).map(({ state, passed }) => `${state}${passed ? ', passed' : ''}`);
}

it.each([
  ['+', 'Applied, passed'],
  ['-', 'Missed'],
  ['<', 'Pending'],
  ['+++-', 'Applied, passed'],
  ['++--', 'Missed'],
  ['<---', 'Missed'],
  ['++-?', 'Pending'],
  ['++-<', 'Pending'],
])('with validators %s, a transition that the headers do not show is %s', (validators, state) => {
  expect(states([record()], validators)).toEqual([state]);
});

it.each([
  ['blocks faster than its period', { passed: true, state: 'Applied' }, '++++', { shortestPeriodSeconds: 3 }, 'Missed'],
  ['blocks faster than before', { blockPeriodSeconds: 1 }, '+???', { shortestPeriodSeconds: 1 }, 'Applied, passed'],
  ['slow blocks', {}, '-', { shortestPeriodSeconds: 9 }, 'Missed'],
  ['an IBFT header', { algorithm: 'QBFT' }, '+', { algorithm: 'IBFT' }, 'Missed'],
  ['a QBFT header', { algorithm: 'QBFT' }, '+???', { algorithm: 'QBFT' }, 'Applied, passed'],
  ['remote validators', {}, '-', { remoteValidators: 3 }, 'Applied, passed'],
  ['remote validators and fast blocks', {}, '', { remoteValidators: 4, shortestPeriodSeconds: 3 }, 'Missed'],
  ['remote validators, if withdrawn', { state: 'Withdrawn' }, '+', { remoteValidators: 3 }, 'Missed'],
  ['a validator that kept it, if withdrawn', { state: 'Withdrawn' }, '+', {}, 'Applied, passed'],
  ['validators that lost it later', { passed: true, state: 'Applied' }, '-', {}, 'Applied, passed'],
  ['validators that got it later', { state: 'Missed' }, '+', {}, 'Missed'],
] as const)('decides a transition by %s', (_, change, validators, evidence, state) => {
  expect(states([record(change)], validators, evidence)).toEqual([state]);
});

it('applies only one of two transitions at the same block', () => {
  const records = [record({ blockPeriodSeconds: 2 }), record({ blockPeriodSeconds: 1, state: 'Withdrawn' })];
  expect(states(records, '+', { shortestPeriodSeconds: 2 })).toEqual(['Applied, passed', 'Missed']);
});

it('decides no transition while an earlier one is undecided', () => {
  expect(states([record(), record({ block: 200 })], '++??')).toEqual(['Pending', 'Pending']);
});
