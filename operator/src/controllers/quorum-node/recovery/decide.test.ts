import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { haltedTurnsSeconds } from '../../../domain/rollout/pace.ts';
import { diagnose, type HaltInput, type WatchedValidator } from './decide.ts';

const NOW = new Date('2026-03-01T12:00:00Z');
const ago = (seconds: number) => new Date(NOW.getTime() - seconds * 1000);
const addresses = ['0xa', '0xb', '0xc', '0xd'];

/** Four validators that are connected with each other, up for an hour; the last block is ten minutes old. */
const validator = (index: number, change: Partial<WatchedValidator> = {}): WatchedValidator => ({
  name: `demo/${index}`,
  address: addresses[index]!,
  up: true,
  startedAt: ago(3600),
  lastBlock: ago(600),
  peers: addresses.filter((_, other) => other !== index),
  ...change,
});
const four = (...changes: (Partial<WatchedValidator> | undefined)[]) =>
  addresses.map((_, index) => validator(index, changes[index]));
const halted: HaltInput = {
  now: NOW,
  validators: addresses,
  watched: four(),
  freshSeconds: 14,
  quorumSince: ago(60),
  blockPeriodSeconds: 2,
  requestTimeoutSeconds: 4,
  maxRequestTimeoutSeconds: 30,
};
const down = { up: false, startedAt: undefined, lastBlock: undefined, peers: [] };
/** Came back half a minute ago, when the chain stood still already. */
const back = { startedAt: ago(90) };

