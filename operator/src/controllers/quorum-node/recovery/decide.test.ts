import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { haltedTurnsSeconds } from '../../../domain/rollout/pace.ts';
import { diagnose, type HaltInput, type WatchedValidator } from './decide.ts';

const NOW = new Date('2026-03-01T12:00:00Z');
const ago = (seconds: number) => new Date(NOW.getTime() - seconds * 1000);
const addresses = ['0xa', '0xb', '0xc', '0xd'];

/** One of four fully connected validators that have run for an hour. The last block is ten minutes old. */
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
/** Restarted during the halt. */
const back = { startedAt: ago(90) };

const cases: [string, Partial<HaltInput>, object][] = [
  [
    'is alive while blocks arrive',
    { watched: four({ lastBlock: ago(3) }, { lastBlock: ago(2) }, { lastBlock: ago(2) }, { lastBlock: ago(2) }) },
    { kind: 'alive', behind: [] },
  ],
  [
    'is alive with one node behind when only that node has no recent block',
    { watched: four(undefined, { lastBlock: ago(2) }, { lastBlock: ago(2) }, { lastBlock: ago(2) }) },
    { kind: 'alive', behind: ['demo/0'] },
  ],
  ['is unknown when no gateway responds', { watched: four(down, down, down, down) }, { kind: 'unknown' }],
  [
    'names the missing validators when two of four are down',
    { watched: four({ peers: ['0xb'] }, { peers: ['0xa'] }, down, down) },
    { kind: 'validators-missing', missing: ['0xc', '0xd'], needed: 3 },
  ],
  [
    'counts an unreachable validator as running when its peers are connected to it',
    { watched: four({ peers: ['0xb', '0xc'] }, { peers: ['0xa', '0xc'] }, down, down) },
    { kind: 'no-agreement' },
  ],
  [
    'reports a partition when no connected group is a quorum',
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
    'counts validators as connected through other validators',
    { watched: four({ peers: ['0xb'] }, { peers: ['0xc'] }, { peers: ['0xd'] }, { peers: [] }) },
    { kind: 'no-agreement' },
  ],
  // Rounds end 6 s after the last block, then 14, 30, 60, 90 and so on.
  [
    "waits when the survivors' next round starts soon after a quorum returns",
    { quorumSince: ago(5) },
    { step: { kind: 'wait', seconds: 8 } },
  ],
  [
    'waits for a round that is ten seconds away when the quorum is first observed',
    {
      quorumSince: undefined,
      watched: four({ lastBlock: ago(620) }, ...[1, 2, 3].map(() => ({ lastBlock: ago(620) }))),
    },
    { step: { kind: 'wait', seconds: 18 } },
  ],
  [
    'restarts a survivor when the next round produced no block',
    { quorumSince: ago(39) },
    { step: { kind: 'restart', nodes: ['demo/0'], all: false } },
  ],
  [
    'does not wait for the next round when the timeout is uncapped',
    { quorumSince: ago(9), maxRequestTimeoutSeconds: undefined },
    { step: { kind: 'restart', nodes: ['demo/0'], all: false } },
  ],
  [
    'does not wait for the next round when too few validators stayed up',
    { quorumSince: ago(9), watched: four({ startedAt: ago(3600) }, back, back, back) },
    { step: { kind: 'restart', nodes: ['demo/0'], all: false } },
  ],
  [
    'restarts one survivor when two stayed up and two returned',
    { watched: four(undefined, undefined, back, back) },
    { step: { kind: 'restart', nodes: ['demo/0'], all: false } },
  ],
  [
    'waits for a restart to take effect',
    { watched: four({ startedAt: ago(20) }, undefined, back, back) },
    { step: { kind: 'wait', seconds: 20 } },
  ],
  [
    'restarts the next survivor when the first restart did not help',
    { watched: four({ startedAt: ago(45) }, undefined, back, back) },
    { step: { kind: 'restart', nodes: ['demo/1'], all: false } },
  ],
  [
    'waits longer after every validator was restarted once',
    { watched: four({ startedAt: ago(100) }, { startedAt: ago(50) }, back, back) },
    { step: { kind: 'wait', seconds: 10 } },
  ],
  [
    'restarts all together when single restarts did not help',
    {
      watched: four({ startedAt: ago(200) }, { startedAt: ago(130) }, { startedAt: ago(300) }, { startedAt: ago(300) }),
    },
    { step: { kind: 'restart', nodes: ['demo/0', 'demo/1', 'demo/2', 'demo/3'], all: true } },
  ],
  [
    'waits twice as long after the first restart of all',
    { restartsOfAll: 1, watched: four(...[1, 2, 3, 4].map(() => ({ startedAt: ago(100) }))) },
    { step: { kind: 'wait', seconds: 20 } },
  ],
  [
    'gives up after two restarts of all',
    { restartsOfAll: 2, watched: four(...[1, 2, 3, 4].map(() => ({ startedAt: ago(300) }))) },
    { step: { kind: 'exhausted' } },
  ],
  [
    'skips a validator that is held back',
    { watched: four({ heldBack: 'it is paused' }) },
    { step: { kind: 'restart', nodes: ['demo/1'], all: false } },
  ],
  [
    'reports when every survivor is held back',
    { watched: four({ heldBack: 'it is paused' }, back, back, back) },
    { step: { kind: 'held', nodes: [{ name: 'demo/0', why: 'it is paused' }] } },
  ],
  [
    'waits for the turns of remote survivors before restarting all',
    { takesTurns: true, watched: [validator(0, back), validator(1, back)] },
    { step: { kind: 'wait', seconds: 150 } },
  ],
  [
    'restarts one validator at a time even if none was down',
    {},
    { step: { kind: 'restart', nodes: ['demo/0'], all: false } },
  ],
];

