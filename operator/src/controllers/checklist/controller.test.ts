import { quorumBackupSpec } from '@quorum-operator/common/api/backup.ts';
import type { ChecklistReport } from '@quorum-operator/common/api/checklist-report.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { CHECKLISTREPORTS, CONSORTIUMS, QUORUMBACKUPS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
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
const pod = (name: string, kubeNode: number, isReady = true): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'demo-alpha', uid: name },
  spec: { nodeName: `machine-${kubeNode}`, containers: [] },
  status: ready(isReady),
});

/** One node per host. Each host has a ready sensor, except the one at index `blind`. */
function largeNetwork() {
  const nodes = Array.from({ length: SIZE }, (_, index) =>
    quorumNode({}, { name: `node-${index}`, creationTimestamp: '2026-05-01T00:00:00Z' }),
  );
  const cached = new Map<ResourceType, KubeObject[]>([
    [CONSORTIUMS, [demoConsortium()]],
    [QUORUMNODES, nodes],
    [PODS, nodes.map(({ metadata }, index) => pod(`${metadata.name}-0`, index))],
  ]);
  const events: string[] = [];
  const cluster = {
    blind: -1,
    now: START,
    stored: undefined as ChecklistReport | undefined,
    events,
    /** Runs in the middle of a round, after the pods were observed. */
    meanwhile: undefined as (() => void) | undefined,
    pods: cached.get(PODS)!,
    cached,
    created: [] as string[],
    written: [] as string[],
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
    create: async (_: ResourceType, { metadata }: KubeObject) => cluster.created.push(metadata.name),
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
  const consortium = { ...demoConsortium(), status: { observedGeneration: 1 } } as unknown as Consortium;
  const operator = (registry = new Registry()) => {
    const checklist = new Checklist({
      client: client(registry),
      informers,
      config: { namespace: 'system', checklist: { sensors: { namespace: 'sensors', labelSelector: 'a=b' } } },
      status: { write: async (_: ResourceType, { metadata }: KubeObject) => cluster.written.push(metadata.name) },
      events: {
        event: ({ metadata }: KubeObject, { reason, message }: EventNote) =>
          events.push(`${reason} ${metadata.name} ${message.split(':')[0]}`),
      },
      log: pino({ level: 'silent' }),
      now: () => new Date(cluster.now),
    } as never);
    return {
      registry,
      reconcile: () => {
        cluster.now += 20_000;
        return checklist.reconcile(consortium);
      },
    };
  };
  return { cluster, operator, consortium };
}

it('reports an event and a metric for one changed node among hundreds, even after an operator restart', async () => {
  const { cluster, operator } = largeNetwork();
  const first = operator();
  await first.reconcile();
  const scopes = () => cluster.stored!.controls.find(({ id }) => id === 'host.hids')!.scopes;
  expect(scopes().map(({ name, verdict }) => `${name} ${verdict}`)).toEqual([`${SIZE} of them Pass`]);
  cluster.blind = 7;
  await first.reconcile();
  expect(cluster.events).toEqual(['ControlFailed node-7 host.hids']);
  expect(scopes()).toHaveLength(2);
  const series = (verdict: string) =>
    `quorum_control_verdict{consortium="demo",control="host.hids",scope="QuorumNode/demo-alpha/node-7",verdict="${verdict}"} 1`;
  expect(await first.registry.metrics()).toContain(series('Fail'));

  cluster.blind = 8;
  await operator().reconcile();
  expect(cluster.events.slice(1).sort()).toEqual(['ControlFailed node-8 host.hids', 'ControlPassed node-7 host.hids']);
});

it('writes no verdict for a spec that changed during the round', async () => {
  const { cluster, operator } = largeNetwork();
  const nodes = cluster.cached.get(QUORUMNODES)!.slice(0, 2);
  for (const node of nodes) Object.assign(node, { status: { observedGeneration: 1 } });
  const { reconcile } = operator();
  cluster.meanwhile = () => Object.assign(nodes[0]!.metadata, { generation: 99 });
  await reconcile();
  expect(cluster.written).toEqual(['node-1']);
  await reconcile();
  expect(cluster.written).toEqual(['node-1', 'node-0', 'node-1']);
});

it.each<[string, (pods: KubeObject[]) => void]>([
  ['starts terminating', ([first]) => Object.assign(first!.metadata, { deletionTimestamp: '2026-06-01T12:01:00Z' })],
  ['disappears', (pods) => pods.shift()],
  ['is replaced', ([first]) => Object.assign(first!.metadata, { uid: 'another' })],
])('ignores a failure while a pod %s during the round, but reports one that persists', async (_, changePods) => {
  const { cluster, operator } = largeNetwork();
  const { reconcile } = operator();
  await reconcile();
  const originalPods = structuredClone(cluster.pods);
  cluster.meanwhile = () => {
    cluster.meanwhile = undefined;
    cluster.blind = 0;
    changePods(cluster.pods);
  };
  await reconcile();
  expect(cluster.events).toEqual([]);
  cluster.pods.splice(0, SIZE, ...originalPods);
  await reconcile();
  expect(cluster.events).toEqual(['ControlFailed node-0 host.hids']);
});

it('keeps checking a suspended Consortium', async () => {
  const { cluster, operator, consortium } = largeNetwork();
  consortium.spec.suspend = true;
  expect(await operator().reconcile()).toMatchObject({ kind: 'requeue' });
  expect(cluster.stored).toBeDefined();
});

it("starts the check of a backup's destination in the first round", async () => {
  const { cluster, operator } = largeNetwork();
  const spec = quorumBackupSpec.parse({
    consortiumRef: { name: 'demo' },
    organization: 'alpha',
    environment: 'Development',
    recipients: ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'],
    destination: { volume: { claimName: 'backups' } },
  });
  const metadata = { name: 'nightly', namespace: 'demo-alpha', uid: 'u' };
  cluster.cached.set(QUORUMBACKUPS, [
    { kind: 'QuorumBackup', metadata, spec, status: { lastBackup: { name: 'first' } } } as never,
  ]);
  await operator().reconcile();
  expect(cluster.created).toEqual([expect.stringMatching(/^nightly-look-/)]);
});

it('reconciles a consortium when one of its QuorumBackups changes', async () => {
  const reconciled: string[] = [];
  const handlers = new Map<ResourceType, (event: object) => void>();
  const informers = {
    of: (type: ResourceType) => ({
      synced: Promise.resolve(),
      onChange: (handler: (event: object) => void) => {
        handlers.set(type, handler);
        return () => undefined;
      },
      get: ({ name }: Key) => void reconciled.push(name),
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
  await expect.poll(() => reconciled).toContain('demo');
  stop.abort();
  await running;
});
