import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { describe, expect, it } from 'vitest';
import { demoConsortium, NOW, nodeStatus, observeServing } from '../../../test/quorum-node/testing.ts';
import { freshBlockLimit } from '../../domain/consensus/block-age.ts';
import { consensusSettings } from '../../domain/consensus/import-settings.ts';
import { isFresh } from './health.ts';
import { verdict } from './status.ts';

function imported(qbft: Record<string, number>): Consortium {
  const consensus = consensusSettings({ qbft });
  return {
    ...demoConsortium({ genesis: { import: { genesis: '{}' } } }),
    status: { genesis: { consensus } },
  } as unknown as Consortium;
}

describe('the age limit of a fresh block', () => {
  it('allows three block periods plus two request timeouts', () => {
    expect(freshBlockLimit(demoConsortium())).toBe(12);
  });

  it('includes the empty block period of an imported genesis', () => {
    const slow = imported({ blockperiodseconds: 5, emptyblockperiodseconds: 60, requesttimeoutseconds: 60 });
    expect(freshBlockLimit(slow)).toBe(60 + 5 + 2 * 60);
  });

  it('allows for growing rounds when the timeout is shorter than the empty block period', () => {
    // Measured with one of four validators down: up to 50 s between blocks.
    const measured = { blockperiodseconds: 2, emptyblockperiodseconds: 10, requesttimeoutseconds: 4 };
    expect(freshBlockLimit(imported({ ...measured, maxRequestTimeoutSeconds: 30 }))).toBe(2 + 4 + 8 + 16 + 30);
  });

  it("uses the settings in effect at the node's height", () => {
    const consortium = {
      ...demoConsortium(),
      status: {
        transitions: [{ block: 100, blockPeriodSeconds: 60, requestTimeoutSeconds: 90, maxRequestTimeoutSeconds: 450 }],
      },
    } as unknown as Consortium;
    const blockTime = NOW.getTime() / 1000 - 100;
    const at = (blockNumber: number) =>
      isFresh({ consortium, gateway: { status: nodeStatus({ blockNumber, blockTime }) } as never });
    expect([at(98), at(99)]).toEqual([false, true]);
  });
});

const verdictOf = (...args: Parameters<typeof observeServing>) =>
  verdict(observeServing(...args), [], { kind: 'none' });

describe('a node that does not import the next block', () => {
  const stuck = { blockNumber: 99, blockTime: 0, syncing: true, peers: 0 };

  it.each([
    [true, /block 100\b.* has a transition/],
    [false, /block 100\b.* lacks a transition/],
  ])('names the transition at that block, if configured is %s', (configured, message) => {
    const integrity = { transitions: [{ block: 100, digest: 'd', configured, reached: false }] };
    expect(verdictOf({ integrity }, stuck)).toMatchObject({
      reason: 'BlocksRejected',
      message: expect.stringMatching(message),
    });
    expect(verdictOf({ integrity }, { ...stuck, syncing: false }).reason).toBe('NoPeers');
  });

  it('names any other block once the sync has stalled', () => {
    expect(verdictOf({}, stuck).reason).toBe('NoPeers');
    expect(verdictOf({}, { ...stuck, syncStalled: true })).toMatchObject({
      reason: 'BlocksRejected',
      message: expect.stringMatching(/block 100\b/),
    });
  });
});

describe('a chain at block 0', () => {
  const atStart = { blockNumber: 0, blockTime: 0, peers: 0 };
  const typo = { genesisValidators: ['alpha/alpha-validatr'] };

  it('names the validator that only the genesis lists', () => {
    expect(verdictOf(typo, atStart)).toMatchObject({
      reason: 'GenesisValidatorsAbsent',
      message: expect.stringContaining('alpha/alpha-validatr'),
    });
  });

  it('does not advise starting afresh if the chain had blocks, or if the other validators are a quorum', () => {
    const consortium = { ...demoConsortium(), status: { highestBlock: { number: 7 } } };
    expect(verdictOf({ ...typo, consortium, others: [] }, atStart).reason).toBe('SealingHeld');
    const others = ['bravo', 'charlie', 'delta'].map((name) => `${name}/${name}-validator`);
    expect(verdictOf({ genesisValidators: [...typo.genesisValidators, ...others] }, atStart).reason).toBe('NoPeers');
  });
});
