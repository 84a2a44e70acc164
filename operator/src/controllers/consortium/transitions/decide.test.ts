import { describe, expect, it } from 'vitest';
import { type Fork, forkKey, withForks } from '../../../domain/consensus/forks.ts';
import { decideForks, type ForkInput } from './decide.ts';

const fork = (block: number, blockPeriodSeconds = 3): Fork => ({
  block,
  blockPeriodSeconds,
  requestTimeoutSeconds: 6,
  maxRequestTimeoutSeconds: 30,
});

/** Four validators and a member at two seconds a block: 130 blocks for a roll-out. */
const decide = (change: Partial<ForkInput>) =>
  decideForks({
    declared: [],
    recorded: [],
    stored: new Set(),
    ofGenesis: [],
    head: 1000,
    old: false,
    network: { validators: 4, members: 1, blockPeriodSeconds: 2, requestTimeoutSeconds: 4 },
    ...change,
  });

describe('a new transition', () => {
  it('is taken when every node can be restarted before it', () => {
    expect(decide({ declared: [fork(1131)] })).toEqual({ accepted: [fork(1131)], margin: 130 });
  });

  it.each([1, 999, 1000, 1001, 1130])('is refused at block %i, with the first that is possible', (block) => {
    const { accepted, refusal } = decide({ declared: [fork(block)] });
    expect(accepted).toEqual([]);
    expect(refusal).toMatch(/earliest.* 1131\b/);
  });

  it('waits for the head of a chain that was taken over, and needs none in a network that has no block', () => {
    const unknown = { declared: [fork(5)], head: undefined };
    expect(decide({ ...unknown, old: true })).toMatchObject({
      accepted: [],
      refusal: expect.stringMatching(/chain height/),
    });
    expect(decide(unknown).accepted).toEqual([fork(5)]);
  });

  it('comes after those of the genesis', () => {
    const { accepted, refusal } = decide({ declared: [fork(2000)], ofGenesis: [10, 3000] });
    expect(accepted).toEqual([]);
    expect(refusal).toMatch(/genesis.* 3000\b/);
  });
});

describe('one that nodes were given', () => {
  it('may be moved, changed or replaced while it is far', () => {
    const recorded = [fork(2000)];
    expect(decide({ declared: [fork(2500)], recorded })).toMatchObject({ accepted: [fork(2500)] });
    expect(decide({ declared: [fork(2000, 5)], recorded })).toMatchObject({ accepted: [fork(2000, 5)] });
    expect(decide({ declared: [fork(2500)], recorded }).refusal).toBeUndefined();
  });

  it.each([900, 1000, 1050])('stays as it is at block %i, passed or near', (block) => {
    const recorded = [fork(block)];
    for (const declared of [[], [fork(block, 5)], [fork(3000)]]) {
      const { accepted, refusal } = decide({ declared, recorded });
      expect(accepted[0]).toEqual(fork(block));
      expect(refusal).toMatch(new RegExp(`block ${block} .*status\\.transitions`));
    }
    expect(decide({ declared: [fork(block)], recorded }).refusal).toBeUndefined();
  });

  it('stays when it is the last, because geth does not start without any', () => {
    const { accepted, refusal } = decide({ recorded: [fork(2000)] });
    expect(accepted).toEqual([fork(2000)]);
    expect(refusal).toMatch(/only remaining/);
  });

  it('is known by what is stored when the status is lost, and only as it was', () => {
    const stored = new Set([forkKey(fork(500))]);
    const lost = { stored, old: true };
    expect(decide({ ...lost, declared: [fork(500)] })).toEqual({ accepted: [fork(500)], margin: 130 });
    expect(decide({ ...lost, declared: [fork(500, 7)] })).toMatchObject({ accepted: [], refusal: expect.any(String) });
  });
});

describe('the genesis with transitions', () => {
  const genesis =
    '{"alloc":{"0x01":{"balance":123456789012345678901234567890}},"Config":{"chainId":5,"transitions":[{"block":7}]},"gasLimit":"0x1"}';

  it('adds them after its own, and keeps every other digit', () => {
    const { text, sha256, configHash } = withForks(genesis, [fork(30), fork(20, 1)]);
    expect(text).toContain('"balance":123456789012345678901234567890');
    expect((JSON.parse(text) as { Config: { transitions: object[] } }).Config.transitions).toEqual([
      { block: 7 },
      { block: 20, blockperiodseconds: 1, requesttimeoutseconds: 6, maxRequestTimeoutSeconds: 30 },
      { block: 30, blockperiodseconds: 3, requesttimeoutseconds: 6, maxRequestTimeoutSeconds: 30 },
    ]);
    expect(sha256).not.toBe(withForks(genesis, []).sha256);
    expect(configHash).not.toBe(withForks(genesis, []).configHash);
  });

  it('is the very same text without any', () => {
    expect(withForks(genesis, []).text).toBe(genesis);
  });
});

it('a genesis that geth initializes only once takes no transition', () => {
  const { accepted, refusal } = decide({ declared: [fork(5000)], initializesOnce: true });
  expect(accepted).toEqual([]);
  expect(refusal).toContain('2FPlus1Enabled');
});
