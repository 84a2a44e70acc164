import { describe, expect, it } from 'vitest';
import { demoConsortium, NOW, observeServing, quorumNode } from '../../../test/quorum-node/testing.ts';
import type { Decision } from '../../domain/voting/decide.ts';
import type { NodeObservation } from './observation.ts';
import { nextLookAtSeat, seatGoal, seatVerdict } from './seat.ts';

const elsewhere = [{ organization: 'bravo', node: 'bravo-validator' }];

function serving(change: {
  seated: boolean;
  reason?: string;
  declared?: boolean;
  role?: string;
  address?: boolean;
}): NodeObservation {
  const { seated, reason = 'Serving', declared = true, role = 'Validator', address = true } = change;
  const ready = { type: 'Ready', status: 'False' as const, reason, message: '', lastTransitionTime: NOW.toISOString() };
  const node = {
    ...quorumNode({ role }),
    status: { conditions: [ready], ...(address ? { address: `0x${'1'.repeat(40)}` } : {}) },
  };
  const consortium = demoConsortium(declared ? {} : { validators: elsewhere });
  return observeServing({ node, consortium }, { isValidator: seated });
}

describe('what is asked of the chain', () => {
  it.each<[string, Parameters<typeof serving>[0], string | undefined]>([
    ['nothing for a validator that is one', { seated: true }, undefined],
    ['a seat for a declared validator', { seated: false }, 'in'],
    ['to clean up after a vote, also after a restart of the operator', { seated: true, reason: 'VotingIn' }, 'in'],
    [
      'to take back a vote when the declaration is gone',
      { seated: false, reason: 'VotingIn', declared: false },
      'withdrawn',
    ],
    ['to clean up after a word that came', { seated: true, reason: 'JoiningNeedsConfirmation' }, 'in'],
    ['nothing for a validator that is not declared', { seated: false, declared: false }, undefined],
    ['nothing for a member', { seated: false, role: 'Member' }, undefined],
    ['nothing before its address is known', { seated: false, address: false }, undefined],
  ])('%s', (_, change, expected) => {
    expect(seatGoal(serving(change))).toBe(expected);
  });
});

describe('how it stands', () => {
  const organizations = new Map([['0xa', 'alpha']]);
  const node = quorumNode();
  const vote = (given: string[]): Decision => ({
    kind: 'vote',
    set: ['0xa', '0xb'],
    propose: [],
    discard: [],
    progress: { needed: 2, given, missing: ['0xb'] },
  });

  it('is nothing to speak of when it is done', () => {
    expect(seatVerdict({ kind: 'done', set: [] }, 'in', organizations, node)).toBeUndefined();
  });

  it('names organizations, and validators that nobody knows by their address', () => {
    expect(seatVerdict(vote(['0xa']), 'in', organizations, node)).toMatchObject({
      kind: 'progressing',
      reason: 'VotesMissing',
      message: expect.stringMatching(/1 vote \(alpha\), 2 .* 0xb\b/),
    });
    expect(seatVerdict(vote(['0xa', '0xb']), 'in', organizations, node)).toMatchObject({ reason: 'VotingIn' });
  });

  it('is asked of the validators every few seconds while they vote, and less often while a person is waited for', () => {
    const blocked: Decision = { kind: 'blocked', why: 'below-four', set: ['0xa', '0xb'], discard: [] };
    const next = (decision: Decision) => nextLookAtSeat(seatVerdict(decision, 'in', organizations, node)!);
    expect(next(blocked)).toBeGreaterThan(next(vote(['0xa', '0xb'])));
  });

  it('waits for a person where the chain would have fewer than four validators, and says by which command', () => {
    const blocked: Decision = { kind: 'blocked', why: 'below-four', set: ['0xa', '0xb'], discard: [] };
    const { name, namespace } = node.metadata;
    expect(seatVerdict(blocked, 'in', organizations, node)).toMatchObject({
      kind: 'stalled',
      reason: 'JoiningNeedsConfirmation',
      message: expect.stringMatching(
        new RegExp(
          `\\b3\\b.*kubectl annotate quorumnode ${name} -n ${namespace} quorum-operator.io/confirm-joining=${name} `,
        ),
      ),
    });
  });
});
