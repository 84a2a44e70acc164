import type { Pod, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { NOW, pod, statefulSet } from '../../../test/quorum-node/testing.ts';
import { keyReading, observe, postgresReading, tesseraNode } from '../../../test/tessera-node/testing.ts';
import { generationName } from '../../domain/tessera/key-names.ts';
import { surgeSince, withSurge } from './build/stateful-set.ts';
import { keysAtStart, keysInUse } from './lineage.ts';
import { payloadAccess, payloadAnnotations } from './payloads.ts';
import { rollout } from './rollout/decide.ts';

/** Simulates a Tessera whose cluster can change arbitrarily between reconciles of a stateless operator. */
class Cluster {
  readonly #replicas: number;
  #generation = 1;
  #host = 'one';
  #pods: Pod[] = [];
  #set: StatefulSet | undefined;
  /** Public keys that the status publishes as current. */
  published: string[] = [];

  constructor(replicas: number) {
    this.#replicas = replicas;
  }

  rotate = () => {
    this.#generation += 1;
  };

  moveDatabase = () => {
    this.#host = this.#host === 'one' ? 'two' : 'one';
  };

  lose = (index: number) => {
    this.#pods.splice(index, 1);
  };

  reconcile = () => {
    const keys = Array.from({ length: this.#generation }, (_, index) => {
      const name = generationName('default', index + 1);
      return { ...keyReading, name, generation: index + 1, publicKey: name };
    });
    const database = postgresReading({ host: this.#host });
    const observation = observe({ tessera: tesseraNode(), keys, database, pods: this.#pods, now: NOW });
    const publicKeys = keysAtStart(observation).map(({ publicKey }) => publicKey);
    const annotations = payloadAnnotations({ database: this.#host, keys: publicKeys });
    const spec = { replicas: this.#replicas, template: { metadata: { annotations } } };
    const declared = partial<StatefulSet>({ ...statefulSet(JSON.stringify(annotations)), spec });
    this.#set = withSurge(declared, surgeSince(this.#set));
    this.published = keysInUse(observation).current.map(({ publicKey }) => publicKey);
    const decision = rollout({ ...observation, statefulSet: this.#set }, undefined);
    if (decision.kind === 'surge') this.#set = withSurge(declared, NOW);
    if (decision.kind === 'settle') this.#set = declared;
    if (decision.kind === 'restart')
      this.#pods = this.#pods.filter((one) => one !== decision.pod && one !== decision.twin);
  };

  /** Creates missing pods, as the StatefulSet controller does. */
  createPods = () => {
    const { replicas = 0, template } = this.#set?.spec ?? {};
    this.#pods = Array.from({ length: replicas }, (_, ordinal) => {
      const name = `alpha-validator-${ordinal}`;
      const created = pod({ ready: false, revision: this.#set!.status!.updateRevision });
      const metadata = { ...created.metadata, ...template?.metadata, name };
      return this.#pods.find((one) => one.metadata.name === name) ?? { ...created, metadata };
    });
  };

  start = (index: number) => {
    const one = this.#pods[index];
    if (one) this.#pods[index] = { ...one, status: pod().status };
  };

  serving = () =>
    this.#pods.filter(({ status }) => status?.conditions?.[0]?.status === 'True').map((one) => payloadAccess(one)!);
}

function expectNothingLost({ published, serving }: Cluster): void {
  const all = serving();
  const sent = [...published, ...all.map(({ keys }) => keys[0]!)];
  const unread = all.flatMap(({ keys }) => sent.filter((key) => !keys.includes(key)));
  const databases = new Set(all.map(({ database }) => database));
  if (unread.length > 0 || databases.size > 1) throw new Error(`lost: ${JSON.stringify({ told: published, all })}`);
}

function settle(cluster: Cluster, replicas: number, sender: string): void {
  const { reconcile, createPods, start } = cluster;
  const round = [reconcile, createPods, reconcile, () => start(0), reconcile, () => start(1)];
  for (const step of Array.from({ length: 10 }, () => round).flat()) {
    step();
    expectNothingLost(cluster);
  }
  expect(cluster.published).toEqual([sender]);
  expect(cluster.serving().map(({ keys }) => keys[0])).toEqual(Array(replicas).fill(sender));
}

const which = fc.nat(1);
const clusterEvents = (...changes: ('rotate' | 'moveDatabase')[]) =>
  fc.array(
    fc.oneof(
      { weight: 3, arbitrary: fc.constant(['reconcile'] as const) },
      { weight: 3, arbitrary: fc.constant(['createPods'] as const) },
      { weight: 3, arbitrary: fc.tuple(fc.constant('start' as const), which) },
      { weight: 1, arbitrary: fc.tuple(fc.constant('lose' as const), which) },
      { weight: 1, arbitrary: fc.tuple(fc.constantFrom(...changes)) },
    ),
    { maxLength: 40 },
  );

const newest = (steps: readonly (readonly [string, number?])[]) =>
  generationName('default', 1 + steps.filter(([step]) => step === 'rotate').length);

describe.each([1, 2])('a Tessera with %i replicas', (replicas) => {
  it('keeps every payload readable by every serving pod during key rotations', () => {
    const property = fc.property(clusterEvents('rotate'), (steps) => {
      const cluster = new Cluster(replicas);
      settle(cluster, replicas, 'default');
      for (const [step, pod = 0] of steps) {
        cluster[step](pod);
        expectNothingLost(cluster);
      }
      settle(cluster, replicas, newest(steps));
    });
    fc.assert(property, { numRuns: 150 });
  });

  it('never serves from two databases at once, if a reconcile runs before a new pod is Ready', () => {
    const property = fc.property(clusterEvents('rotate', 'moveDatabase'), (steps) => {
      const cluster = new Cluster(replicas);
      settle(cluster, replicas, 'default');
      for (const [step, pod = 0] of steps) {
        cluster.reconcile();
        cluster[step](pod);
        expectNothingLost(cluster);
      }
      settle(cluster, replicas, newest(steps));
    });
    fc.assert(property, { numRuns: 150 });
  });
});
