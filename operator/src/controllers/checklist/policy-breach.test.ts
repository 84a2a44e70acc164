import type { ChecklistReport } from '@quorum-operator/common/api/checklist-report.ts';
import type { Job, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { JOBS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { pino } from 'pino';
import { Registry } from 'prom-client';
import { expect, it } from 'vitest';
import { NOW, passingObservations } from '../../../test/checklist/testing.ts';
import { MAX_AGE } from './control.ts';
import { Checklist } from './controller.ts';
import { CONTROLS } from './controls/index.ts';
import { evaluate } from './evaluate.ts';
import type { Observations } from './observations.ts';
import { withPods } from './observe/probe-results.ts';
import { IngressProbe } from './probes/ingress-probe.ts';
import { reportOf, withPending } from './report.ts';

/** A healthy consortium without probe results. Each name gets its own namespaces and UIDs. */
function observations(name: string, now: Date): Observations {
  const copy = (value: unknown, field = ''): unknown => {
    if (value instanceof Date) return field === 'at' || field === 'now' ? now : value;
    if (field === 'uid' || field === 'namespace') return `${name}-${value}`;
    if (Array.isArray(value)) return value.map((item) => copy(item));
    if (typeof value !== 'object' || value === null || value instanceof Map) return value;
    const fields = Object.entries(value).filter(([key]) => key !== 'egress' && key !== 'ingressProbe');
    return Object.fromEntries(fields.map(([key, item]) => [key, copy(item, key)]));
  };
  const observed = copy(passingObservations()) as Observations;
  return { ...observed, consortium: { ...observed.consortium, name } };
}

function cachedPod(observed: Observations, { name }: Key): Pod | undefined {
  const pod = withPods(observed).find((one) => one.pod.name === name)?.pod;
  const status = { podIP: pod?.address, conditions: [{ type: 'Ready', status: 'True' }] };
  return pod && { apiVersion: 'v1', kind: 'Pod', metadata: { name, uid: pod.uid }, spec: { containers: [] }, status };
}

/** Two consortiums in a simulated cluster. No connection is opened. */
function simulatedCluster() {
  let now = NOW.getTime();
  let current = '';
  let observed: Observations;
  const reports = new Map<string, ChecklistReport>();
  const results = new Map<string, string>();
  const cluster = {
    /** Consortiums whose pods can reach forbidden destinations. */
    egressOpen: [] as string[],
    /** Consortiums whose pods accept connections from an unlisted pod. */
    ingressOpen: [] as string[],
    jobs: [] as string[],
    wakeUps: 0,
    verdicts: (name: string, id: string) => [
      ...new Set(
        reports
          .get(name)!
          .controls.flatMap((one) => (one.id === id ? one.scopes : []))
          .map((row) => row.verdict),
      ),
    ],
    rounds: async (count: number, annotations = {}) => {
      for (let round = 0; round < count; round += 1) {
        for (current of ['demo', 'other']) {
          now += 10_000;
          observed = observations(current, new Date(now));
          const metadata = { name: current };
          requested = current === 'demo' ? annotations : {};
          await checklist.reconcile({
            metadata,
            spec: { organizations: [] },
            status: { observedGeneration: 1 },
          } as never);
        }
      }
    },
  };
  let requested = {};
  const client = {
    metrics: { registry: new Registry() },
    get: async (_: ResourceType, { name }: Key) => reports.get(name),
    apply: async (_: ResourceType, report: ChecklistReport) => void reports.set(report.metadata.name, report),
    delete: async () => undefined,
    create: async (type: ResourceType, job: Job) => {
      if (type !== JOBS) return;
      cluster.jobs.push(current);
      const targets = job.spec.template.spec.containers[0]!.env![0]!.value!.split('\n');
      const open = cluster.ingressOpen.includes(current) ? targets.map((_, index) => index) : [0];
      results.set(current, JSON.stringify({ open, closed: [] }));
    },
    list: async (type: ResourceType) => {
      if (type !== PODS) return { items: [{ metadata: { name: JSON.stringify(requested) } }] };
      const state = { terminated: { message: results.get(current) } };
      return { items: [{ metadata: { name: 'probe' }, status: { containerStatuses: [{ state }] } }] };
    },
  };
  const gateways = {
    reach: async (_: unknown, targets: { address: string; port: number }[]) =>
      targets.map((target) => ({ ...target, outcome: cluster.egressOpen.includes(current) ? 'open' : 'closed' })),
  };
  const deps = {
    client,
    gateways,
    informers: {
      isFollowing: () => true,
      of: (type: ResourceType) => ({
        list: () => [],
        get: (key: Key) => (type === PODS ? cachedPod(observed, key) : { metadata: {}, data: { 'ca.crt': 'ca' } }),
      }),
    },
    config: { namespace: 'system', sidecarImage: 'sidecar' },
    status: { write: async () => undefined },
    events: { event: () => undefined },
    log: pino({ level: 'silent' }),
    now: () => new Date(now),
  };
  const checklist = new Checklist(deps as never, {
    onEnforcementChange: () => {
      cluster.wakeUps += 1;
    },
    observe: async () => observed,
    // A Job's result arrives in the next round, so that the test can read the report in between.
    ingressProbe: new IngressProbe(deps as never, 0),
  });
  return cluster;
}

async function settledCluster() {
  const cluster = simulatedCluster();
  await cluster.rounds(3);
  expect(passing(cluster)).toHaveLength(6);
  cluster.jobs.length = 0;
  return cluster;
}

function passing(cluster: ReturnType<typeof simulatedCluster>): string[] {
  return ['demo', 'other'].flatMap((name) =>
    ['host.rpc-firewall', 'tessera.segment', 'tessera.firewall']
      .filter((id) => cluster.verdicts(name, id).includes('Pass'))
      .map((id) => `${name} ${id}`),
  );
}

it('dependent controls fail within one round when policy enforcement stops, and recover promptly', async () => {
  const cluster = await settledCluster();
  cluster.egressOpen = cluster.ingressOpen = ['demo', 'other'];
  await cluster.rounds(1);
  expect(passing(cluster)).toEqual([]);
  expect(cluster.jobs).toEqual(['demo', 'other']);
  expect(cluster.wakeUps).toBeGreaterThan(0);

  await cluster.rounds(4);
  const [jobs, wakeUps] = [cluster.jobs.length, cluster.wakeUps];
  expect(jobs).toBeLessThanOrEqual(4);
  await cluster.rounds(20);
  expect([cluster.jobs.length, cluster.wakeUps]).toEqual([jobs, wakeUps]);
  expect(passing(cluster)).toEqual([]);

  cluster.egressOpen = cluster.ingressOpen = [];
  await cluster.rounds(2);
  expect(passing(cluster)).toHaveLength(6);
});

it('open egress in one consortium triggers a probe of the other, which then passes again', async () => {
  const cluster = await settledCluster();
  cluster.egressOpen = ['demo'];
  await cluster.rounds(1);
  expect(passing(cluster)).toEqual([]);
  await cluster.rounds(1);
  expect(passing(cluster)).toHaveLength(5);
  expect(cluster.jobs).toEqual(['demo', 'other']);
});

it('open ingress in one consortium triggers a probe of the other', async () => {
  const cluster = await settledCluster();
  cluster.ingressOpen = ['demo', 'other'];
  await cluster.rounds(2, { policy: 'changed' });
  expect(passing(cluster)).toEqual([]);
  expect(cluster.jobs).toEqual(['demo', 'other']);
});

it('a connection that keeps opening and closing does not start a Job every round', async () => {
  const cluster = await settledCluster();
  for (let round = 0; round < 24; round += 1) {
    cluster.egressOpen = round % 2 === 0 ? ['demo'] : [];
    await cluster.rounds(1);
  }
  expect(cluster.jobs.filter((name) => name === 'other').length).toBeLessThanOrEqual(5);
});

it('a breach invalidates earlier vault probes and the verdicts kept for new pods', () => {
  const observed = structuredClone(passingObservations());
  const [tessera] = observed.tesseras;
  const vault = { hashicorp: { url: 'https://vault.example:8200', secretEngine: 'e', secretName: 's' } };
  Object.assign(tessera!.declared.spec, { keys: [{ name: 'k', vault }] });
  const { value } = tessera!.pods[0]!.ingressProbe as unknown as { value: { tries: object[] } };
  value.tries.push({ what: 'vault', target: 'vault.example', port: 8200, outcome: 'filtered' });
  const controls = CONTROLS.filter(({ dependsOnPolicies }) => dependsOnPolicies);
  const slowProbes = CONTROLS.filter(
    ({ id, maxAgeSeconds }) => maxAgeSeconds === MAX_AGE.ingressProbe && !/backup/.test(id),
  );
  expect(controls).toEqual(slowProbes);
  const before = reportOf(evaluate(observed, controls), NOW);
  expect(before.controls.find(({ id }) => id === 'tessera.vault-isolated')?.scopes[0]?.verdict).toBe('Pass');

  const policyBreach = { at: new Date(NOW.getTime() + 1), what: 'a pod reaches the API server' };
  const nodes = observed.nodes.map(({ ingressProbe: _, ...node }) => node);
  const rows = withPending(evaluate({ ...observed, nodes, policyBreach }, controls), before, NOW, policyBreach.at);
  expect(rows.filter(({ verdict }) => verdict.verdict !== 'Fail')).toEqual([]);
});
