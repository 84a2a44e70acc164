import { describe, expect, it } from 'vitest';
import { type Fork, forkKey, withForks } from '../../../domain/consensus/forks.ts';
import { decideForks, type ForkInput, forkRecords } from './decide.ts';

const fork = (block: number, blockPeriodSeconds = 3): Fork => ({
  block,
  blockPeriodSeconds,
  requestTimeoutSeconds: 6,
  maxRequestTimeoutSeconds: 30,
});

/** Defaults to four validators and one member with 2 s blocks, for which a rollout takes 130 blocks. */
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
  it('accepts a transition when every node can restart before its block', () => {
    expect(decide({ declared: [fork(1131)] })).toEqual({ accepted: [fork(1131)], margin: 130, earliest: 1131 });
  });

  it.each([1, 999, 1000, 1001, 1130])(
    'refuses a transition at block %i, naming the earliest possible block',
    (block) => {
      const { accepted, refusal } = decide({ declared: [fork(block)] });
      expect(accepted).toEqual([]);
      expect(refusal).toMatch(/earliest.* 1131\b/);
    },
  );

  it('needs a known chain height on an existing chain, but not on a new one', () => {
    const unknown = { declared: [fork(5)], head: undefined };
    expect(decide({ ...unknown, old: true })).toMatchObject({
      accepted: [],
      refusal: expect.stringMatching(/chain height/),
    });
    expect(decide(unknown).accepted).toEqual([fork(5)]);
  });

  it('must come after the transitions in the genesis', () => {
    const { accepted, refusal } = decide({ declared: [fork(2000)], ofGenesis: [10, 3000] });
    expect(accepted).toEqual([]);
    expect(refusal).toMatch(/genesis.* 3000\b/);
  });
});

describe('an accepted transition', () => {
  it('can be moved or changed while its block is far ahead', () => {
    const recorded = [fork(2000)];
    expect(decide({ declared: [fork(2500)], recorded })).toMatchObject({ accepted: [fork(2500)] });
    expect(decide({ declared: [fork(2000, 5)], recorded })).toMatchObject({ accepted: [fork(2000, 5)] });
    expect(decide({ declared: [fork(2500)], recorded }).refusal).toBeUndefined();
  });

  it.each([900, 1000, 1050])('cannot be changed at block %i, which is past or near', (block) => {
    const recorded = [fork(block)];
    for (const declared of [[], [fork(block, 5)], [fork(3000)]]) {
      const { accepted, refusal } = decide({ declared, recorded });
      expect(accepted[0]).toEqual(fork(block));
      expect(refusal).toMatch(new RegExp(`block ${block} .*status\\.transitions`));
    }
    expect(decide({ declared: [fork(block)], recorded }).refusal).toBeUndefined();
  });

  it('can be removed if it is the last, and stays on record as Withdrawn', () => {
    const recorded = [{ ...fork(2000), passed: false }];
    expect(decide({ recorded })).toEqual({ accepted: [], margin: 130, earliest: 1131 });
    expect(forkRecords(recorded, [])).toEqual([{ ...fork(2000), passed: false, state: 'Withdrawn' }]);
  });

  it('is left out once it is missed, and can then be removed or moved', () => {
    const recorded = [{ ...fork(900), passed: false, state: 'Missed' as const }];
    for (const declared of [[fork(900)], []])
      expect(decide({ declared, recorded })).toEqual({ accepted: [], margin: 130, earliest: 1131 });
    expect(decide({ declared: [fork(2000)], recorded })).toEqual({
      accepted: [fork(2000)],
      margin: 130,
      earliest: 1131,
    });
  });

  it('can be removed or added at a block that no hosted node accepts', () => {
    const stuck = { rejected: 900 };
    expect(decide({ ...stuck, recorded: [fork(900)] })).toEqual({ accepted: [], margin: 130, earliest: 1131 });
    expect(decide({ ...stuck, declared: [fork(900)] })).toEqual({ accepted: [fork(900)], margin: 130, earliest: 1131 });
  });

  it('stays once it has taken effect, however low the reported height is', () => {
    const recorded = [{ ...fork(2000), passed: true, state: 'Applied' as const }];
    expect(decide({ recorded })).toMatchObject({ accepted: [fork(2000)], refusal: expect.stringMatching(/2000/) });
  });

  it('recovers an unchanged transition from stored configurations when the status is lost', () => {
    const stored = new Set([forkKey(fork(500))]);
    const lost = { stored, old: true };
    expect(decide({ ...lost, declared: [fork(500)] })).toEqual({ accepted: [fork(500)], margin: 130, earliest: 1131 });
    expect(decide({ ...lost, declared: [fork(500, 7)] })).toMatchObject({ accepted: [], refusal: expect.any(String) });
  });
});

describe('the genesis with transitions', () => {
  const genesis =
    '{"alloc":{"0x01":{"balance":123456789012345678901234567890}},"Config":{"chainId":5,"transitions":[{"block":7}]},"gasLimit":"0x1"}';

  it("appends them to the genesis's own transitions and preserves large integers", () => {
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

  it('returns the unchanged genesis without transitions', () => {
    expect(withForks(genesis, []).text).toBe(genesis);
  });
});

it('refuses transitions for a genesis that geth initializes only once', () => {
  const { accepted, refusal } = decide({ declared: [fork(5000)], initializesOnce: true });
  expect(accepted).toEqual([]);
  expect(refusal).toContain('2FPlus1Enabled');
});