const cases: [string, Partial<HaltInput>, object][] = [
  [
    'blocks arrive',
    { watched: four({ lastBlock: ago(3) }, { lastBlock: ago(2) }, { lastBlock: ago(2) }, { lastBlock: ago(2) }) },
    { kind: 'alive', behind: [] },
  ],
  [
    'one node does not get them',
    { watched: four(undefined, { lastBlock: ago(2) }, { lastBlock: ago(2) }, { lastBlock: ago(2) }) },
    { kind: 'alive', behind: ['demo/0'] },
  ],
  ['nobody answers', { watched: four(down, down, down, down) }, { kind: 'unknown' }],
  [
    'two are down',
    { watched: four({ peers: ['0xb'] }, { peers: ['0xa'] }, down, down) },
    { kind: 'validators-missing', missing: ['0xc', '0xd'], needed: 3 },
  ],
  [
    'one is down and another does not answer us, but its peers see it',
    { watched: four({ peers: ['0xb', '0xc'] }, { peers: ['0xa', '0xc'] }, down, down) },
    { kind: 'no-agreement' },
  ],
  [
    'all run and nobody is connected with the others',
    { watched: four({ peers: ['0xb'] }, { peers: ['0xa'] }, { peers: ['0xd'] }, { peers: ['0xc'] }) },
    {
      kind: 'disconnected',
      groups: [
        ['0xa', '0xb'],
        ['0xc', '0xd'],
      ],
      needed: 3,
    },
  ],
  [
    'they are connected by way of one another',
    { watched: four({ peers: ['0xb'] }, { peers: ['0xc'] }, { peers: ['0xd'] }, { peers: [] }) },
    { kind: 'no-agreement' },
  ],
  // Rounds end 6 s after the last block, then 14, 30, 60, 90 and so on.
  [
    'a quorum came together: the next round of those that stayed comes soon',
    { quorumSince: ago(5) },
    { step: { kind: 'wait', seconds: 8 } },
  ],
  [
    'the same, seen for the first time, with ten seconds to the next round',
    {
      quorumSince: undefined,
      watched: four({ lastBlock: ago(620) }, ...[1, 2, 3].map(() => ({ lastBlock: ago(620) }))),
    },
    { step: { kind: 'wait', seconds: 18 } },
  ],
  [
    'that round brought no block',
    { quorumSince: ago(39) },
    { step: { kind: 'restart', nodes: ['demo/0'], all: false } },
  ],
  [
    'without a cap the next round is minutes away: nobody waits for it',
    { quorumSince: ago(9), maxRequestTimeoutSeconds: undefined },
    { step: { kind: 'restart', nodes: ['demo/0'], all: false } },
  ],
  [
    'too few stayed to take the others with them: nobody waits for their round',
    { quorumSince: ago(9), watched: four({ startedAt: ago(3600) }, back, back, back) },
    { step: { kind: 'restart', nodes: ['demo/0'], all: false } },
  ],
  [
    'two are back, two have stayed: one of these is restarted',
    { watched: four(undefined, undefined, back, back) },
    { step: { kind: 'restart', nodes: ['demo/0'], all: false } },
  ],
  [
    'the restart is given time',
    { watched: four({ startedAt: ago(20) }, undefined, back, back) },
    { step: { kind: 'wait', seconds: 20 } },
  ],
  [
    'then the next one',
    { watched: four({ startedAt: ago(45) }, undefined, back, back) },
    { step: { kind: 'restart', nodes: ['demo/1'], all: false } },
  ],
  [
    'all were restarted one by one: that is given more time',
    { watched: four({ startedAt: ago(100) }, { startedAt: ago(50) }, back, back) },
    { step: { kind: 'wait', seconds: 10 } },
  ],
  [
    'and only then all at once',
    {
      watched: four({ startedAt: ago(200) }, { startedAt: ago(130) }, { startedAt: ago(300) }, { startedAt: ago(300) }),
    },
    { step: { kind: 'restart', nodes: ['demo/0', 'demo/1', 'demo/2', 'demo/3'], all: true } },
  ],
  [
    'the same again, which is given twice the time',
    { restartsOfAll: 1, watched: four(...[1, 2, 3, 4].map(() => ({ startedAt: ago(100) }))) },
    { step: { kind: 'wait', seconds: 20 } },
  ],
  [
    'restarts of all did not help twice: that is for a person',
    { restartsOfAll: 2, watched: four(...[1, 2, 3, 4].map(() => ({ startedAt: ago(300) }))) },
    { step: { kind: 'exhausted' } },
  ],
  [
    'one must not be restarted: the next one is',
    { watched: four({ heldBack: 'it is paused' }) },
    { step: { kind: 'restart', nodes: ['demo/1'], all: false } },
  ],
  [
    'none of those that stayed may be restarted',
    { watched: four({ heldBack: 'it is paused' }, back, back, back) },
    { step: { kind: 'held', nodes: [{ name: 'demo/0', why: 'it is paused' }] } },
  ],
  [
    'those that stayed are in other clusters: they have their turns before all here are restarted',
    { takesTurns: true, watched: [validator(0, back), validator(1, back)] },
    { step: { kind: 'wait', seconds: 150 } },
  ],
  [
    'nobody was away: survivors are restarted all the same, one at a time',
    {},
    { step: { kind: 'restart', nodes: ['demo/0'], all: false } },
  ],
];

describe('a chain that stands still', () => {
  it.each(cases)('%s', (_, change, expected) => {
    expect(diagnose({ ...halted, ...change })).toMatchObject(expected);
  });

  it('no more are restarted at a time than are tolerated to be down', () => {
    const seven = ['0x1', '0x2', '0x3', '0x4', '0x5', '0x6', '0x7'];
    const watched = seven.map((address, index) => ({ ...validator(0), name: `demo/${index}`, address, peers: seven }));
    const { step } = diagnose({ ...halted, validators: seven, watched }) as unknown as { step: { nodes: string[] } };
    expect(step.nodes).toEqual(['demo/0', 'demo/1']);
  });
});

/** Operators of one chain, each with some of its validators, and when they look. */
interface Scene {
  /** Operator of each validator. */
  readonly homes: readonly number[];
  /** Operators that are gone. */
  readonly gone: readonly number[];
  readonly takesTurns: boolean;
  /** Seconds by which the clock of each operator is wrong. */
  readonly clocks: readonly number[];
  /** Seconds from a decision to the end of geth, and from there to its return. */
  readonly delay: () => number;
  readonly away: () => number;
  /** Seconds from the begin of all turns to that of the halt. */
  readonly offset: number;
}

