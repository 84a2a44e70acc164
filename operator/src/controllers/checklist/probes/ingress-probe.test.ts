import { JOBS, NETWORKPOLICIES } from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { expect, it } from 'vitest';
import { NOW, passingObservations } from '../../../../test/checklist/testing.ts';
import { MAX_AGE } from '../control.ts';
import { refusedIngress } from '../controls/connectivity.ts';
import type { NodeObservation, Observations } from '../observations.ts';
import { IngressProbe } from './ingress-probe.ts';

/** Builds a consortium with `size` nodes and one Tessera with a vault key. The Tessera is probed last. */
function networkOf(size: number): Observations {
  const observations = structuredClone(passingObservations());
  const { pod } = observations.nodes[0] as NodeObservation & { pod: { value: object } };
  const nodes = Array.from({ length: size }, (_, index) => ({
    ...observations.nodes[0]!,
    name: `node-${index}`,
    pod: { at: NOW, value: { ...pod.value, uid: `uid-${index}`, address: `10.1.${index >> 8}.${index & 255}` } },
  }));
  const vault = { hashicorp: { url: 'https://10.9.9.9:8200', secretEngine: 'e', secretName: 's' } };
  Object.assign(observations.tesseras[0]!.declared.spec, { keys: [{ name: 'k', vault }] });
  return { ...observations, nodes: nodes as NodeObservation[] };
}

/** Drives the probe in rounds 20 s apart. A Job has its result two rounds after it starts. */
function probeDriver(observed: Observations) {
  let now = NOW.getTime();
  let generation = 1;
  let jobStartedAt = 0;
  const jobs: number[] = [];
  const known = new Map<string, { at: number; ports: number[] }>();
  const done = { terminated: { message: '{"open":[0],"closed":[]}' } };
  const client = {
    create: async (
      _: ResourceType,
      job: { spec: { template: { spec: { containers: { env: { value: string }[] }[] } } } },
    ) => {
      jobs.push(job.spec.template.spec.containers[0]!.env[0]!.value.split('\n').length - 1);
      jobStartedAt = now;
    },
    delete: async (type: ResourceType) => expect(type).toBe(JOBS),
    list: async (type: ResourceType) => {
      if (type === NETWORKPOLICIES) return { items: [{ metadata: { name: 'p', uid: 'p', generation } }] };
      const status = now - jobStartedAt < 40_000 ? {} : { containerStatuses: [{ state: done }] };
      return { items: [{ metadata: { name: 'pod' }, status }] };
    },
  };
  const config = { namespace: 'system', sidecarImage: 'i' };
  const ingressProbe = new IngressProbe({ client, config, now: () => new Date(now) } as never, 0);
  return {
    jobs,
    known,
    changePolicy: () => {
      generation += 1;
    },
    advance: async () => {
      now += 20_000;
      for (const [uid, reading] of await ingressProbe.advance(observed, ['demo-alpha'])) {
        if ('error' in reading) throw new Error(reading.error);
        known.set(uid, { at: now, ports: reading.value.tries.map(({ port }) => port) });
      }
    },
    oldest: () => (now - Math.min(...[...known.values()].map(({ at }) => at))) / 1000,
  };
}

it('probes a small network with one Job, every ten minutes and immediately after a policy change', async () => {
  const network = probeDriver(networkOf(4));
  for (let turn = 0; turn < 29; turn += 1) await network.advance();
  expect(network.jobs).toHaveLength(1);
  expect(network.known.size).toBe(5);
  for (let turn = 0; turn < 5; turn += 1) await network.advance();
  expect(network.jobs).toHaveLength(2);
  network.changePolicy();
  await network.advance();
  expect(network.jobs).toHaveLength(3);
});

it('probes every pod and vault of a large network before any result expires', async () => {
  const network = probeDriver(networkOf(1_000));
  while (network.known.size < 1_001 && network.jobs.length < 20) await network.advance();
  expect(network.jobs).toHaveLength(8);
  expect(Math.max(...network.jobs)).toBeLessThanOrEqual(400);
  expect(network.known.get('uid-alpha-tessera')?.ports).toEqual([9000, 9101, 8200]);
  let oldest = 0;
  for (let turn = 0; turn < 180; turn += 1) {
    await network.advance();
    // Policies keep changing.
    if (turn % 10 === 0) network.changePolicy();
    oldest = Math.max(oldest, network.oldest());
  }
  expect(oldest).toBeLessThan(MAX_AGE.ingressProbe);
});