describe('the diagnosis of a halt', () => {
  it.each(cases)('%s', (_, change, expected) => {
    expect(diagnose({ ...halted, ...change })).toMatchObject(expected);
  });

  it('restarts at most as many validators at once as the network tolerates losing', () => {
    const seven = ['0x1', '0x2', '0x3', '0x4', '0x5', '0x6', '0x7'];
    const watched = seven.map((address, index) => ({ ...validator(0), name: `demo/${index}`, address, peers: seven }));
    const { step } = diagnose({ ...halted, validators: seven, watched }) as unknown as { step: { nodes: string[] } };
    expect(step.nodes).toEqual(['demo/0', 'demo/1']);
  });
});

/** Simulation of several operators that each host some validators of one chain. */
interface Simulation {
  /** Index of each validator's operator. */
  readonly homes: readonly number[];
  /** Operators that are down. */
  readonly gone: readonly number[];
  readonly takesTurns: boolean;
  /** Clock error of each operator, in seconds. */
  readonly clocks: readonly number[];
  /** Seconds from a restart decision to geth's exit, and from the exit to its return. */
  readonly delay: () => number;
  readonly away: () => number;
  /** Start of the halt relative to the turn schedule, in seconds. */
  readonly offset: number;
}

/** Simulates a halt that no restart ends. `together` is the most clusters that had a validator down at once. */
function restarts({ homes, gone, takesTurns, clocks, delay, away, offset }: Simulation, seconds: number) {
  const begin = Date.UTC(2026, 2, 1) / 1000 + offset;
  const all = homes.map((home, index) => ({ home, address: `0x${index}`, from: 0, until: begin - 3600 }));
  const since = new Map<number, Date>();
  const history: { time: number; address: string; home: number; all: boolean }[] = [];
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
        history.push({ time: time - begin, address: one.address, home, all: step.all });
      }
    }
  }
  return { seen: history, together };
}

describe('operators of a halted chain that spans clusters', () => {
  const prompt = { clocks: [0, 0], delay: () => 2, away: () => 15, offset: 0, gone: [], homes: [0, 0, 1, 1] };

  it('restart validators simultaneously without turns, and never with turns', () => {
    expect(restarts({ ...prompt, takesTurns: false }, 300).together).toBe(2);
    expect(restarts({ ...prompt, takesTurns: true }, 1800).together).toBe(1);
  });

  it('restart each validator in bounded time and then a whole cluster, even if other operators are down', () => {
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
        const { seen: history, together } = restarts(
          { ...rest, takesTurns: true, delay: next(delays), away: next(aways) },
          4 * round,
        );
        expect(together).toBeLessThanOrEqual(1);
        for (const [index, home] of homes.entries()) {
          if (gone.includes(home)) continue;
          const own = history.filter(({ address }) => address === `0x${index}`);
          expect(own[0]?.all).toBe(false);
          expect(own[0]?.time).toBeLessThanOrEqual(round + 60);
          expect(own.some(({ all }) => all)).toBe(true);
        }
      }),
      { numRuns: 100 },
    );
  });
});
