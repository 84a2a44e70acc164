import type { ContainerStatus, Pod, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import { mirrored } from '../../../../test/kube/mutating-webhook.ts';
import { NOW } from '../../../../test/quorum-node/testing.ts';
import { tesseraNode } from '../../../../test/tessera-node/testing.ts';
import { withRequestedImages } from '../../../domain/workload/pod-template/requested-images.ts';
import { type Baseline, nextBaseline } from './baseline.ts';
import { turnIsOver } from './decide.ts';
import { failedImages, type OtherTessera, suspectImage } from './failed-images.ts';
import { observeOtherTesseras } from './other-tesseras.ts';

const OLD = 'sidecar:1';
const NEW = 'sidecar:2';
const healthy: Baseline = { images: [OLD, 'tessera:1'], healthy: true };
const down: Baseline = { ...healthy, healthy: false };
const waiting = (reason: string) => ({ ready: false, state: { waiting: { reason } } });
const notReady = { ready: false, state: { running: {} } };
const ago = (minutes: number): string => new Date(NOW.getTime() - minutes * 60_000).toISOString();

/** Builds a pod that is Ready unless `statuses` overrides a container. */
function pod(sidecar: string, statuses: Record<string, object> = {}, minutes = 10, tessera = 'tessera:1'): Pod {
  const of = (name: string) => partial<ContainerStatus>({ name, ...(statuses[name] ?? { ready: true }) });
  const status = Object.keys(statuses).length === 0 ? 'True' : 'False';
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'alpha-tessera-0' },
    spec: {
      initContainers: ['keys', 'companion'].map((name) => ({ name, image: sidecar })),
      containers: [{ name: 'tessera', image: tessera }],
    },
    status: {
      conditions: [{ type: 'Ready', status, lastTransitionTime: ago(minutes) }],
      initContainerStatuses: [of('keys'), of('companion')],
      containerStatuses: [of('tessera')],
    },
  };
}

const crash = { companion: notReady, tessera: waiting('CrashLoopBackOff') };
const crashing = pod(NEW, crash);
const keysExit = (message: string) =>
  pod(NEW, { keys: { ...waiting('CrashLoopBackOff'), lastState: { terminated: { exitCode: 1, message } } } });
const unmounted = pod(
  NEW,
  Object.fromEntries(['keys', 'companion', 'tessera'].map((name) => [name, waiting('PodInitializing')])),
);
const notPulled = pod(NEW, { keys: waiting('ImagePullBackOff') });
const unschedulable = (minutes: number): Pod => ({
  ...pod(NEW),
  status: {
    conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', lastTransitionTime: ago(minutes) }],
  },
});

type Case = [Pod, Partial<OtherTessera>?];

function failed(cases: Case[], nodes = 1): string[] {
  const tesseras = cases.map(([one, change], index) => ({
    name: `tessera-${index}`,
    pods: [one],
    databaseLost: false,
    baseline: healthy,
    ...change,
  }));
  return [...failedImages(tesseras, NOW, () => nodes).keys()];
}

describe('a new sidecar image', () => {
  it.each<[string, Case[]]>([
    ['was already failing', [[crashing, { baseline: down }]]],
    ['was already failing, and cannot pull it', [[notPulled, { baseline: down }]]],
    [
      'was already failing, as was a second one',
      [
        [crashing, { baseline: down }],
        [crashing, { baseline: down }],
      ],
    ],
    ['has served with it before', [[crashing, { baseline: { images: [NEW, 'tessera:1'], healthy: true } }]]],
    ['has lost its database', [[crashing, { databaseLost: true }]]],
    ['is refused by its vault', [[crashing, { keysLost: true }]]],
    ['has no signer to unseal its keys', [[keysExit('DoorsAway: no answer')]]],
    ['cannot mount a volume', [[unmounted]]],
    ['cannot be scheduled', [[unschedulable(10)]]],
    ['fails while another serves with it', [[crashing], [pod(NEW)]]],
  ])('does not blame the image when a Tessera %s', (_, cases) => expect(failed(cases)).toEqual([]));

  it.each<[string, Case[]]>([
    ['a healthy Tessera crashes with it', [[crashing]]],
    ['the sidecar never becomes Ready', [[pod(NEW, { companion: notReady, tessera: notReady })]]],
    [
      'the keys container crashes, even though KeysAvailable reports it',
      [[keysExit('TypeError: x'), { keysLost: true }]],
    ],
    ['it cannot be pulled', [[notPulled]]],
    [
      'two healthy Tesseras lose their database with it',
      [
        [crashing, { databaseLost: true }],
        [crashing, { databaseLost: true }],
      ],
    ],
    ['two healthy Tesseras fail for different reasons', [[unmounted], [crashing, { keysLost: true }]]],
  ])('marks the image as failed when %s', (_, cases) => expect(failed(cases)).toEqual([NEW]));

  it('counts as pullable once it runs on two Kubernetes nodes', () => {
    expect(failed([[notPulled], [pod(NEW)]], 1)).toEqual([NEW]);
    expect(failed([[notPulled], [pod(NEW)]], 2)).toEqual([]);
  });

  it('does not blame the sidecar image for a new Tessera image that crashes beside it', () => {
    expect(failed([[pod(NEW, crash, 10, 'tessera:2')]])).toEqual(['tessera:2']);
  });

  it("a replica of the waiting Tessera clears the image's failure", () => {
    const others = [{ tessera: tesseraNode(), pods: [crashing], cordoned: false }];
    expect(observeOtherTesseras(others, [pod(OLD)], NOW).failedImages?.has(NEW)).toBe(true);
    expect(observeOtherTesseras(others, [pod(OLD), pod(NEW)], NOW).failedImages?.has(NEW)).toBe(false);
  });
});

