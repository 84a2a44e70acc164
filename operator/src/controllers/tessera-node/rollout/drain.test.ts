import type { Pod, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import { NOW, statefulSet } from '../../../../test/quorum-node/testing.ts';
import { observe, tesseraNode } from '../../../../test/tessera-node/testing.ts';
import { RolloutLock } from '../../../domain/rollout/tessera-lock.ts';
import { withSurge } from '../build/stateful-set.ts';
import type { TesseraObservation } from '../observation.ts';
import { turnIsOver } from './decide.ts';
import { drain } from './drain.ts';
import { EvictionTurns, TURN_POLL_SECONDS } from './eviction-turns.ts';
import { observeOtherTesseras, type Workload } from './other-tesseras.ts';

type State = 'ready' | 'starting' | 'pending';

function pod(name: string, state: State, nodeName?: string, since: Date = NOW): Pod {
  const condition =
    state === 'pending'
      ? { type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }
      : { type: 'Ready', status: state === 'ready' ? 'True' : 'False' };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, uid: `${name} ${since.toISOString()}` },
    spec: { nodeName, containers: [{ name: 'tessera', image: 'tessera:1' }] },
    status: { conditions: [{ ...condition, lastTransitionTime: since.toISOString() }] },
  };
}

describe('a pod on a cordoned Kubernetes node', () => {
  const serving = pod('a-0', 'ready', 'cordoned');
  const stranded = pod('a-0', 'pending', undefined, new Date(NOW.getTime() - 301_000));
  const second = pod('a-1', 'ready', 'cordoned');
  const postgres = { host: 'db.data.svc', name: 'tessera', user: 'tessera', certificate: {} };
  const tessera = tesseraNode({ replicas: 2, database: { postgres } });
  const surging = withSurge(statefulSet('two'), NOW);
  const badImage = {
    statefulSet: partial<StatefulSet>({
      ...statefulSet('two'),
      spec: { template: { spec: { containers: [{ image: 'tessera:2' }] } } },
    }),
    failedImages: new Map([['tessera:2', 'b']]),
  };
  const observed = (change: Partial<TesseraObservation>) =>
    observe({ pods: [serving], cordoned: ['cordoned'], ...change });

  it.each<[string, Partial<TesseraObservation>, string, number]>([
    ['gets an eviction turn', {}, 'due', 1],
    ['needs no turn when it is not Ready', { pods: [pod('a-0', 'starting', 'cordoned')] }, 'none', 0],
    ['needs no turn beside a Ready replica', { tessera, pods: [serving, second] }, 'none', 1],
    ['cannot be evicted as the last serving replica', { tessera, pods: [stranded, second] }, 'held', 1],
    ['waits for another Tessera that restarts', { restartingElsewhere: 'b' }, 'waiting', 0],
    ['waits for another Tessera that is Pending', { pendingElsewhere: 'b' }, 'waiting', 0],
    ['waits for a budget that an earlier operator process opened', { evictableElsewhere: true }, 'due', 0],
    [
      'cannot be evicted while its claim is Terminating',
      { retained: { claims: [], created: [], risks: { VolumeTerminating: 'deleted' } } },
      'held',
      0,
    ],
    ['cannot be evicted when its replacement would get a failed image', badImage, 'held', 0],
    [
      'cannot be evicted during a restart',
      { statefulSet: surging, pods: [serving, pod('a-1', 'starting', 'x')] },
      'held',
      0,
    ],
    [
      'can be evicted as the second pod when the first is stranded',
      { statefulSet: surging, pods: [stranded, second] },
      'due',
      2,
    ],
  ])('%s', (_, change, kind, maxUnavailable) => {
    expect(drain(observed(change)).kind).toBe(kind);
    const turns = new EvictionTurns(new RolloutLock(() => NOW));
    expect(turns.budget(observed(change)).spec.maxUnavailable).toBe(maxUnavailable);
  });
});

/** Simulates single-replica Tesseras that all run on cordoned Kubernetes nodes, with a fake clock. */
function cordonedCluster(names: readonly string[]) {
  let now = NOW;
  const lock = new RolloutLock(() => now);
  const turns = new EvictionTurns(lock);
  const all = new Map<string, Workload>(
    names.map((name) => {
      const tessera = { ...tesseraNode(), metadata: { name, namespace: 'ns', uid: name } };
      return [name, { tessera, pods: [pod(`${name}-0`, 'ready', 'cordoned')], cordoned: true }];
    }),
  );
  const open = (): string[] => names.filter((name) => Number(all.get(name)!.budget?.spec.maxUnavailable) > 0);

  function tick(change: Partial<TesseraObservation> = {}): void {
    now = new Date(now.getTime() + TURN_POLL_SECONDS * 1000);
    for (const [name, own] of all) {
      const others = [...all.values()].filter((other) => other !== own);
      const { tessera, pods } = own;
      lock.beginObservation('demo', `ns/${name}`);
      const observation = observe({
        tessera,
        pods,
        now,
        cordoned: ['cordoned'],
        ...observeOtherTesseras(others, pods, now),
        ...change,
      });
      all.set(name, { ...own, budget: turns.budget(observation) });
      if (turnIsOver(observation, undefined)) lock.release('demo', `ns/${name}`, pods[0]!.metadata.uid);
      expect(open().length).toBeLessThan(2);
    }
  }

  /** @returns the seconds for which the eviction was refused */
  function evict(name: string, replacement: State): number {
    let seconds = 0;
    for (; !open().includes(name) && seconds < 3_600; seconds += TURN_POLL_SECONDS) tick();
    const pods = [pod(`${name}-0`, replacement, 'fresh', now)];
    all.set(name, { ...all.get(name)!, pods, cordoned: false });
    tick();
    return seconds;
  }

  return { tick, evict, open, locked: (): boolean => lock.heldByOther('demo', 'ns/other') !== undefined };
}

describe('with all Kubernetes nodes cordoned at once', () => {
  it.each(['abcd', 'dcba', 'cadb'])('drains in the order %s each finish within one round of turns', (order) => {
    const cluster = cordonedCluster([...'abcd']);
    for (const name of order) expect(cluster.evict(name, 'ready')).toBeLessThan(90);
  });

  it.each<State>(['pending', 'starting'])(
    'a replacement that stays %s delays the next drain by five minutes',
    (state) => {
      const cluster = cordonedCluster([...'ab']);
      cluster.evict('a', state);
      const seconds = cluster.evict('b', 'ready');
      expect(seconds).toBeGreaterThan(290);
      expect(seconds).toBeLessThan(320);
    },
  );

  it('a budget stays open while no other Tessera waits', () => {
    const cluster = cordonedCluster(['a']);
    for (let count = 0; count < 400; count++) {
      cluster.tick();
      expect(cluster.open()).toEqual(['a']);
    }
  });

  it("the lock is free between turns for longer than a rollout's ten-second retry interval", () => {
    const cluster = cordonedCluster([...'ab']);
    let trace = '';
    for (let count = 0; count < 20; count++) {
      cluster.tick({ outdatedElsewhere: true });
      trace += cluster.locked() ? 'L' : '-';
    }
    expect(trace).toMatch(/L-{4,}L/);
  });
});
