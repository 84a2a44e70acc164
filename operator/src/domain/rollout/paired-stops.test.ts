import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS } from '@quorum-operator/common/api/resources.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import { describe, expect, it } from 'vitest';
import { unchanged } from '../../../test/kube/preconditions.ts';
import {
  demoConsortium,
  NOW,
  observeServing,
  pod,
  quorumNode,
  statefulSet,
} from '../../../test/quorum-node/testing.ts';
import { tesseraNode } from '../../../test/tessera-node/testing.ts';
import { Rollouts } from '../../controllers/quorum-node/rollout/rollouts.ts';
import type { ControllerDeps } from '../deps.ts';
import type { ConsortiumLock, LockHolder } from './consortium-lock.ts';
import { lacksTessera, PairedStops } from './paired-stops.ts';

const spec = { role: 'Member', tesseraRef: { name: 'alpha-tessera' } };
const member = quorumNode(spec, { name: 'alpha-member' });
const tessera = tesseraNode();
const ago = (seconds: number) => new Date(NOW.getTime() - seconds * 1000).toISOString();

type Change = NonNullable<Parameters<typeof pod>[0]> & { uid?: string; age?: number };

function podOf(owner: KubeObject, component: string, ordinal = 0) {
  return ({ uid = 'old', age = 30, ...change }: Change = {}): Pod => {
    const { metadata, ...rest } = pod(change);
    const podLabels = { ...metadata.labels, [labels.component]: component, [labels.instance]: owner.metadata.name };
    const name = `${owner.metadata.name}-${ordinal}`;
    return { ...rest, metadata: { ...metadata, name, uid, labels: podLabels, creationTimestamp: ago(age) } };
  };
}
const memberPod = podOf(member, 'node');
const tesseraPod = podOf(tessera, 'tessera');
const second = podOf(tessera, 'tessera', 1);

const startedAt = ago(3600);
const running = { geth: { state: { running: { startedAt } } } };
const backOff = { ready: false, geth: { state: { waiting: { reason: 'CrashLoopBackOff' } } } };

function setUp(pods: readonly Pod[], node: QuorumNode = member, ...others: QuorumNode[]) {
  const clock = { now: NOW };
  const deleted: string[] = [];
  const of = (type: ResourceType) => ({
    byIndex: () => [node, ...others],
    list: () => (type === PODS ? pods : []),
    get: ({ name }: { name: string }) =>
      type === CONSORTIUMS
        ? demoConsortium()
        : type === PODS
          ? pods.find(({ metadata }) => metadata.name === name)
          : node,
  });
  const deps = {
    now: () => clock.now,
    informers: { of },
    preconditions: unchanged,
    client: { delete: async (_: ResourceType, { name }: { name: string }) => deleted.push(name) },
    applier: { apply: async () => ({}) },
  } as unknown as ControllerDeps;
  return { deps, clock, deleted, paired: new PairedStops(deps) };
}

describe('a Tessera restart', () => {
  it.each<[string, Pod[], string | undefined]>([
    ['waits for a node that is stopping', [memberPod({ deleting: true })], 'alpha-member'],
    ['waits for a node that is starting', [memberPod({ ready: false })], 'alpha-member'],
    ['does not wait for a serving node', [memberPod()], undefined],
    ['does not wait for a node in a crash loop', [memberPod(backOff)], undefined],
    ['does not wait for a node that is stuck starting', [memberPod({ ready: false, age: 400 })], undefined],
    ['does not wait for a node without a pod, as during a copy', [], undefined],
  ])('%s', (_, pods, node) => expect(setUp(pods).paired.restartingNode(tessera)).toBe(node));

  it('does not wait for a node that uses another Tessera or is being deleted', () => {
    const others = quorumNode({ ...spec, tesseraRef: { name: 'other' } }, { name: 'alpha-member' });
    const removed = quorumNode(spec, { name: 'alpha-member', deletionTimestamp: ago(1) });
    for (const node of [others, removed]) {
      expect(setUp([memberPod({ ready: false })], node).paired.restartingNode(tessera)).toBeUndefined();
    }
  });
});

