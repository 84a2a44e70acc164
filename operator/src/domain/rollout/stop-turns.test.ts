import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS } from '@quorum-operator/common/api/resources.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';
import type { PodDisruptionBudget } from '@quorum-operator/common/kube/manifests.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, ResourceType } from '@quorum-operator/common/kube/types.ts';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { unchanged } from '../../../test/kube/preconditions.ts';
import {
  demoConsortium,
  identities,
  NOW,
  observeServing,
  organizations,
  pod,
  quorumNode,
  statefulSet,
} from '../../../test/quorum-node/testing.ts';
import { Rollouts } from '../../controllers/quorum-node/rollout/rollouts.ts';
import type { ControllerDeps } from '../deps.ts';
import type { GatewayTarget } from '../gateway-client/client.ts';
import type { ConsortiumLock, LockHolder } from './consortium-lock.ts';
import {
  CLOSING_SECONDS,
  DOWNTIME_SECONDS,
  haltedTurnsSeconds,
  nextHaltedTurn,
  POLL_SECONDS,
  ranForWholeWindow,
  rollOutBlocks,
  turnSeconds,
} from './pace.ts';
import type { OtherNode } from './rules.ts';
import { rollout, type Turn } from './rules.ts';
import { readSeals, sealWindow, silentValidators } from './seals.ts';
import { turnOf } from './stop-turns.ts';

const target: GatewayTarget = { address: '192.0.2.1', servername: 'a', caBundle: '' };
const PERIOD = 2;
const TIMEOUT = 4;

const consortium = (hosted = false, consensus: object = {}) =>
  ({
    spec: {
      organizations: [{ hosted: true }, { hosted }],
      consensus: { algorithm: 'QBFT', blockPeriodSeconds: PERIOD, requestTimeoutSeconds: TIMEOUT, ...consensus },
    },
  }) as unknown as Consortium;

interface Block {
  readonly time: number;
  readonly proposer: string;
  readonly validators: readonly string[];
}

/** Fakes a gateway whose node has received the blocks up to `time`. `blocks[0]` is block 1. */
function gatewaysAt(blocks: readonly Block[], time: number) {
  const head = blocks.findLastIndex((one) => one.time <= time) + 1;
  const numberOf = (value: unknown) => (value === 'latest' ? head : Number(value));
  return {
    consensus: async (_: GatewayTarget, method: string, params: readonly unknown[] = []): Promise<unknown> => {
      const [from, to] = params.map(numberOf) as [number, number];
      const found = blocks[from - 1]!;
      if (method === 'istanbul_getValidators') return found.validators;
      if (method === 'eth_getBlockByNumber') {
        return { number: hex(from), hash: '0x', timestamp: found.time, miner: found.proposer };
      }
      const sealerActivity: Record<string, number> = {};
      for (const { proposer } of blocks.slice(from - 1, to - 1)) sealerActivity[proposer] = 1;
      return { sealerActivity };
    },
  };
}

const named = (count: number) => Array.from({ length: count }, (_, index) => hex(index));

/** Builds blocks up to time `until`, proposed in rotation. */
function sealed(validators: readonly string[], until: number, period = PERIOD, count = 500): Block[] {
  return Array.from({ length: count }, (_, index) => ({
    time: until - (count - 1 - index) * period,
    proposer: validators[index % validators.length]!,
    validators,
  }));
}