const withBaseline = (baseline: Baseline | undefined) => ({ ...tesseraNode(), status: { baseline } });

it.each<[string, Baseline, Pod, boolean]>([
  ['wait for a healthy Tessera while it starts', healthy, pod(NEW, { tessera: notReady }, 1), true],
  ['wait for a healthy Tessera that has just become unschedulable', healthy, unschedulable(1), true],
  ['do not wait for a Tessera that has been unschedulable for five minutes', healthy, unschedulable(6), false],
  ['do not wait for a Tessera that was already down and is starting', down, pod(NEW, { tessera: notReady }, 1), false],
  ['do not wait for a Tessera that was already down and is unschedulable', down, unschedulable(1), false],
])('other Tesseras %s', (_, baseline, one, waits) => {
  const [tessera, pods] = [withBaseline(baseline), [one]];
  const { restartingElsewhere, pendingElsewhere } = observeOtherTesseras([{ tessera, pods, cordoned: false }], [], NOW);
  expect((restartingElsewhere ?? pendingElsewhere) !== undefined).toBe(waits);
  expect(turnIsOver({ tessera, pods, now: NOW }, 'deleted')).toBe(!waits);
});

const upgraded: Baseline = { images: [NEW, 'tessera:1'], healthy: true };

it.each<[string, Baseline | undefined, Pod[], Baseline | undefined]>([
  ['starts from a serving pod', undefined, [pod(OLD)], healthy],
  ['starts from a failing pod', undefined, [pod(OLD, crash)], down],
  ['starts from the serving pod beside a failing second one', undefined, [pod(OLD), crashing], healthy],
  ['records a failure with unchanged images', healthy, [pod(OLD, crash)], down],
  ['records a recovery', down, [pod(OLD)], healthy],
  ['is unchanged without a pod', healthy, [], healthy],
  ['is unchanged when new images fail', healthy, [crashing], healthy],
  ['is unchanged when new images fail in a second pod', healthy, [pod(OLD), crashing], healthy],
  ['is unchanged while new images have only just started serving', healthy, [pod(NEW, {}, 1)], healthy],
  ['moves to images that have served for five minutes', healthy, [pod(NEW)], upgraded],
  ['moves at once to images that fixed a failure', down, [pod(NEW, {}, 1)], upgraded],
])('the baseline %s', (_, before, pods, after) => {
  expect(nextBaseline({ tessera: withBaseline(before), pods, now: NOW })).toEqual(after);
});

describe.each(['pods', 'pods and templates'])('with a registry rewrite of %s', (scope) => {
  const declared = ({ spec }: Pod): StatefulSet =>
    withRequestedImages(partial<StatefulSet>({ spec: { template: { spec } } }));
  const admitted = (one: Pod): Pod => ({
    ...one,
    metadata: { ...one.metadata, annotations: declared(one).spec.template.metadata?.annotations },
    spec: mirrored(one.spec),
  });
  const ofEarlierRelease = { ...pod(OLD), spec: mirrored(pod(OLD).spec) };
  const baseline = nextBaseline({ tessera: tesseraNode(), pods: [ofEarlierRelease], now: NOW });

  it.each([
    ['crashes', crashing],
    ['cannot be pulled', notPulled],
  ])('holds back an image that %s from the pods that do not run it', (_, failing) => {
    const images = failedImages([{ name: 'first', pods: [admitted(failing)], databaseLost: false, baseline }], NOW);
    const statefulSet =
      scope === 'pods' ? declared(failing) : partial<StatefulSet>({ spec: { template: admitted(failing) } });
    const isHeld = (one: Pod): boolean => suspectImage({ statefulSet, failedImages: images }, one) !== undefined;
    expect([admitted(pod(OLD)), ofEarlierRelease, admitted(pod(NEW))].map(isHeld)).toEqual([true, true, false]);
    expect([...images.keys()]).toEqual([NEW]);
  });
});
