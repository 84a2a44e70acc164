import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { describe, expect, it } from 'vitest';
import { NOW, pod, statefulSet } from '../../../test/quorum-node/testing.ts';
import { observe } from '../../../test/tessera-node/testing.ts';
import { withSurge } from './build/stateful-set.ts';
import type { TesseraObservation } from './observation.ts';
import { payloadAnnotations } from './payloads.ts';
import { endsService, isSurging, rollout, stepTaken, turnIsOver } from './rollout.ts';
import { verdict } from './status.ts';

/** The restart of a manager with one pod, whose database is shared. Revision `two` is what is wanted. */
const WANTED = ['new', 'old'];
const reading = (keys = WANTED, database = 'shared') => ({ annotations: payloadAnnotations({ database, keys }) });
const ago = (seconds: number) => new Date(NOW.getTime() - seconds * 1000);

type Change = NonNullable<Parameters<typeof pod>[0]> & { keys?: string[]; database?: string; homeless?: boolean };

function numbered(index: number, { keys, database, homeless, ...change }: Change): KubeObject {
  const { metadata, status, ...rest } = pod({ ready: !homeless, ...change });
  const scheduled = homeless ? [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] : [];
  return {
    ...rest,
    metadata: {
      ...metadata,
      name: `alpha-validator-${index}`,
      uid: `uid-${index}`,
      creationTimestamp: ago(30).toISOString(),
      ...reading(keys, database),
    },
    status: { ...status, conditions: [...status!.conditions, ...scheduled] },
  };
}

const old = (change: Change = {}) => numbered(0, { revision: 'one', ...change });
const first = (change: Change = {}) => numbered(0, { revision: 'two', ...change });
const second = (change: Change = {}) => numbered(1, { revision: 'two', ...change });
const failing = { ready: false, geth: { ready: false, state: { waiting: { reason: 'ImagePullBackOff' } } } };

const one = { ...statefulSet('two'), spec: { replicas: 1, template: { metadata: reading() } } };
const surging = (seconds: number) => withSurge(one, ago(seconds));

const step = (set: KubeObject, pods: KubeObject[], change: Partial<TesseraObservation> = {}, lockedBy?: string) =>
  rollout(observe({ statefulSet: set, pods, ...change }), lockedBy);

describe('a single pod that serves and is outdated', () => {
  it('gets a second one, as an event tells', () => {
    const decision = step(one, [old()]);
    expect(decision.kind).toBe('surge');
    expect(stepTaken(decision)).toMatch(/^Starting.*alpha-validator-1.*alpha-validator-0.*template/);
  });

  it('restarts without a second pod, and keeps its turn, once its nodes are being stopped', () => {
    const observation = observe({ statefulSet: one, pods: [old()], restartingElsewhere: 'bravo-tessera' });
    expect(rollout(observation, undefined, true).kind).toBe('restart');
  });

  it.each<[string, KubeObject, Partial<TesseraObservation>, string | undefined, string]>([
    ['not before its turn', old(), { restartingElsewhere: 'bravo-tessera' }, undefined, 'wait'],
    ['not while another holds the lock', old(), {}, 'demo-bravo/bravo-tessera', 'wait'],
    ['not when it does not serve', old({ ready: false }), {}, undefined, 'restart'],
    ['not beside another database', old({ database: 'other' }), {}, undefined, 'restart'],
    ['not when it lacks the key that the new one sends with', old({ keys: ['old'] }), {}, undefined, 'restart'],
    ['not when the new one lacks the key that it sends with', old({ keys: ['gone', 'new'] }), {}, undefined, 'restart'],
    ['also when the other key sends there', old({ keys: ['old', 'new'] }), {}, undefined, 'surge'],
  ])('%s', (_, running, change, lockedBy, kind) => {
    expect(step(one, [running], change, lockedBy).kind).toBe(kind);
  });

  it('is restarted in place where the database is its own', () => {
    const set = { ...one, spec: { replicas: 1, template: {} } };
    expect(step(set, [old()])).toMatchObject({
      kind: 'restart',
      why: expect.stringMatching(/No other .* restarting$/),
    });
  });
});