describe('a node restart', () => {
  it.each<[string, Pod[], string | undefined]>([
    ['waits for a restarting Tessera', [tesseraPod({ ready: false })], 'alpha-tessera'],
    ['does not wait while a second Tessera pod is serving', [tesseraPod({ ready: false }), second()], undefined],
    ['does not wait for a Tessera in a crash loop', [tesseraPod(backOff)], undefined],
    ['does not wait for a serving Tessera', [tesseraPod()], undefined],
  ])('%s', (_, pods, name) => expect(setUp(pods).paired.restartingTessera(member)).toBe(name));

  it("waits from Tessera's stop, before the cache shows it, until a new pod serves or time runs out", () => {
    const pods = [tesseraPod()];
    const { paired, clock } = setUp(pods);
    paired.recordStop(keyOf(tessera), [...pods]);
    expect(paired.restartingTessera(member)).toBe('alpha-tessera');
    pods.length = 0;
    expect(paired.restartingTessera(member)).toBe('alpha-tessera');
    pods.push(tesseraPod({ uid: 'new' }));
    expect(paired.restartingTessera(member)).toBeUndefined();
    pods.length = 0;
    clock.now = new Date(NOW.getTime() + 30_000);
    expect(paired.restartingTessera(member)).toBeUndefined();
  });

  const changes = [
    ['outdated', { statefulSet: statefulSet('two') }, 'restart'],
    ['drained', { statefulSet: statefulSet('one'), cordoned: 'machine-1' }, 'drain'],
  ] as const;
  const own = memberPod(running);
  const observation = (change: object) => observeServing({ node: member, pod: own, ...change }, { isValidator: false });
  const message = 'TesseraNode alpha-tessera is restarting.';

  it.each(changes)('waits for Tessera before taking the rollout lock: %s', async (_, change) => {
    const { deps, paired } = setUp([tesseraPod({ ready: false })]);
    const lock = { holder: async () => undefined } as unknown as ConsortiumLock;
    const decision = await new Rollouts(deps, lock, paired).step(observation(change), false);
    expect(decision).toMatchObject({ kind: 'wait', message });
  });

  it.each(changes)('waits when Tessera is stopped while the lock is being taken: %s', async (_, change) => {
    const { deps, deleted, paired } = setUp([tesseraPod()]);
    const take = async () => {
      paired.recordStop(keyOf(tessera), [tesseraPod()]);
      return true;
    };
    const lock = { holder: async () => undefined, take } as unknown as ConsortiumLock;
    const decision = await new Rollouts(deps, lock, paired).step(observation(change), false);
    expect(decision).toMatchObject({ kind: 'wait', message });
    expect(deleted).toEqual([]);
  });

  it.each(changes)('holds back Tessera as soon as the node is stopped: %s', async (_, change, kind) => {
    const { deps, paired } = setUp([tesseraPod(), own]);
    const lock = { holder: async () => undefined, take: async () => true } as unknown as ConsortiumLock;
    expect(paired.restartingNode(tessera)).toBeUndefined();
    expect((await new Rollouts(deps, lock, paired).step(observation(change), false)).kind).toBe(kind);
    expect(paired.restartingNode(tessera)).toBe('alpha-member');
  });
});

