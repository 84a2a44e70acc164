import type { ChecklistReport } from '@quorum-operator/common/api/checklist-report.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { CHECKLISTREPORTS, QUORUMBACKUPS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { KubeMetrics } from '@quorum-operator/common/kube/metrics.ts';
import { PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { pino } from 'pino';
import { Registry } from 'prom-client';
import { expect, it } from 'vitest';
import { demoConsortium, quorumNode } from '../../../test/quorum-node/testing.ts';
import type { EventNote } from '../../runtime/events.ts';
import { Checklist, checklistController } from './controller.ts';

const SIZE = 200;
const START = Date.parse('2026-06-01T12:00:00Z');
const ready = (isReady: boolean) => ({ conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }] });
const pod = (name: string, machine: number, isReady = true): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'demo-alpha', uid: name },
  spec: { nodeName: `machine-${machine}` },
  status: ready(isReady),
});

/** A cluster with hundreds of nodes on machines of their own, on each of which a sensor watches, but for one that may be blind. */
function largeNetwork() {
  const nodes = Array.from({ length: SIZE }, (_, index) =>
    quorumNode({}, { name: `node-${index}`, creationTimestamp: '2026-05-01T00:00:00Z' }),
  ) as unknown as KubeObject[];
  const cached = new Map([
    [QUORUMNODES, nodes],
    [PODS, nodes.map(({ metadata }, index) => pod(`${metadata.name}-0`, index))],
  ]);
  const events: string[] = [];
  const cluster = {
    blind: -1,
    now: START,
    stored: undefined as ChecklistReport | undefined,
    events,
    /** Happens while everything is looked at, after the pods. */
    meanwhile: undefined as (() => void) | undefined,
    pods: cached.get(PODS)!,
  };
  const client = (registry: Registry) => ({
    metrics: { registry },
    get: async (type: ResourceType) => (type === CHECKLISTREPORTS ? cluster.stored : undefined),
    apply: async (_: ResourceType, report: ChecklistReport) => {
      cluster.stored = structuredClone(report);
    },
    list: async (_: ResourceType, { namespace }: { namespace: string }) => {
      cluster.meanwhile?.();
      const sensors = nodes.map((_, index) => pod(`sensor-${index}`, index, index !== cluster.blind));
      return { items: namespace === 'sensors' ? sensors : [] };
    },
    send: () => Promise.reject(new Error('not here')),
  });
  const informers = {
    isFollowing: () => true,
    of: (type: ResourceType) => {
      const objects = cached.get(type) ?? [];
      const byName = new Map(objects.map((object) => [object.metadata.name, object]));
      return { list: () => objects, get: ({ name }: Key) => byName.get(name) };
    },
  };
  const consortium = { ...demoConsortium(), status: { observedGeneration: 1 } } as unknown as Consortium & KubeObject;
  const operator = (registry = new Registry()) => {
    const checklist = new Checklist({
      client: client(registry),
      informers,
      config: { namespace: 'system', checklist: { sensors: { namespace: 'sensors', labelSelector: 'a=b' } } },
      status: { write: async () => undefined },
      events: {
        event: ({ metadata }: KubeObject, { reason, message }: EventNote) =>
          events.push(`${reason} ${metadata.name} ${message.split(':')[0]}`),
      },
      log: pino({ level: 'silent' }),
      now: () => new Date(cluster.now),
    } as never);
    return {
      registry,
      look: () => {
        cluster.now += 20_000;
        return checklist.look(consortium);
      },
    };
  };
  return { cluster, operator };
}

it('in a network of hundreds of nodes the one that turns has its event and its series, also for a new operator', async () => {
  const { cluster, operator } = largeNetwork();
  const first = operator();
  await first.look();
  const scopes = () => cluster.stored!.controls.find(({ id }) => id === 'host.hids')!.scopes;
  expect(scopes().map(({ name, verdict }) => `${name} ${verdict}`)).toEqual([`${SIZE} of them Pass`]);
  cluster.blind = 7;
  await first.look();
  expect(cluster.events).toEqual(['ControlFailed node-7 host.hids']);
  expect(scopes()).toHaveLength(2);
  const series = (verdict: string) =>
    `quorum_control_verdict{consortium="demo",control="host.hids",scope="QuorumNode/demo-alpha/node-7",verdict="${verdict}"} 1`;
  expect(await first.registry.metrics()).toContain(series('Fail'));

  cluster.blind = 8;
  await operator().look();
  expect(cluster.events.slice(1).sort()).toEqual(['ControlFailed node-8 host.hids', 'ControlPassed node-7 host.hids']);
});

it.each<[string, (pods: KubeObject[]) => void]>([
  ['begins to end', ([first]) => Object.assign(first!.metadata, { deletionTimestamp: '2026-06-01T12:01:00Z' })],
  ['is gone', (pods) => pods.shift()],
  ['is replaced', ([first]) => Object.assign(first!.metadata, { uid: 'another' })],
])(
  'what fails while a pod %s turns nothing, though it was sound when the look began; what fails for longer does',
  async (_, happens) => {
    const { cluster, operator } = largeNetwork();
    const { look } = operator();
    await look();
    const sound = structuredClone(cluster.pods);
    cluster.meanwhile = () => {
      cluster.meanwhile = undefined;
      cluster.blind = 0;
      happens(cluster.pods);
    };
    await look();
    expect(cluster.events).toEqual([]);
    cluster.pods.splice(0, SIZE, ...sound);
    await look();
    expect(cluster.events).toEqual(['ControlFailed node-0 host.hids']);
  },
);

it('a QuorumBackup that changes has its consortium looked at, for whoever waits for what is at its destination', async () => {
  const looked: string[] = [];
  const handlers = new Map<ResourceType, (event: object) => void>();
  const informers = {
    of: (type: ResourceType) => ({
      synced: Promise.resolve(),
      onChange: (handler: (event: object) => void) => {
        handlers.set(type, handler);
        return () => undefined;
      },
      get: ({ name }: Key) => void looked.push(name),
    }),
  };
  const log = pino({ level: 'silent' });
  const metrics = new KubeMetrics(new Registry());
  const controller = checklistController({ informers, client: { metrics }, log, now: () => new Date() } as never);
  const stop = new AbortController();
  const running = controller.run(stop.signal);
  handlers.get(QUORUMBACKUPS)!({
    type: 'updated',
    object: { metadata: { name: 'nightly' }, spec: { consortiumRef: { name: 'demo' } } },
  });
  await expect.poll(() => looked).toContain('demo');
  stop.abort();
  await running;
});