describe("a validator's restart turn", () => {
  const four = named(4);
  const length = turnSeconds(4, { blockPeriodSeconds: PERIOD });
  /** Start of a turn of 0x1, in Unix seconds. */
  const begin = 4_000_001 * length;
  const turnAt = async (own: string, blocks: readonly Block[], now: number, more: object = {}) => {
    const gateways = gatewaysAt(blocks, Number.POSITIVE_INFINITY);
    const seals = await readSeals(gateways, target);
    const here = new Set(['0x0', '0x1']);
    return turnOf(gateways, target, { consortium: consortium(), own, here, seals, now: new Date(now * 1000), ...more });
  };

  it('applies only to nodes in the validator set of a chain that spans clusters', async () => {
    const blocks = sealed(four, begin);
    expect(await turnAt('0x1', blocks, begin, { here: new Set(four) })).toBeUndefined();
    expect(await turnAt('0x1', blocks, begin, { consortium: consortium(true) })).toBeUndefined();
    expect(await turnAt('0x9', blocks, begin)).toBeUndefined();
    expect(await turnAt('0x1', blocks, begin)).toMatchObject({ kind: 'later' });
  });

  it('announces the turn with its times, and opens it once all validators have proposed in it', async () => {
    const window = (sealWindow(4) - 1) * PERIOD;
    const at = (seconds: number) => turnAt('0x1', sealed(four, begin + seconds), begin + seconds);
    const time = (seconds: number) => new Date(seconds * 1000).toISOString().slice(11, 19);
    const end = begin + length - CLOSING_SECONDS;
    const why = (turn: Turn | undefined) => (turn?.kind === 'later' ? turn.why : turn);
    expect(why(await at(-1))).toContain(`${time(begin)} to ${time(end)} UTC`);
    expect(why(await at(window - 1))).toContain(`${time(begin)} to ${time(end)} UTC`);
    expect(await at(window)).toEqual({ kind: 'now', until: new Date(end * 1000) });
    expect(why(await at(length - CLOSING_SECONDS + 1))).toContain(time(begin + 4 * length));
  });

  it('follows the clock alone in a halted chain and lasts one minute per validator', async () => {
    const { from, until } = nextHaltedTurn(four, '0x1', begin);
    const at = (seconds: number) => turnAt('0x1', sealed(four, begin - 600), seconds, { halted: true });
    expect(await at(from - 1)).toMatchObject({
      kind: 'later',
      why: expect.stringMatching(/turn.*UTC/),
    });
    expect(await at(from)).toEqual({ kind: 'now', until: new Date(until * 1000) });
    expect(await at(until + 1)).toMatchObject({ kind: 'later' });
    expect(nextHaltedTurn(four, '0x1', until + 1).from - from).toBe(haltedTurnsSeconds(4));
    expect(haltedTurnsSeconds(4)).toBe(240);
  });

  it('ends the turn by block timestamps, even if the local clock is slow', async () => {
    const blocks = sealed(four, begin + length);
    expect(await turnAt('0x1', blocks, begin + length - CLOSING_SECONDS)).toMatchObject({ kind: 'later' });
  });

  it('stays closed shortly after a change of the validator set or block period', async () => {
    const now = begin + 40;
    const grown = (since: number) =>
      sealed(four, now).map((one) => (one.time < since ? { ...one, validators: four.slice(1) } : one));
    expect(await turnAt('0x1', grown(begin - length + 4), now)).toMatchObject({
      kind: 'later',
      why: expect.stringMatching(/changed.*\d+ minutes/),
    });
    expect(await turnAt('0x1', grown(begin - length - 4), now)).toMatchObject({ kind: 'now' });
    const transition = (block: number) => {
      const of = consortium(false, { blockPeriodSeconds: 5 });
      return { consortium: { ...of, status: { transitions: [{ block, blockPeriodSeconds: PERIOD }] } } };
    };
    expect(await turnAt('0x1', sealed(four, now), now, transition(480))).toMatchObject({
      why: expect.stringMatching(/changed.*\d+ minutes/),
    });
    expect(await turnAt('0x1', sealed(four, now), now, transition(100))).toMatchObject({ kind: 'now' });
  });

  it('opens on a chain with a long empty block period, whether busy or idle', async () => {
    const idle = consortium(false, { emptyBlockPeriodSeconds: 20 });
    const long = turnSeconds(4, { blockPeriodSeconds: PERIOD, emptyBlockPeriodSeconds: 20 });
    const now = 4_000_001 * long + 100;
    expect(await turnAt('0x1', sealed(four, now), now, { consortium: idle })).toMatchObject({ kind: 'now' });
    expect(await turnAt('0x1', sealed(four, now, 20), now, { consortium: idle })).toMatchObject({ kind: 'now' });
  });
});