/** A chain that no restart brings to life again, so that all of them are seen: by time, validator and operator. */
function restarts({ homes, gone, takesTurns, clocks, delay, away, offset }: Scene, seconds: number) {
  const begin = Date.UTC(2026, 2, 1) / 1000 + offset;
  const all = homes.map((home, index) => ({ home, address: `0x${index}`, from: 0, until: begin - 3600 }));
  const since = new Map<number, Date>();
  const seen: { time: number; address: string; home: number; all: boolean }[] = [];
  let together = 0;
  for (let time = begin; time < begin + seconds; time += 1) {
    const down = all.filter(({ from, until }) => time >= from && time < until && from > 0);
    together = Math.max(together, new Set(down.map(({ home }) => home)).size);
    const up = all.filter((one) => !down.includes(one));
    for (const home of new Set(homes)) {
      if (gone.includes(home) || (time + home) % 5 !== 0) continue;
      const now = new Date((time + clocks[home]!) * 1000);
      const { step } = diagnose({
        ...halted,
        now,
        quorumSince: since.get(home),
        validators: all.map(({ address }) => address),
        watched: all
          .filter((one) => one.home === home)
          .map((one) => ({
            name: one.address,
            address: one.address,
            up: up.includes(one),
            startedAt: new Date(one.until * 1000),
            lastBlock: new Date((begin - 100) * 1000),
            peers: up.map(({ address }) => address),
          })),
        takesTurns,
      }) as { step?: { kind: string; nodes: string[]; all: boolean } };
      if (step === undefined) since.delete(home);
      else if (!since.has(home)) since.set(home, now);
      if (step?.kind !== 'restart') continue;
      for (const one of all.filter(({ address }) => step.nodes.includes(address))) {
        one.from = time + delay();
        one.until = one.from + away();
        seen.push({ time: time - begin, address: one.address, home, all: step.all });
      }
    }
  }
  return { seen, together };
}

describe('operators of several clusters whose chain stands still', () => {
  const prompt = { clocks: [0, 0], delay: () => 2, away: () => 15, offset: 0, gone: [], homes: [0, 0, 1, 1] };

  it('restart validators in the same moment if none has to wait for its turn, and never with turns', () => {
    expect(restarts({ ...prompt, takesTurns: false }, 300).together).toBe(2);
    expect(restarts({ ...prompt, takesTurns: true }, 1800).together).toBe(1);
  });

  it('have each restarted in bounded time, also when the other operators are gone; then all of one cluster at once', () => {
    const scene = fc.record({
      homes: fc.array(fc.integer({ min: 0, max: 2 }), { minLength: 4, maxLength: 7 }),
      clocks: fc.array(fc.integer({ min: -5, max: 5 }), { minLength: 3, maxLength: 3 }),
      gone: fc.subarray([1, 2]),
      delays: fc.infiniteStream(fc.integer({ min: 0, max: 5 })),
      aways: fc.infiniteStream(fc.integer({ min: 5, max: 20 })),
      offset: fc.integer({ min: 0, max: 500 }),
    });
    fc.assert(
      fc.property(scene, ({ delays, aways, ...rest }) => {
        const next = (stream: Iterator<number>) => () => stream.next().value as number;
        const { homes, gone } = rest;
        const round = haltedTurnsSeconds(homes.length);
        const { seen, together } = restarts(
          { ...rest, takesTurns: true, delay: next(delays), away: next(aways) },
          4 * round,
        );
        expect(together).toBeLessThanOrEqual(1);
        for (const [index, home] of homes.entries()) {
          if (gone.includes(home)) continue;
          const own = seen.filter(({ address }) => address === `0x${index}`);
          expect(own[0]?.all).toBe(false);
          expect(own[0]?.time).toBeLessThanOrEqual(round + 60);
          expect(own.some(({ all }) => all)).toBe(true);
        }
      }),
      { numRuns: 100 },
    );
  });
});