it('watches the NetworkPolicies in the namespace of an in-cluster vault', async () => {
  const observed = networkOf(1);
  const hashicorp = { url: 'https://vault-0.vault.secrets.svc:8200', secretEngine: 'e', secretName: 's' };
  Object.assign(observed.tesseras[0]!.declared.spec, { keys: [{ name: 'k', vault: { hashicorp } }] });
  const listedNamespaces: (string | undefined)[] = [];
  const client = {
    create: async () => undefined,
    list: async (type: ResourceType, { namespace }: { namespace?: string }) => {
      if (type === NETWORKPOLICIES) listedNamespaces.push(namespace);
      return { items: [] };
    },
  };
  const config = { namespace: 'system', sidecarImage: 'i' };
  await new IngressProbe({ client, config, now: () => NOW } as never, 0).advance(observed, ['demo-alpha']);
  expect(listedNamespaces).toEqual(['demo-alpha', 'secrets', 'system']);
});

it("returns a quick Job's result in the same round, and reports a slow Job as running", async () => {
  let message: string | undefined = '{"open":[0],"closed":[]}';
  const client = {
    create: async () => undefined,
    delete: async () => undefined,
    list: async (type: ResourceType) =>
      type === NETWORKPOLICIES
        ? { items: [] }
        : {
            items: [
              {
                metadata: { name: 'pod' },
                status: message === undefined ? {} : { containerStatuses: [{ state: { terminated: { message } } }] },
              },
            ],
          },
  };
  const config = { namespace: 'system', sidecarImage: 'i' };
  const ingressProbe = new IngressProbe({ client, config, now: () => NOW } as never, 50);
  expect((await ingressProbe.advance(passingObservations(), ['demo-alpha'])).size).toBeGreaterThan(0);
  expect(ingressProbe.isRunning('demo')).toBe(false);
  message = undefined;
  const slow = new IngressProbe({ client, config, now: () => NOW } as never, 50);
  expect((await slow.advance(passingObservations(), ['demo-alpha'])).size).toBe(0);
  expect(slow.isRunning('demo')).toBe(true);
});

const API_SERVER_ONLY = [{ ports: [{ port: 443 }] }];
const ALL_PODS = [...API_SERVER_ONLY, { to: [{ namespaceSelector: {} }] }];
it.each([
  ['everything', [{}], undefined, 'Pass', 'Pass'],
  ['only the API server', API_SERVER_ONLY, undefined, 'Fail', 'Fail'],
  ['all pods, but not the vault', ALL_PODS, undefined, 'Pass', 'Fail'],
  ['all pods and the vault', [...ALL_PODS, { to: [{ ipBlock: { cidr: '10.9.0.0/16' } }] }], undefined, 'Pass', 'Pass'],
  ['a named port', [{ ports: [{ port: 'https' }] }], undefined, 'Fail', 'Fail'],
  ['everything, only before the Job', [{}], API_SERVER_ONLY, 'Fail', 'Fail'],
  ['everything, only after the Job', API_SERVER_ONLY, [{}], 'Fail', 'Fail'],
])(
  'counts only drops that the probe pod did not cause, when it may reach %s',
  async (_, before, after, ...verdicts) => {
    let egress: object[] = before;
    const labels = { app: 'probe' };
    const policy = (spec: object) => ({
      metadata: { namespace: 'system' },
      spec: { policyTypes: ['Egress'], ...spec },
    });
    const status = { containerStatuses: [{ state: { terminated: { message: '{"open":[0],"closed":[]}' } } }] };
    const client = {
      create: async () => undefined,
      delete: async () => undefined,
      list: async (type: ResourceType) => ({
        items:
          type === NETWORKPOLICIES
            ? [policy({ podSelector: {} }), policy({ podSelector: { matchLabels: labels }, egress })]
            : [{ metadata: { name: 'pod', labels }, status }],
      }),
    };
    const probe = new IngressProbe({ client, config: { namespace: 'system' }, now: () => NOW } as never, 0);
    await probe.advance(networkOf(1), []);
    egress = after ?? before;
    const found = await probe.advance(networkOf(1), []);
    expect(['uid-0', 'uid-alpha-tessera'].map((uid) => refusedIngress(found.get(uid), [8443, 8200]).verdict)).toEqual(
      verdicts,
    );
  },
);