describe('an operator that is delayed between its decision and the stop', () => {
  const enodes = [`enode://${'ab'.repeat(64)}@192.0.2.9:30303`];
  const spanning = demoConsortium({
    organizations: [...organizations.map((name) => ({ name })), { name: 'echo', hosted: false, remote: { enodes } }],
  });
  const own = identities.alpha.address.toLowerCase();
  const validators = organizations.map((name) => identities[name].address.toLowerCase()).sort();
  const length = turnSeconds(4, { blockPeriodSeconds: PERIOD });
  /** A time in the turn of alpha's validator, after all validators have proposed. */
  const begin = (Math.floor(NOW.getTime() / 1000 / length / 4) * 4 + validators.indexOf(own)) * length + 20;
  const node = { ...quorumNode(), status: { address: own } } as unknown as QuorumNode;
  const observation = (change: object) =>
    observeServing(
      { node, consortium: spanning, ...change },
      { time: new Date(begin * 1000).toISOString(), blockTime: begin },
    );

  /** @param held seconds that the API server takes to grant the lock */
  function operator(held: number, holder?: LockHolder, at = begin) {
    let now = at;
    const deleted: unknown[] = [];
    const opened: unknown[] = [];
    const lock = {
      holder: async () => holder,
      take: async () => {
        now += held;
        return true;
      },
    } as unknown as ConsortiumLock;
    const deps = {
      now: () => new Date(now * 1000),
      gateways: gatewaysAt(sealed(validators, begin), begin),
      client: { delete: async (_: ResourceType, key: Key) => deleted.push(key.name) },
      preconditions: unchanged,
      applier: { apply: async (_: ResourceType, { spec }: PodDisruptionBudget) => opened.push(spec.maxUnavailable) },
      informers: {
        of: (type: ResourceType) => ({
          byIndex: () => [node],
          list: () => [],
          get: () =>
            type === CONSORTIUMS
              ? demoConsortium()
              : type === PODS
                ? pod()
                : { metadata: {}, data: { 'ca.crt': 'PEM' } },
        }),
      },
    } as unknown as ControllerDeps;
    return { rollouts: new Rollouts(deps, lock), deleted, opened };
  }

  it.each([
    [1, 'restart', ['alpha-validator-0']],
    [30, 'wait', []],
  ])('after a delay of %i s, decides to %s', async (held, kind, pods) => {
    const { rollouts, deleted } = operator(held);
    const running = pod({ geth: { state: { running: { startedAt: '2026-03-01T10:00:00Z' } } } });
    const decision = await rollouts.step(observation({ pod: running, statefulSet: statefulSet('two') }), false);
    expect(decision.kind).toBe(kind);
    expect(deleted).toEqual(pods);
  });

  it.each([
    [1, 'drain', [1]],
    [30, 'wait', []],
  ])('after a delay of %i s during a drain, decides to %s', async (held, kind, budgets) => {
    const { rollouts, opened } = operator(held);
    const running = pod({ geth: { state: { running: { startedAt: '2026-03-01T10:00:00Z' } } } });
    const drained = { pod: running, statefulSet: statefulSet('one'), cordoned: 'machine-1' };
    expect((await rollouts.step(observation(drained), false)).kind).toBe(kind);
    expect(opened).toEqual(budgets);
  });

  it.each([
    [0, 'restart'],
    [60, 'wait'],
  ])('%i s after the turn begins in a halted chain, decides to %s', async (seconds, kind) => {
    const at = nextHaltedTurn(validators, own, begin + 600).from + seconds;
    const { rollouts } = operator(1, undefined, at);
    const running = pod({ geth: { state: { running: { startedAt: '2026-03-01T10:00:00Z' } } } });
    const { others, gateway } = observation({});
    const time = new Date(at * 1000);
    const stale = { at: time, status: { ...gateway!.status!, time: time.toISOString() } };
    const haltedNetwork = { others: others.map((one) => ({ ...one, serving: false })), gateway: stale };
    const changed = observation({ pod: running, statefulSet: statefulSet('two'), ...haltedNetwork });
    expect(await rollouts.step(changed, false)).toMatchObject({ kind });
  });

  it('needs a recent permission to stop a running node for a copy', async () => {
    const since = (seconds: number) => new Date((begin - seconds) * 1000);
    const stopped = (seconds: number, change: object = {}) => {
      const holder = {
        node: 'demo-alpha/alpha-validator',
        pod: 'uid-pod',
        purpose: 'Copy',
        since: since(seconds),
      } as const;
      return operator(0, holder).rollouts.stoppedForCopy(observation({ copyFor: 'cold', ...change }));
    };
    expect(await stopped(5)).toBe(true);
    expect(await stopped(60)).toBe(false);
    expect(await stopped(60, { pod: pod({ deleting: true }) })).toBe(true);
    expect(await stopped(3600, { pod: undefined })).toBe(true);
  });
});

