import { encodeRlp } from 'ethers';
import { describe, expect, it } from 'vitest';
import { extraData } from './genesis.ts';
import { isProposerOrderSettled, isProposerOrderStable, type Proposal, roundOf } from './proposer-order.ts';

// Checksummed, these are 0xA561…, 0xc396…, 0xd41c… and 0xDbc2…. Restarted validators sort 0xDbc2… second.
const [a, c, d, D] = [
  '0xa56160a359f2eaa66f5c9df5245542b07339a9a6',
  '0xc39677f5f47d5fe65ab24e66750e8fca127c15be',
  '0xd41c057fd1c78805aac12b0a94a405c0461a6fbb',
  '0xdbc23ae43a150ff8884b02cea117b22d1c3b9796',
] as const;
const four = [D, a, d, c];
const blocks = (...proposals: (string | [string, number])[]): Proposal[] =>
  proposals.map((one) => (typeof one === 'string' ? { proposer: one, round: 0 } : { proposer: one[0], round: one[1] }));

describe('the proposer order', () => {
  it.each<[string, string[], boolean]>([
    ['changes on restart when letter case decides the sort', four, false],
    ['is stable when digits decide the sort', ['0x7e5f4552091a69125d5dfcb7b8c2659029395bdf', a, c], true],
    ['is stable when the two orders are rotations of each other', [c, D], true],
  ])('%s', (_, validators, alike) => {
    expect(isProposerOrderStable(validators)).toBe(alike);
  });

  // Proposer sequences recorded from GoQuorum 24.4.1.
  it.each<[string, Proposal[], boolean]>([
    ['no validator was restarted', blocks(a, c, d, D, a, c), false],
    ['one validator was restarted and is skipped', blocks(a, [d, 1], D, a, [d, 1], D), false],
    ['two validators were restarted and only one of four can propose', blocks(D, [D, 3], [D, 3]), false],
    ['all validators were restarted', blocks(a, D, c, d, a, D), true],
    ['all validators were restarted and one is down', blocks(a, D, c, [a, 1], D, c), true],
    ['the blocks have no round numbers', [{ proposer: a }, { proposer: c }], true],
  ])('classifies the order as settled or not when %s', (_, proposals, settled) => {
    expect(isProposerOrderSettled(four, proposals)).toBe(settled);
  });

  it('counts the order as settled if both orders give the same turns', () => {
    expect(isProposerOrderSettled([a, c], blocks(a, c))).toBe(true);
  });

  it('reads the round from QBFT extraData only', () => {
    expect(roundOf(encodeRlp([`0x${'00'.repeat(32)}`, four, [], '0x03', []]))).toBe(3);
    expect(roundOf(extraData('QBFT', four))).toBe(0);
    expect(roundOf(extraData('IBFT', four))).toBeUndefined();
    expect(roundOf(undefined)).toBeUndefined();
  });
});
