import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { PodDisruptionBudget } from '@quorum-operator/common/kube/manifests.ts';
import { NODES, PODDISRUPTIONBUDGETS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { describe, expect, it } from 'vitest';
import { unchanged } from '../../../../test/kube/preconditions.ts';
import {
  demoConsortium,
  identities,
  NOW,
  observeServing,
  organizations,
  pod,
  quorumNode,
  statefulSet,
} from '../../../../test/quorum-node/testing.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import type { GatewayTarget } from '../../../domain/gateway-client/client.ts';
import type { ConsortiumLock, LockHolder } from '../../../domain/rollout/consortium-lock.ts';
import { StaleObservationError } from '../../../runtime/stale.ts';
import type { NodeObservation } from '../observation.ts';
import { replaceableHolder } from './lock-takeover.ts';
import { Rollouts } from './rollouts.ts';

const HEAD = 1000;
const validators = organizations.map((name) => identities[name].address.toLowerCase());
const node = { ...quorumNode(), status: { address: validators[0] } } as unknown as QuorumNode;

function gatewaysOf(proposers: readonly string[]) {
  const responses: Record<string, unknown> = {
    istanbul_getValidators: validators,
    istanbul_status: { sealerActivity: Object.fromEntries(proposers.map((one) => [one, 1])) },
    eth_getBlockByNumber: { number: hex(HEAD), hash: '0x', timestamp: '0x0', miner: validators[1] },
  };
  return { consensus: async (_: GatewayTarget, method: string) => responses[method] };
}

/**
 * Runs a rollout step for a restarted validator, one of 25 with 30 s blocks, that has not proposed since.
 * @param fromBlock head when the validator came back, or undefined if it has not
 */
async function follow(seconds: number, fromBlock: number | undefined, ...changes: Partial<NodeObservation>[]) {
  const holder: LockHolder = {
    node: 'demo-alpha/alpha-validator',
    pod: 'uid-before',
    purpose: 'Restart',
    since: new Date(NOW.getTime() - seconds * 1000),
    fromBlock,
  };
  const deps = {
    now: () => NOW,
    gateways: gatewaysOf([]),
    informers: { of: (type: ResourceType) => ({ get: () => (type === PODS ? pod() : { data: { 'ca.crt': 'PEM' } }) }) },
  } as unknown as ControllerDeps;
  const lock = { holder: async () => holder, countFrom: async () => {} } as unknown as ConsortiumLock;
  const slow = demoConsortium({
    consensus: { algorithm: 'QBFT', blockPeriodSeconds: 30, requestTimeoutSeconds: 60, maxRequestTimeoutSeconds: 300 },
    validators: Array.from({ length: 25 }, (_, index) => ({ organization: 'alpha', node: `v${index}` })),
  });
  const rollouts = new Rollouts(deps, lock);
  const step = (change?: Partial<NodeObservation>) =>
    rollouts.step(observeServing({ node, consortium: slow, ...change }, { blockNumber: HEAD }), false);
  for (const change of changes.slice(0, -1)) await step(change);
  return step(changes.at(-1));
}

describe('a restarted node that is still starting after ten hours', () => {
  const starting = (secondsSinceProgress: number): Partial<NodeObservation> => ({
    gateway: { at: NOW, status: { time: NOW.toISOString(), reachable: false, secondsSinceProgress } },
  });

  it('fails only when it has not advanced for the length of the deadline', async () => {
    expect(await follow(36_000, undefined, starting(590))).toMatchObject({ kind: 'underway' });
    expect(await follow(36_000, undefined, starting(610))).toMatchObject({ kind: 'failed' });
  });

  it('does not fail when one query of its gateway fails', async () => {
    expect(await follow(36_000, undefined, starting(5), { gateway: undefined })).toMatchObject({ kind: 'underway' });
  });
});

describe('a restarted validator whose turn to propose comes after the deadline', () => {
  it('fails only after two turns without a proposal', async () => {
    expect(await follow(1100, HEAD - 34)).toMatchObject({ kind: 'underway' });
    expect(await follow(2100, HEAD - 68)).toMatchObject({ kind: 'underway' });
    expect(await follow(2200, HEAD - 71)).toMatchObject({ kind: 'failed' });
  });

  it('does not fail when its gateway is briefly unreachable', async () => {
    expect(await follow(1100, HEAD - 34, { gateway: undefined })).toMatchObject({ kind: 'underway' });
  });

  it('fails at the deadline if it has not come back', async () => {
    expect(await follow(590, undefined, { gateway: undefined })).toMatchObject({ kind: 'underway' });
    expect(await follow(610, undefined, { gateway: undefined })).toMatchObject({ kind: 'failed' });
  });
});

describe('a failed validator that holds the lock', () => {
  const holder: LockHolder = { node: 'demo-echo/echo-validator', pod: 'uid-echo', purpose: 'Restart', since: NOW };
  const running = pod({ geth: { state: { running: { startedAt: '2026-03-01T10:00:00Z' } } } });

  it.each([
    ['does not block other restarts if it is not in the validator set', `0x${'e'.repeat(40)}`, true, 'restart'],
    ['blocks a restart whose observation predates the failure', `0x${'e'.repeat(40)}`, false, 'wait'],
    ['blocks other restarts if it is in the validator set', validators[3], true, 'wait'],
  ])('%s', async (_, address, rolloutFailed, kind) => {
    const failed = {
      ...quorumNode({ organization: 'echo' }, { name: 'echo-validator', namespace: 'demo-echo', uid: 'echo' }),
      status: { address, rollout: { failed: { template: '', images: 'other' } } },
    };
    const get = (type: ResourceType) =>
      type === QUORUMNODES ? failed : type === PODS ? running : { data: { 'ca.crt': 'PEM' } };
    const deps = {
      now: () => NOW,
      client: { delete: async () => {} },
      preconditions: unchanged,
      gateways: gatewaysOf(validators),
      informers: {
        of: (type: ResourceType) => ({
          byIndex: () => [node],
          list: () => [],
          get: () => (type === CONSORTIUMS ? demoConsortium() : get(type)),
        }),
      },
    } as unknown as ControllerDeps;
    const lock = { holder: async () => holder, take: async () => true } as unknown as ConsortiumLock;
    const observation = observeServing({ node, pod: running, statefulSet: statefulSet('two') });
    const state = { role: 'Validator', serving: false, restarting: true, terminating: false, due: false } as const;
    const echo = { name: 'echo-validator', namespace: 'demo-echo', ...state, address, rolloutFailed };
    const others = [...observation.others, echo];
    expect(await new Rollouts(deps, lock).step({ ...observation, others }, false)).toMatchObject({ kind });
  });
});

describe("a stop that is decided by the chain's validator set", () => {
  const running = pod({ geth: { state: { running: { startedAt: '2026-03-01T10:00:00Z' } } } });
  const stops: [string, Partial<NodeObservation>][] = [
    ['restart', { statefulSet: statefulSet('two') }],
    ['drain', { cordoned: 'machine-1' }],
  ];

  function step(proposers: readonly string[], change: Partial<NodeObservation>, holding?: QuorumNode) {
    const cached = new Map<ResourceType, unknown>([
      [QUORUMNODES, holding],
      [PODS, running],
      [CONSORTIUMS, demoConsortium()],
      [NODES, undefined],
    ]);
    const get = (type: ResourceType) => (cached.has(type) ? cached.get(type) : { data: { 'ca.crt': 'PEM' } });
    const deps = {
      now: () => NOW,
      config: {},
      client: { delete: async () => {} },
      applier: { apply: async (_: ResourceType, object: object) => ({ object }) },
      preconditions: unchanged,
      gateways: gatewaysOf(proposers),
      informers: { of: (type: ResourceType) => ({ byIndex: () => [node], list: () => [], get: () => get(type) }) },
    } as unknown as ControllerDeps;
    const holder = holding && { node: 'demo-echo/echo', pod: 'uid-echo', purpose: 'Restart', since: NOW };
    const lock = { holder: async () => holder, take: async () => true } as unknown as ConsortiumLock;
    return new Rollouts(deps, lock).step(observeServing({ node, pod: running, ...change }), false);
  }
  const waitsFor = (text: string) => ({ kind: 'wait', message: expect.stringContaining(text) });

  it.each(stops)('allows a %s with three declared validators only while the fourth seals too', async (kind, change) => {
    const consortium = demoConsortium({ validators: demoConsortium().spec.validators.slice(0, 3) });
    expect(await step(validators, { ...change, consortium })).toMatchObject({ kind });
    expect(await step(validators.slice(0, 3), { ...change, consortium })).toMatchObject(waitsFor(validators[3]!));
  });

  it.each(stops)(
    'refuses the %s of a Member in the set whose gateway times out while a validator is down',
    async (_, change) => {
      const member = { ...node, spec: { ...node.spec, role: 'Member' as const } };
      const timedOut = { ...change, node: member, gateway: { at: NOW, error: 'timeout' } };
      expect(await step(validators.slice(0, 3), timedOut)).toMatchObject(waitsFor(validators[3]!));
    },
  );

  it('does not take a missing block for a stale one, which would skip the check of the other validators', async () => {
    const status = { time: NOW.toISOString(), reachable: true, isValidator: true };
    const change = { statefulSet: statefulSet('two'), gateway: { at: NOW, status } };
    expect(await step(validators.slice(0, 3), change)).toMatchObject(waitsFor(validators[3]!));
  });

  it.each([
    ['Restarting', 'PodStarting', 'echo is being restarted'],
    ['Restarting', 'ContainerFailing', 'echo is not Ready (ContainerFailing)'],
    ['Failed', 'RolloutFailed', 'echo failed to start'],
  ])('describes a lock holder in phase %s with reason %s to the nodes that wait', async (phase, reason, text) => {
    const status = { rollout: { phase }, conditions: [{ type: 'Ready', status: 'False', reason }] };
    const holding = { ...quorumNode({ role: 'Member' }), status } as QuorumNode;
    expect(await step(validators, { statefulSet: statefulSet('two') }, holding)).toMatchObject(waitsFor(text));
  });

  it('does not take the lock from a failed Member that is in the set', async () => {
    const status = { validator: true, rollout: { phase: 'Failed', failed: { template: '', images: 'other' } } };
    const holding = { ...quorumNode({ role: 'Member' }), status } as QuorumNode;
    expect(await step(validators, { statefulSet: statefulSet('two') }, holding)).toMatchObject(waitsFor('echo failed'));
  });
});

describe('a decision that is outdated when the lock is taken', () => {
  const running = pod({ geth: { state: { running: { startedAt: '2026-03-01T10:00:00Z' } } } });
  const neighbor = { ...pod(), metadata: { ...pod().metadata, name: 'bravo-validator-0' } };
  const outdated = { statefulSet: statefulSet('two') };

  it.each<[string, Partial<NodeObservation>]>([
    ['a restart', outdated],
    ['the replacement of a pod whose geth did not run', { ...outdated, pod: pod({ geth: { state: {} } }) }],
    ['an eviction', { cordoned: 'machine-1' }],
    ['a turn for a cold copy', { copyFor: 'backup' }],
  ])('does not lead to %s', async (_, change) => {
    const observation = observeServing(
      { node, pod: running, validatorPods: [neighbor], ...change },
      { isValidator: false },
    );
    const steps: unknown[] = [];
    const deps = {
      now: () => NOW,
      informers: { of: () => ({ get: () => undefined, byIndex: () => [], list: () => [] }) },
      client: { delete: async () => steps.push('delete') },
      applier: { apply: async () => steps.push('apply') },
      preconditions: {
        requireUnchanged: async (...objects: unknown[]) => {
          steps.push(objects);
          throw new StaleObservationError('Pod');
        },
      },
    } as unknown as ControllerDeps;
    const lock = { holder: async () => undefined, take: async () => steps.push('lock') } as unknown as ConsortiumLock;
    await expect(new Rollouts(deps, lock).step(observation, false)).rejects.toThrow(StaleObservationError);
    const { consortium, statefulSet: workload, pod: own } = observation;
    expect(steps).toEqual(['lock', [node, consortium, workload, own, neighbor]]);
  });
});

it.each([false, true])('a node that holds the lock for a cold copy stops unless paused: %s', async (paused) => {
  const holder = { node: 'demo-alpha/alpha-validator', pod: 'uid-pod', purpose: 'Copy', since: NOW };
  const deps = { now: () => NOW, informers: {}, preconditions: unchanged } as unknown as ControllerDeps;
  const rollouts = new Rollouts(deps, { holder: async () => holder } as unknown as ConsortiumLock);
  const consortium = demoConsortium({ rollout: { paused } });
  expect(await rollouts.stoppedForCopy(observeServing({ node, consortium, copyFor: 'backup' }))).toBe(!paused);
});

describe('a stopped node that gets no new pod', () => {
  const terminating = (overdueSeconds: number) => {
    const deletionTimestamp = new Date(NOW.getTime() - overdueSeconds * 1000).toISOString();
    return { ...pod(), metadata: { ...pod().metadata, deletionTimestamp } };
  };

  it.each<[string, number, Partial<NodeObservation>[], string]>([
    ['waits until the deadline', 590, [{ pod: undefined }], 'underway'],
    ['fails at the deadline', 610, [{ pod: undefined }], 'failed'],
    ['does not count the grace period of the old pod', 770, [{ pod: terminating(590) }], 'underway'],
    ['fails if the old pod never terminates', 790, [{ pod: terminating(610) }], 'failed'],
    ['gives a late pod the full time to start', 610, [{ pod: undefined }, { gateway: undefined }], 'underway'],
    ['does not fail when the pod is deleted during a long start', 36_000, [{}, { pod: undefined }], 'underway'],
  ])('%s', async (_, seconds, changes, kind) => {
    expect(await follow(seconds, undefined, ...changes)).toMatchObject({ kind });
  });
});

describe('the lock of a drain', () => {
  const holder: LockHolder = {
    node: 'demo-alpha/alpha-validator',
    pod: pod().metadata.uid!,
    purpose: 'Drain',
    since: NOW,
  };

  describe.each([
    ['after 20 seconds', 21, 'machine-1'],
    ['after an uncordon', 1, undefined],
  ])('whose budget closes %s, while the cache shows a running pod', (_, seconds, cordoned) => {
    it.each([
      ['is released if the pod still runs', [pod()], {}, [1, 0, 'release']],
      ['is kept if the pod terminates', [pod({ deleting: true })], {}, [1, 0]],
      ['is kept if the pod is gone', [], {}, [1, 0]],
      ['is kept if the budget records an eviction', [pod()], { 'alpha-validator-0': NOW }, [1, 0]],
    ])('%s', async (_, items, disruptedPods, expected) => {
      let now = NOW;
      const writes: unknown[] = [];
      const apply = async (_: ResourceType, budget: PodDisruptionBudget) => {
        writes.push(budget.spec.maxUnavailable);
        return { object: { ...budget, status: { disruptedPods } } };
      };
      const informers = { of: () => ({ get: () => undefined, byIndex: () => [], list: () => [] }) };
      const deps = {
        now: () => now,
        config: {},
        informers,
        applier: { apply },
        preconditions: unchanged,
        client: { list: async () => ({ items }) },
      };
      const lock = { holder: async () => holder, take: async () => true, release: async () => writes.push('release') };
      const rollouts = new Rollouts(deps as unknown as ControllerDeps, lock as unknown as ConsortiumLock);
      const observation = observeServing({ node, cordoned: 'machine-1' }, { isValidator: false });
      await rollouts.step(observation, false);
      now = new Date(NOW.getTime() + seconds * 1000);
      await rollouts.step({ ...observation, cordoned }, false);
      expect(writes).toEqual(expected);
    });
  });

  it.each([
    [1, false],
    [0, true],
    [undefined, true],
  ])('of a suspended node with maxUnavailable %s can be taken over: %s', (maxUnavailable, expected) => {
    const cached = new Map<ResourceType, unknown>([
      [QUORUMNODES, { ...node, spec: { ...node.spec, suspend: true } }],
      [PODS, pod()],
      [PODDISRUPTIONBUDGETS, { spec: { maxUnavailable } }],
    ]);
    const deps = {
      informers: { of: (type: ResourceType) => ({ get: () => cached.get(type), list: () => [] }) },
    } as unknown as ControllerDeps;
    const other = { ...holder, node: 'demo-bravo/bravo-validator' };
    expect(replaceableHolder(deps, other, observeServing({ node })) === other).toBe(expected);
  });
});