interface Scenario {
  /** Index of each validator's operator. */
  readonly homes: readonly number[];
  /** Time at which each validator becomes outdated, in seconds from the start. */
  readonly wishes: readonly number[];
  /** Time at which the last validator is voted in. Undefined if it is in the set from the start. */
  readonly joins?: number | undefined;
  /** Clock error of each operator, in seconds. */
  readonly clocks: readonly number[];
  /** Seconds by which a node's view of the chain lags. Called once per check. */
  readonly lag: () => number;
  /** Seconds from a decision until geth exits. */
  readonly delay: () => number;
  readonly away: () => number;
  readonly takesTurns?: boolean;
}

const first = 1_700_000_000;
/** In seconds. */
const LONGEST_LAG = 30;

/** Simulates operators that share only the chain and restart their validators under the rollout rules. */
async function simulate(
  scenario: Scenario,
  seconds: number,
): Promise<{ mostDown: number; doneAfter: number | undefined }> {
  const { homes, wishes, joins, clocks, takesTurns = true } = scenario;
  const all = named(homes.length);
  let set = joins === undefined ? all : all.slice(0, -1);
  const blocks = sealed(set, first);
  const stops = new Map<string, number>();
  const starts = new Map<string, number>();
  const done = new Set<string>();
  /** The lock holder of each operator. */
  const locks = new Map<number, string>();
  const isDown = (name: string, time: number) => time >= stops.get(name)! && time < starts.get(name)!;
  let mostDown = 0;
  let nextBlock = first + PERIOD;

  /** The first block with the full set may come late, because the rounds of stopped validators must time out. */
  const votedIn = () => blocks.find(({ validators }) => validators === all)?.time ?? Number.POSITIVE_INFINITY;

  const mayStop = async (name: string, time: number) => {
    const operatorIndex = homes[all.indexOf(name)]!;
    const here = all.filter((_, index) => homes[index] === operatorIndex);
    const gateways = gatewaysAt(blocks, time - scenario.lag());
    const now = new Date((time + clocks[operatorIndex]!) * 1000);
    const seals = await readSeals(gateways, target);
    const silent = silentValidators(seals);
    const decision = rollout({
      role: 'Validator',
      pod: { uid: name, revision: 'outdated', ready: true, terminating: false, running: true },
      fresh: true,
      seals: {
        validators: seals.validators,
        silent,
        window: sealWindow(seals.validators.length),
        ownSilent: silent.includes(name),
        silenceCounts: true,
        startedRecently: here.find((one) => !ranForWholeWindow(seals, new Date((starts.get(one) ?? 0) * 1000))),
        turn: takesTurns
          ? await turnOf(gateways, target, { consortium: consortium(), own: name, here: new Set(here), seals, now })
          : undefined,
      },
      others: here.filter((one) => one !== name).map((one) => other(one, set.includes(one), isDown(one, time))),
      allowHalt: false,
    });
    return decision.kind === 'restart';
  };

  for (let time = first; time < first + seconds; time++) {
    // A node is voted in only while it is serving.
    if (joins !== undefined && time >= first + joins && ![...locks.values()].includes(all.at(-1)!)) set = all;
    const down = set.filter((name) => isDown(name, time));
    mostDown = Math.max(mostDown, down.length);
    if (time >= nextBlock && set.length - down.length >= quorumSize(set.length)) {
      // Each round of a stopped proposer ends with a timeout.
      let turn = set.indexOf(blocks.at(-1)!.proposer) + 1;
      for (; down.includes(set[turn % set.length]!); turn++) time += TIMEOUT;
      blocks.push({ time, proposer: set[turn % set.length]!, validators: set });
      nextBlock = time + PERIOD;
    }
    for (const [operatorIndex, name] of locks) {
      const start = starts.get(name)!;
      if (!blocks.some((one) => one.time > start && (one.proposer === name || !set.includes(name)))) continue;
      locks.delete(operatorIndex);
      done.add(name);
    }
    if (done.size === all.length) return { mostDown, doneAfter: time - first };
    if (time % POLL_SECONDS !== 0) continue;
    for (const [index, name] of all.entries()) {
      if (locks.has(homes[index]!) || done.has(name) || time < first + wishes[index]!) continue;
      // A joining node would be stopped like a member until it has received the block that voted it in.
      if (joins !== undefined && name === all.at(-1) && time < votedIn() + LONGEST_LAG) continue;
      if (!(await mayStop(name, time))) continue;
      locks.set(homes[index]!, name);
      stops.set(name, time + scenario.delay());
      starts.set(name, stops.get(name)! + scenario.away());
    }
  }
  return { mostDown, doneAfter: undefined };
}