describe('a validator that shares its signer with the member', () => {
  const signerRef = { name: 'alpha-signer' };
  const validator = quorumNode({ signerRef });
  const pairedWith = (pods: Pod[]) =>
    setUp(pods, quorumNode({ ...spec, signerRef }, { name: 'alpha-member' }), validator).paired;

  it("holds back the member's Tessera while it restarts", () => {
    const paired = pairedWith([memberPod(), podOf(validator, 'node')({ ready: false })]);
    expect(paired.restartingNode(tessera)).toBe(validator.metadata.name);
  });

  it('waits from the plan of an outage until the member is Ready again', () => {
    const pods = [memberPod(), tesseraPod()];
    const paired = pairedWith(pods);
    paired.outages.plan(tessera, [tesseraPod()]);
    expect(paired.restartingTessera(validator)).toBe('alpha-tessera');
    paired.recordStop(keyOf(tessera), [tesseraPod()]);
    pods.splice(0, 2, memberPod({ ready: false }), tesseraPod({ uid: 'new' }));
    expect(paired.restartingTessera(validator)).toBe('alpha-tessera');
    pods[0] = memberPod();
    expect(paired.restartingTessera(validator)).toBeUndefined();
  });
});

describe('a member that fails to start', () => {
  const ended = (seconds: number, reason = 'CrashLoopBackOff') => ({
    ready: false,
    geth: {
      state: { waiting: { reason } },
      lastState: { terminated: { exitCode: 1, startedAt: ago(seconds), finishedAt: ago(seconds - 1) } },
    },
  });
  const readyFor = (seconds: number) => {
    const readyPod = tesseraPod();
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: ago(seconds) }];
    return { ...readyPod, status: { ...readyPod.status, conditions } };
  };

  it.each<[string, Change, Pod[], boolean]>([
    ['lacks Tessera when no Tessera pod exists', ended(10), [], true],
    ['lacks Tessera when the Tessera pod is not Ready', ended(10), [tesseraPod({ ready: false })], true],
    ['lacks Tessera until geth is retried after Tessera became Ready', ended(10), [readyFor(4)], true],
    ['lacks Tessera when geth started before the endpoint had propagated', ended(10), [readyFor(11)], true],
    ['does not lack Tessera when geth exited while Tessera was serving', ended(10), [readyFor(60)], false],
    ['does not lack Tessera when its image cannot be pulled', ended(10, 'ImagePullBackOff'), [], false],
    ['does not lack Tessera when geth never exited', { ready: false, ...running }, [], false],
  ])('%s', (_, change, pods, expected) => expect(lacksTessera(memberPod(change), pods)).toBe(expected));

  /** geth exited without Tessera, and was restarted `seconds` ago with Tessera available. */
  const again = (seconds: number) => ({
    ...ended(seconds + 60),
    geth: { ...ended(seconds + 60).geth, state: { running: { startedAt: ago(seconds) } } },
  });

  it.each<[string, Change, number, number, string, boolean]>([
    ['does not fail the rollout while it lacks Tessera', ended(10), 4, 20, 'underway', false],
    [
      'releases the lock at the deadline without failing the rollout while it lacks Tessera',
      ended(10),
      4,
      700,
      'underway',
      true,
    ],
    ['fails the rollout when Tessera was serving', ended(10), 60, 20, 'failed', false],
    ["has its deadline counted from geth's latest start", again(20), 30, 700, 'underway', false],
    ['fails the rollout when that deadline passes', again(700), 710, 1400, 'failed', false],
  ])('%s', async (_, change, served, since, kind, released) => {
    const own = memberPod({ uid: 'new', revision: 'two', ...change });
    const { deps, paired } = setUp([readyFor(served), own]);
    const id = 'demo-alpha/alpha-member';
    const holder: LockHolder = { node: id, pod: 'old', purpose: 'Restart', since: new Date(ago(since)) };
    const releases: string[] = [];
    const release = async (_: string, node: string) => releases.push(node);
    const lock = { holder: async () => holder, release } as unknown as ConsortiumLock;
    const observation = observeServing({ node: member, pod: own, statefulSet: statefulSet('two'), gateway: undefined });
    expect((await new Rollouts(deps, lock, paired).step(observation, false)).kind).toBe(kind);
    expect(releases).toEqual(released ? [id] : []);
  });
});