describe('with a second pod', () => {
  it.each<[string, KubeObject[], number, string]>([
    ['it is waited for while it is made', [old()], 5, 'underway'],
    ['it is waited for while it starts', [old(), second({ ready: false })], 120, 'underway'],
    ['it may look for a machine for a moment', [old(), second({ homeless: true })], 10, 'underway'],
    ['the first one serves on when it fails', [old(), second(failing)], 600, 'underway'],
    ['the first one restarts when it is Ready', [old(), second()], 60, 'restart'],
    ['the first one restarts when it does not serve', [old({ ready: false }), second({ ready: false })], 9, 'restart'],
    ['it stays while the first one stops', [old({ deleting: true }), second()], 60, 'underway'],
    ['it stays while the first one is made', [second()], 60, 'underway'],
    ['it stays while the first one starts', [first({ ready: false }), second()], 60, 'underway'],
    ['it stays while the first one fits no machine', [first({ homeless: true }), second()], 600, 'underway'],
    ['it may look anew when it was there and is gone', [old()], 70, 'surge'],
    ['it goes when the first one serves again', [first(), second()], 90, 'settle'],
    ['it goes when the change is taken back', [first(), second(failing)], 90, 'settle'],
    ['it goes when there is something newer', [old(), second({ revision: 'one' })], 90, 'settle'],
    [
      'it goes before the first one serves with another database',
      [first({ ready: false }), second({ revision: 'one', database: 'other' })],
      90,
      'settle',
    ],
    ['it never serves beside a first one with another database', [old({ database: 'other' }), second()], 90, 'settle'],
    [
      'it goes when the first one will come back with another',
      [second({ revision: 'one', database: 'other' })],
      90,
      'settle',
    ],
  ])('%s', (_, pods, seconds, kind) => expect(step(surging(seconds), pods).kind).toBe(kind));

  it('that finds no place, or is refused by a quota, the first one restarts alone, and the event says so', () => {
    for (const pods of [[old(), second({ homeless: true })], [old()]]) {
      const decision = step(surging(25), pods);
      expect(decision).toMatchObject({
        kind: 'restart',
        alone: true,
        pod: { metadata: { name: 'alpha-validator-0' } },
      });
      expect(stepTaken(decision)).toMatch(/^Restarting.*alpha-validator-0.*scheduled/);
    }
    const underway = step(surging(5), [old(), second({ homeless: true })]);
    const observation = observe({ statefulSet: surging(5), pods: [old(), second({ homeless: true })] });
    expect(verdict(observation, [], underway)).toMatchObject({ kind: 'progressing', reason: 'RolloutUnderway' });
  });

  it('that fails is told of', () => {
    const observation = observe({ statefulSet: surging(60), pods: [old(), second(failing)] });
    const { kind, reason, message } = verdict(observation, [], { kind: 'underway' });
    expect([kind, reason]).toEqual(['failing', 'ContainerFailing']);
    expect(message).toMatch(/alpha-validator-1.*geth.*ImagePullBackOff/);
  });

  it('goes on though others would restart, but not while one does', () => {
    const pods = [old(), second()];
    expect(step(surging(60), pods, { restartingElsewhere: 'bravo-tessera' }).kind).toBe('restart');
    expect(step(surging(60), pods, {}, 'demo-bravo/bravo-tessera').kind).toBe('wait');
  });
});

describe('two pods', () => {
  const two = { ...one, spec: { ...one.spec, replicas: 2 } };
  const other = { revision: 'one', database: 'other' };
  const names = (decision: ReturnType<typeof rollout>) =>
    decision.kind === 'restart' ? [decision.pod, decision.twin].map((each) => each?.metadata.name) : decision.kind;

  it('with another database than the new ones stop together, in their turn, and the event says so', () => {
    const pods = [old(other), second(other)];
    const decision = step(two, pods);
    expect(names(decision)).toEqual(['alpha-validator-0', 'alpha-validator-1']);
    expect(stepTaken(decision)).toMatch(/^Restarting.*alpha-validator-0.*alpha-validator-1.*payloads/);
    expect(step(two, pods, { restartingElsewhere: 'bravo-tessera' }).kind).toBe('wait');
    const down = [old({ ...other, ready: false }), second({ ...other, ready: false })];
    expect(names(step(two, down, { restartingElsewhere: 'bravo-tessera' }))).toHaveLength(2);
  });

  it('of which one came back with another database: the other stops at once, whoever restarts', () => {
    const decision = step(two, [first({ ready: false }), second(other)], {}, 'demo-bravo/bravo-tessera');
    expect(decision).toMatchObject({ kind: 'restart', atOnce: true, pod: { metadata: { name: 'alpha-validator-1' } } });
  });

  it('of which each has what the other sends with restart one after the other', () => {
    const before = { revision: 'one', keys: ['old', 'new'] };
    expect(names(step(two, [old(before), second(before)]))).toEqual(['alpha-validator-0', undefined]);
    expect(names(step(two, [first(), second(before)]))).toEqual(['alpha-validator-1', undefined]);
  });
});

it.each<[string, KubeObject, KubeObject[], boolean]>([
  ['of the only pod', { ...one, spec: { replicas: 1, template: {} } }, [old()], true],
  ['of one that does not serve', one, [old({ ready: false })], false],
  ['of one of two', { ...one, spec: { ...one.spec, replicas: 2 } }, [old(), second({ revision: 'one' })], false],
  [
    'of both at once',
    { ...one, spec: { ...one.spec, replicas: 2 } },
    [old({ database: 'other' }), second({ revision: 'one', database: 'other' })],
    true,
  ],
  ['beside a second one', surging(60), [old(), second()], false],
  ['where a second one found no place', surging(25), [old(), second({ homeless: true })], false],
])('a restart %s leaves its nodes without a manager, or not', (_, set, pods, expected) => {
  const decision = step(set, pods);
  expect(decision.kind === 'restart' && endsService(decision, pods)).toBe(expected);
  expect(decision.kind).toBe('restart');
});

describe('others', () => {
  it.each<[string, KubeObject, KubeObject[], boolean]>([
    ['wait for the second pod to be made', surging(1), [old()], true],
    ['wait between two steps', surging(200), [old(), second()], true],
    ['do not wait for a step that nobody takes', surging(400), [old(), second()], false],
    ['do not wait for a second pod that fails', surging(200), [old(), second(failing)], false],
    ['do not wait for one that has none', one, [old()], false],
  ])('%s', (_, set, pods, expected) => expect(isSurging(set, pods, NOW)).toBe(expected));

  it.each<[string, KubeObject, KubeObject[], boolean]>([
    ['not while the first one has not restarted', surging(60), [old(), second()], false],
    ['not while the second one starts', surging(60), [old(), second({ ready: false })], false],
    ['when the second one fails', surging(60), [old(), second(failing)], true],
    ['when it has one pod again', one, [first()], true],
  ])('get their turn %s', (_, set, pods, expected) => {
    expect(turnIsOver(observe({ statefulSet: set, pods }), undefined)).toBe(expected);
  });
});
