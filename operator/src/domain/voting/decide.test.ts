import { quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { agreedSet, type Ballot, decide, SMALLEST_TOLERANT_SET, type Voter } from './decide.ts';

const address = (letter: string) => `0x${letter.repeat(40)}`;
const [A, B, C, D, E, F] = ['a', 'b', 'c', 'd', 'e', 'f'].map(address) as [
  string,
  string,
  string,
  string,
  string,
  string,
];

interface VoterOverrides {
  proposals?: Record<string, boolean>;
  withholds?: boolean;
  answers?: boolean;
  block?: number;
  set?: string[];
  votes?: { validator: string; address: string; authorize: boolean }[];
}

function voter(own: string, set: string[], overrides: VoterOverrides = {}): Voter {
  return {
    name: `demo-${own[2]}/validator`,
    organization: own[2]!,
    address: own,
    withholds: overrides.withholds ?? false,
    response:
      (overrides.answers ?? true)
        ? {
            block: overrides.block ?? 100,
            validators: overrides.set ?? set,
            proposals: overrides.proposals ?? {},
            votes: overrides.votes ?? [],
          }
        : undefined,
  };
}

/** Every validator is hosted. `overrides` changes single voters, and `more` adds nodes outside the set. */
function ballot(
  goal: Ballot['goal'],
  subject: string,
  set: string[],
  overrides: Record<string, VoterOverrides> = {},
  more: string[] = [],
) {
  const voters = [...set, ...more].map((own) => voter(own, set, overrides[own]));
  return { subject, goal, voters, idle: [], confirmed: false } satisfies Ballot;
}

const addresses = (voters: readonly Voter[]) => voters.map((entry) => entry.address);
const FIVE = [A, B, C, D, E];
const FOUR = [A, B, C, D];

describe('voting a validator out', () => {
  it('proposes on every responding validator, including the subject, and lists the missing voters', () => {
    const decision = decide(ballot('out', E, FIVE, { B: {}, [D]: { answers: false } }));
    expect(decision).toMatchObject({ kind: 'vote', progress: { needed: 3, missing: [D] } });
    expect(decision.kind === 'vote' && addresses(decision.propose)).toEqual([A, B, C, E]);
  });

  it('proposes again only on a validator that lost its proposal in a restart', () => {
    const voted = { proposals: { [E]: false } };
    const decision = decide(ballot('out', E, FIVE, { [A]: voted, [B]: voted, [C]: voted, [E]: voted }));
    expect(decision.kind === 'vote' && addresses(decision.propose)).toEqual([D]);
  });

  it('overrides an opposite proposal', () => {
    const decision = decide(ballot('out', E, FIVE, { [A]: { proposals: { [E]: true } } }));
    expect(decision.kind === 'vote' && addresses(decision.propose)).toContain(A);
  });

  it('discards proposals of a validator that withholds votes, but lets the subject vote on itself', () => {
    const decision = decide(
      ballot('out', E, FIVE, { [A]: { withholds: true, proposals: { [E]: false } }, [E]: { withholds: true } }),
    );
    expect(decision.kind === 'vote' && addresses(decision.propose)).toEqual([B, C, D, E]);
    expect(decision.kind === 'vote' && addresses(decision.discard)).toEqual([A]);
    expect(decision).toMatchObject({ progress: { missing: [A] } });
  });

  it('counts votes that validators of other clusters cast in blocks', () => {
    const votes = [{ validator: D, address: E, authorize: false }];
    const here = [A, B].map((own) => voter(own, FIVE, { votes }));
    const decision = decide({ subject: E, goal: 'out', voters: here, idle: [], confirmed: false });
    // C and D are remote, and D has voted.
    expect(decision).toMatchObject({ kind: 'vote', progress: { needed: 3, given: [A, B, D], missing: [C, E] } });
  });

  it('discards the proposals after the removal, and is done when none remain', () => {
    const held = decide(ballot('out', E, FOUR, { [B]: { proposals: { [E]: false } } }, [E]));
    expect(held.kind === 'settle' && addresses(held.discard)).toEqual([B]);
    expect(decide(ballot('out', E, FOUR, {}, [E]))).toEqual({ kind: 'done', set: FOUR });
  });

  it.each<[string, Ballot, object]>([
    [
      'is blocked when fewer than four validators would remain',
      ballot('out', D, FOUR),
      { kind: 'blocked', why: 'below-four' },
    ],
    ['goes below four when confirmed', { ...ballot('out', D, FOUR), confirmed: true }, { kind: 'vote' }],
    [
      'is blocked during another removal',
      ballot('out', F, [...FIVE, F], { [A]: { proposals: { [E]: false } } }),
      { kind: 'blocked', why: 'other-removal' },
    ],
    [
      'is blocked during another removal even when confirmed',
      { ...ballot('out', D, FOUR, { [A]: { proposals: { [C]: false } } }), confirmed: true },
      { kind: 'blocked', why: 'other-removal' },
    ],
    [
      'proceeds while another validator is voted in',
      ballot('out', E, FIVE, { [A]: { proposals: { [F]: true } } }, [F]),
      { kind: 'vote' },
    ],
    [
      'ignores a leftover proposal about a validator that is already out',
      ballot('out', E, FIVE, { [A]: { proposals: { [F]: false } } }),
      { kind: 'vote' },
    ],
    [
      'is blocked when two others are down and the rest could not seal',
      ballot('out', F, [...FIVE, F], { [A]: { answers: false }, [B]: { answers: false } }),
      { kind: 'blocked', why: 'would-halt' },
    ],
    [
      'is blocked when two others are far behind',
      ballot('out', F, [...FIVE, F], { [A]: { block: 50 }, [B]: { block: 50 } }),
      { kind: 'blocked', why: 'would-halt' },
    ],
    [
      'is blocked when two remote validators propose no blocks',
      { ...ballot('out', F, [...FIVE, F]), voters: [C, D, E, F].map((own) => voter(own, [...FIVE, F])), idle: [A, B] },
      { kind: 'blocked', why: 'would-halt' },
    ],
    ['proceeds when the subject itself is down', ballot('out', E, FIVE, { [E]: { answers: false } }), { kind: 'vote' }],
    [
      'is unknown when no gateway responds',
      ballot('out', E, FIVE, Object.fromEntries(FIVE.map((own) => [own, { answers: false }]))),
      { kind: 'unknown' },
    ],
    ['is unknown when there are no hosted voters', { ...ballot('out', E, []), voters: [] }, { kind: 'unknown' }],
  ])('%s', (_, input, expected) => {
    expect(decide(input)).toMatchObject(expected);
  });

  it('discards its proposals when two concurrent removals would leave fewer than four', () => {
    const both = { proposals: { [D]: false, [E]: false } };
    const decision = decide(ballot('out', E, FIVE, { [A]: both, [B]: both }));
    expect(decision).toMatchObject({ kind: 'blocked', why: 'below-four' });
    expect(decision.kind === 'blocked' && addresses(decision.discard)).toEqual([A, B]);
  });
});

describe('voting a validator in', () => {
  it('proposes on all validators but not on the subject, then discards the proposals', () => {
    const start = decide(ballot('in', E, FOUR, {}, [E]));
    expect(start.kind === 'vote' && addresses(start.propose)).toEqual(FOUR);
    expect(start).toMatchObject({ progress: { needed: 3 } });
    const end = decide(ballot('in', E, FIVE, { [A]: { proposals: { [E]: true } } }));
    expect(end.kind === 'settle' && addresses(end.discard)).toEqual([A]);
  });

  it.each([
    ['second validator', [A], false],
    ['third validator', [A, B], false],
    ['fourth validator', [A, B, C], true],
  ])('needs confirmation only while the set stays below four: %s', (_, set, free) => {
    const input = ballot('in', E, set, { [A]: { proposals: { [E]: true } } }, [E]);
    const decision = decide(input);
    expect(decision).toMatchObject(free ? { kind: 'vote' } : { kind: 'blocked', why: 'below-four' });
    // Proposals made under a withdrawn confirmation are discarded.
    if (decision.kind === 'blocked') expect(addresses(decision.discard)).toEqual([A]);
    expect(decide({ ...input, confirmed: true })).toMatchObject({ kind: 'vote' });
  });

  it('discards all proposals when the vote is withdrawn', () => {
    const decision = decide(ballot('withdrawn', E, FOUR, { [C]: { proposals: { [E]: true } } }, [E]));
    expect(decision.kind === 'settle' && addresses(decision.discard)).toEqual([C]);
  });
});

describe('the agreed validator set', () => {
  it('chooses the set that most nodes report, or the newest in a tie', () => {
    const gateways = [voter(A, FIVE), voter(B, FIVE), voter(C, FOUR, { block: 999 })];
    expect(agreedSet(gateways)).toEqual(FIVE);
    expect(agreedSet([voter(A, FIVE), voter(B, FOUR, { block: 101 })])).toEqual(FOUR);
  });
});

const many = Array.from({ length: 10 }, (_, index) => address(index.toString(16)));
const anyBallot: fc.Arbitrary<Ballot> = fc
  .record({
    size: fc.integer({ min: 1, max: 10 }),
    goal: fc.constantFrom<Ballot['goal']>('in', 'out', 'withdrawn'),
    confirmed: fc.boolean(),
    subject: fc.constantFrom(...many),
    idle: fc.subarray(many),
    nodes: fc.array(
      fc.record({
        own: fc.constantFrom(...many),
        answers: fc.boolean(),
        withholds: fc.boolean(),
        block: fc.integer({ min: 80, max: 120 }),
        proposals: fc.dictionary(fc.constantFrom(...many), fc.boolean()),
      }),
      { maxLength: 10 },
    ),
  })
  .map(({ size, nodes, ...rest }) => ({
    ...rest,
    voters: [...new Map(nodes.map((node) => [node.own, node])).values()].map(({ own, ...overrides }) =>
      voter(own, many.slice(0, size), overrides),
    ),
  }));

describe('a decision for arbitrary node responses', () => {
  it('never proposes an unconfirmed set below four, or a set that could not seal', () => {
    const voted = new Set<string>();
    fc.assert(
      fc.property(anyBallot, (input) => {
        const decision = decide(input);
        if (decision.kind !== 'vote') return;
        voted.add(input.goal);
        if (input.goal === 'in') {
          if (!input.confirmed) expect(decision.set.length + 1).toBeGreaterThanOrEqual(SMALLEST_TOLERANT_SET);
          return;
        }
        const leaving = new Set(
          input.voters.flatMap(({ response }) =>
            Object.entries(response?.proposals ?? {}).flatMap(([own, vote]) => (vote ? [] : [own])),
          ),
        ).add(input.subject);
        const after = decision.set.filter((own) => !leaving.has(own));
        if (!input.confirmed) expect(after.length).toBeGreaterThanOrEqual(SMALLEST_TOLERANT_SET);
        const rest = decision.set.filter((own) => own !== input.subject);
        const down = new Set(input.voters.flatMap((entry) => (entry.response ? [] : [entry.address])));
        expect(rest.filter((own) => !down.has(own)).length).toBeGreaterThanOrEqual(quorumSize(rest.length));
      }),
      { numRuns: 3000 },
    );
    expect([...voted]).toEqual(expect.arrayContaining(['in', 'out']));
  });

  it('proposes only on consenting validators in the set, once each, and is done only without proposals', () => {
    const kinds = new Set<string>();
    fc.assert(
      fc.property(anyBallot, (input) => {
        const decision = decide(input);
        kinds.add(decision.kind);
        if (decision.kind === 'vote') {
          for (const entry of decision.propose) {
            expect(decision.set).toContain(entry.address);
            expect(entry.withholds && entry.address !== input.subject).toBe(false);
            expect(entry.response?.proposals[input.subject]).not.toBe(input.goal === 'in');
            expect(decision.discard).not.toContain(entry);
          }
        }
        if (decision.kind === 'done') {
          expect(input.voters.some(({ response }) => response?.proposals[input.subject] !== undefined)).toBe(false);
        }
      }),
    );
    expect([...kinds]).toEqual(expect.arrayContaining(['vote', 'done']));
  });
});

describe('the last validator', () => {
  const leaves = { proposals: { [A]: false } };

  it.each<[string, Ballot]>([
    ['it is alone in the set', ballot('out', A, [A], { [A]: leaves })],
    ['only a member responds', ballot('out', A, [A], { [A]: { answers: false }, [B]: leaves }, [B])],
    [
      'most nodes have yet to see the previous removal',
      ballot('out', A, [A, B], { [A]: { ...leaves, set: [A], block: 101 } }, [C]),
    ],
    [
      'the only other one is also being removed',
      ballot('out', A, [A, B], { [A]: leaves, [B]: { proposals: { [B]: false } } }),
    ],
    [
      'its vote against the only other one is in a block',
      ballot('out', A, [A, B], { [A]: { ...leaves, votes: [{ validator: A, address: B, authorize: false }] } }),
    ],
  ])('stays despite a confirmation, and earlier proposals are discarded, when %s', (_, request) => {
    expect(decide({ ...request, confirmed: true })).toMatchObject({
      kind: 'blocked',
      why: 'last-validator',
      discard: [{ response: leaves }],
    });
  });

  it('can leave once another validator has joined', () => {
    expect(decide({ ...ballot('out', A, [A, B]), confirmed: true }).kind).toBe('vote');
  });
});