const other = (name: string, inValidatorSet: boolean, down: boolean): OtherNode => ({
  name,
  namespace: '',
  role: 'Validator',
  inValidatorSet,
  serving: !down,
  restarting: down,
  terminating: false,
  due: false,
});

describe('operators that share only the chain', () => {
  const prompt = { clocks: [0, 0, 0], lag: () => 0, delay: () => 2, away: () => DOWNTIME_SECONDS };

  it('stop two validators at once without turns, and only one with turns', async () => {
    const scenario = { ...prompt, homes: [0, 0, 1, 1], wishes: [0, 0, 0, 0] };
    expect((await simulate({ ...scenario, takesTurns: false }, 100)).mostDown).toBe(2);
    expect((await simulate(scenario, 1000)).mostDown).toBe(1);
  });

  it.each([4, 7, 10])('restart all %i validators within the estimated time', async (validators) => {
    const homes = named(validators).map((_, index) => index % 3);
    const { doneAfter } = await simulate({ ...prompt, homes, wishes: homes.map(() => 0) }, 10_000);
    const network = { validators, members: 0, blockPeriodSeconds: PERIOD, requestTimeoutSeconds: TIMEOUT };
    expect(doneAfter).toBeLessThanOrEqual(rollOutBlocks({ ...network, takesTurns: true }) * PERIOD);
  });

  it('never have two validators down at once, for any restart times and block lag', async () => {
    const scenario = fc.integer({ min: 4, max: 6 }).chain((validators) =>
      fc.record({
        homes: fc.array(fc.integer({ min: 0, max: 2 }), { minLength: validators, maxLength: validators }),
        wishes: fc.array(fc.integer({ min: 0, max: 600 }), { minLength: validators, maxLength: validators }),
        joins:
          validators > 4 ? fc.option(fc.integer({ min: 0, max: 900 }), { nil: undefined }) : fc.constant(undefined),
        clocks: fc.array(fc.integer({ min: -5, max: 5 }), { minLength: 3, maxLength: 3 }),
        lags: fc.infiniteStream(fc.integer({ min: 0, max: LONGEST_LAG })),
        delays: fc.infiniteStream(fc.integer({ min: 0, max: 15 })),
        aways: fc.infiniteStream(fc.integer({ min: 5, max: 120 })),
      }),
    );
    await fc.assert(
      fc.asyncProperty(scenario, async ({ lags, delays, aways, ...rest }) => {
        const next = (stream: Iterator<number>) => () => stream.next().value as number;
        const result = await simulate({ ...rest, lag: next(lags), delay: next(delays), away: next(aways) }, 10_000);
        expect(result.mostDown).toBeLessThanOrEqual(1);
        expect(result.doneAfter).toBeDefined();
      }),
      { numRuns: 60 },
    );
  }, 60_000);
});
