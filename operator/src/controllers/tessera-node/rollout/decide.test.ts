import type { Pod, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import { NOW, pod, statefulSet } from '../../../../test/quorum-node/testing.ts';
import { observe } from '../../../../test/tessera-node/testing.ts';
import { withSurge } from '../build/stateful-set.ts';
import type { TesseraObservation } from '../observation.ts';
import { payloadAnnotations } from '../payloads.ts';
import { verdict } from '../status.ts';
import { endsService, isSurging, rollout, rolloutEventMessage, turnIsOver } from './decide.ts';

/** These tests restart a single-replica Tessera with a shared database. Revision `two` is the desired one. */
const DESIRED_KEYS = ['new', 'old'];
const reading = (keys = DESIRED_KEYS, database = 'shared') => ({ annotations: payloadAnnotations({ database, keys }) });
const ago = (seconds: number) => new Date(NOW.getTime() - seconds * 1000);

type Change = NonNullable<Parameters<typeof pod>[0]> & { keys?: string[]; database?: string; unschedulable?: boolean };

function numbered(index: number, { keys, database, unschedulable, ...change }: Change): Pod {
  const { metadata, status, ...rest } = pod({ ready: !unschedulable, ...change });
  const scheduled = unschedulable ? [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] : [];
  return {
    ...rest,
    metadata: {
      ...metadata,
      name: `alpha-validator-${index}`,
      uid: `uid-${index}`,
      creationTimestamp: ago(30).toISOString(),
      ...reading(keys, database),
    },
    status: { ...status, conditions: [...status!.conditions!, ...scheduled] },
  };
}

const old = (change: Change = {}) => numbered(0, { revision: 'one', ...change });
const first = (change: Change = {}) => numbered(0, { revision: 'two', ...change });
const second = (change: Change = {}) => numbered(1, { revision: 'two', ...change });
const failing = { ready: false, geth: { ready: false, state: { waiting: { reason: 'ImagePullBackOff' } } } };

const one = partial<StatefulSet>({ ...statefulSet('two'), spec: { replicas: 1, template: { metadata: reading() } } });
const surging = (seconds: number) => withSurge(one, ago(seconds));

const step = (set: StatefulSet, pods: Pod[], change: Partial<TesseraObservation> = {}, lockedBy?: string) =>
  rollout(observe({ statefulSet: set, pods, ...change }), lockedBy);

describe('a single outdated pod that is serving', () => {
  it('gets a second pod, and the event names both pods', () => {
    const decision = step(one, [old()]);
    expect(decision.kind).toBe('surge');
    expect(rolloutEventMessage(decision)).toMatch(/^Starting.*alpha-validator-1.*alpha-validator-0.*template/);
  });

  it('restarts without a second pod, and keeps its turn, once its nodes are being stopped', () => {
    const observation = observe({ statefulSet: one, pods: [old()], restartingElsewhere: 'bravo-tessera' });
    expect(rollout(observation, undefined, true).kind).toBe('restart');
  });

  it.each<[string, Pod, Partial<TesseraObservation>, string | undefined, string]>([
    ['waits while another Tessera restarts', old(), { restartingElsewhere: 'bravo-tessera' }, undefined, 'wait'],
    ['waits while another Tessera holds the lock', old(), {}, 'demo-bravo/bravo-tessera', 'wait'],
    ['restarts in place when it is not Ready', old({ ready: false }), {}, undefined, 'restart'],
    ['restarts in place when the database changes', old({ database: 'other' }), {}, undefined, 'restart'],
    ['restarts in place when it lacks the new sender key', old({ keys: ['old'] }), {}, undefined, 'restart'],
    [
      'restarts in place when the new pod lacks its sender key',
      old({ keys: ['gone', 'new'] }),
      {},
      undefined,
      'restart',
    ],
    [
      'gets a second pod when only the order of the keys changes',
      old({ keys: ['old', 'new'] }),
      {},
      undefined,
      'surge',
    ],
  ])('%s', (_, running, change, lockedBy, kind) => {
    expect(step(one, [running], change, lockedBy).kind).toBe(kind);
  });

  it('restarts in place with an embedded database', () => {
    const set = partial<StatefulSet>({ ...one, spec: { replicas: 1, template: {} } });
    expect(step(set, [old()])).toMatchObject({
      kind: 'restart',
      why: expect.stringMatching(/No other .* restarting$/),
    });
  });
});

describe('a restart with a second pod', () => {
  it.each<[string, Pod[], number, string]>([
    ['waits for the second pod to be created', [old()], 5, 'underway'],
    ['waits for the second pod to start', [old(), second({ ready: false })], 120, 'underway'],
    ['waits briefly for the second pod to be scheduled', [old(), second({ unschedulable: true })], 10, 'underway'],
    ['keeps the first pod when the second fails', [old(), second(failing)], 600, 'underway'],
    ['restarts the first pod when the second is Ready', [old(), second()], 60, 'restart'],
    ['restarts the first pod when it is not Ready', [old({ ready: false }), second({ ready: false })], 9, 'restart'],
    ['keeps the second pod while the first terminates', [old({ deleting: true }), second()], 60, 'underway'],
    ['keeps the second pod while the first is recreated', [second()], 60, 'underway'],
    ['keeps the second pod while the first starts', [first({ ready: false }), second()], 60, 'underway'],
    [
      'keeps the second pod while the first is unschedulable',
      [first({ unschedulable: true }), second()],
      600,
      'underway',
    ],
    ['starts over when the second pod has disappeared', [old()], 70, 'surge'],
    ['removes the second pod when the first serves again', [first(), second()], 90, 'settle'],
    ['removes the second pod when the change is reverted', [first(), second(failing)], 90, 'settle'],
    ['removes the second pod when it is itself outdated', [old(), second({ revision: 'one' })], 90, 'settle'],
    [
      'removes the second pod before the first serves from another database',
      [first({ ready: false }), second({ revision: 'one', database: 'other' })],
      90,
      'settle',
    ],
    [
      'removes the second pod when the first uses another database',
      [old({ database: 'other' }), second()],
      90,
      'settle',
    ],
    [
      'removes the second pod when the first will return with another database',
      [second({ revision: 'one', database: 'other' })],
      90,
      'settle',
    ],
  ])('%s', (_, pods, seconds, kind) => expect(step(surging(seconds), pods).kind).toBe(kind));

  it('restarts the first pod alone when the second is unschedulable or never created, and reports why', () => {
    for (const pods of [[old(), second({ unschedulable: true })], [old()]]) {
      const decision = step(surging(25), pods);
      expect(decision).toMatchObject({
        kind: 'restart',
        alone: true,
        pod: { metadata: { name: 'alpha-validator-0' } },
      });
      expect(rolloutEventMessage(decision)).toMatch(/^Restarting.*alpha-validator-0.*scheduled/);
    }
    const underway = step(surging(5), [old(), second({ unschedulable: true })]);
    const observation = observe({ statefulSet: surging(5), pods: [old(), second({ unschedulable: true })] });
    expect(verdict(observation, [], underway)).toMatchObject({ kind: 'progressing', reason: 'RolloutUnderway' });
  });

  it('reports a failing second pod', () => {
    const observation = observe({ statefulSet: surging(60), pods: [old(), second(failing)] });
    const { kind, reason, message } = verdict(observation, [], { kind: 'underway' });
    expect([kind, reason]).toEqual(['failing', 'ContainerFailing']);
    expect(message).toMatch(/alpha-validator-1.*geth.*ImagePullBackOff/);
  });

  it("continues while another Tessera's pod is down, but waits for the lock", () => {
    const pods = [old(), second()];
    expect(step(surging(60), pods, { restartingElsewhere: 'bravo-tessera' }).kind).toBe('restart');
    expect(step(surging(60), pods, {}, 'demo-bravo/bravo-tessera').kind).toBe('wait');
  });
});

describe('the restart of two replicas', () => {
  const two = { ...one, spec: { ...one.spec, replicas: 2 } };
  const other = { revision: 'one', database: 'other' };
  const names = (decision: ReturnType<typeof rollout>) =>
    decision.kind === 'restart' ? [decision.pod, decision.twin].map((each) => each?.metadata.name) : decision.kind;

  it('stops both together, in turn with other Tesseras, when the database changes', () => {
    const pods = [old(other), second(other)];
    const decision = step(two, pods);
    expect(names(decision)).toEqual(['alpha-validator-0', 'alpha-validator-1']);
    expect(rolloutEventMessage(decision)).toMatch(/^Restarting.*alpha-validator-0.*alpha-validator-1.*payloads/);
    expect(step(two, pods, { restartingElsewhere: 'bravo-tessera' }).kind).toBe('wait');
    const down = [old({ ...other, ready: false }), second({ ...other, ready: false })];
    expect(names(step(two, down, { restartingElsewhere: 'bravo-tessera' }))).toHaveLength(2);
  });

  it('stops the old pod at once, ignoring the lock, when the other returns with a new database', () => {
    const decision = step(two, [first({ ready: false }), second(other)], {}, 'demo-bravo/bravo-tessera');
    expect(decision).toMatchObject({ kind: 'restart', atOnce: true, pod: { metadata: { name: 'alpha-validator-1' } } });
  });

  it("proceeds one pod at a time when each has the other's sender key", () => {
    const before = { revision: 'one', keys: ['old', 'new'] };
    expect(names(step(two, [old(before), second(before)]))).toEqual(['alpha-validator-0', undefined]);
    expect(names(step(two, [first(), second(before)]))).toEqual(['alpha-validator-1', undefined]);
  });
});

it.each<[string, StatefulSet, Pod[], boolean]>([
  [
    'a restart of the only pod ends service',
    partial<StatefulSet>({ ...one, spec: { replicas: 1, template: {} } }),
    [old()],
    true,
  ],
  ['a restart of a pod that is not Ready does not end service', one, [old({ ready: false })], false],
  [
    'a restart of one of two replicas does not end service',
    { ...one, spec: { ...one.spec, replicas: 2 } },
    [old(), second({ revision: 'one' })],
    false,
  ],
  [
    'a restart of both replicas at once ends service',
    { ...one, spec: { ...one.spec, replicas: 2 } },
    [old({ database: 'other' }), second({ revision: 'one', database: 'other' })],
    true,
  ],
  ['a restart beside a second pod does not end service', surging(60), [old(), second()], false],
  [
    'a restart after the second pod could not be scheduled does not wait for restarting nodes',
    surging(25),
    [old(), second({ unschedulable: true })],
    false,
  ],
])('endsService: %s', (_, set, pods, expected) => {
  const decision = step(set, pods);
  expect(decision.kind === 'restart' && endsService(decision, pods)).toBe(expected);
  expect(decision.kind).toBe('restart');
});

describe('other Tesseras', () => {
  it.each<[string, StatefulSet, Pod[], boolean]>([
    ['wait while a second pod is being created', surging(1), [old()], true],
    ['wait between two steps of a restart with a second pod', surging(200), [old(), second()], true],
    ['stop waiting when the next step is overdue', surging(400), [old(), second()], false],
    ['do not wait for a failing second pod', surging(200), [old(), second(failing)], false],
    ['do not wait for a Tessera without a second pod', one, [old()], false],
  ])('%s', (_, set, pods, expected) => expect(isSurging(set, pods, NOW)).toBe(expected));

  it.each<[string, StatefulSet, Pod[], boolean]>([
    ['keep waiting for their turn until the first pod has restarted', surging(60), [old(), second()], false],
    ['keep waiting for their turn while the second pod starts', surging(60), [old(), second({ ready: false })], false],
    ['get their turn when the second pod fails', surging(60), [old(), second(failing)], true],
    ['get their turn when the second pod has been removed', one, [first()], true],
  ])('%s', (_, set, pods, expected) => {
    expect(turnIsOver(observe({ statefulSet: set, pods }), undefined)).toBe(expected);
  });
});
