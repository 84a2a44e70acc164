import { connect, KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CONFIGMAPS, LEASES } from '@quorum-operator/common/kube/resources.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { testClient, testNamespace } from '@quorum-operator/common/test/api-testing.ts';
import { delayByDefault } from '@quorum-operator/common/test/delays.ts';
import { FaultProxy } from '@quorum-operator/common/test/fault-proxy.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { expect, it, onTestFinished } from 'vitest';
import { LeaderElector, type LeaseOptions } from './lease.ts';

const QUICK = { leaseMs: 3_000, renewDeadlineMs: 2_000, retryMs: 300 };
/** Long enough to survive pauses on a busy host. */
const LONG_TIMES = { leaseMs: 8_000, renewDeadlineMs: 7_000, retryMs: 300 };
/** Cannot expire during a test. */
const ENDLESS = { leaseMs: 3_600_000, renewDeadlineMs: 1_800_000, retryMs: 300 };

delayByDefault();

async function setup() {
  const direct = testClient(apiServer().kubeconfig);
  const namespace = await testNamespace(direct);
  const elector = (identity: string, client: KubeClient = direct, times: Partial<LeaseOptions> = QUICK) => {
    const lost: string[] = [];
    const abort = new AbortController();
    const instance = new LeaderElector(client, {
      namespace,
      name: 'operator',
      identity,
      onLost: () => lost.push(identity),
      ...times,
    });
    onTestFinished(async () => {
      abort.abort();
      await instance.release();
    });
    return { elector: instance, lost, acquire: () => instance.acquire(abort.signal), abort };
  };
  const lease = () => direct.get(LEASES, { namespace, name: 'operator' });
  return { direct, namespace, elector, lease };
}

async function clientBehindFaultProxy() {
  const proxy = await FaultProxy.start(apiServer().kubeconfig);
  const client = new KubeClient({ current: async () => ({ server: proxy.url, headers: {}, tls: {} }) });
  onTestFinished(async () => {
    await client.close();
    await proxy.stop();
  });
  return { proxy, client };
}

it('elects one leader, and hands over on release without waiting for the lease to expire', async () => {
  const { elector, lease } = await setup();
  const a = elector('a', undefined, ENDLESS);
  const b = elector('b', undefined, {});
  expect(await a.acquire()).toBe(true);
  const waiting = b.acquire();
  await new Promise((resolve) => setTimeout(resolve, 2_500));
  expect(b.elector.isLeader).toBe(false);
  expect((await lease())?.spec).toMatchObject({ holderIdentity: 'a', leaseDurationSeconds: 3_600 });

  await a.elector.release();
  expect(await waiting).toBe(true);
  expect(a.lost).toEqual([]);
  expect((await lease())?.spec).toMatchObject({ holderIdentity: 'b', leaseDurationSeconds: 15, leaseTransitions: 1 });
});

it('keeps the lease by renewing it, and writes times with microseconds', async () => {
  const { elector, lease } = await setup();
  const a = elector('a', undefined, LONG_TIMES);
  const b = elector('b', undefined, LONG_TIMES);
  await a.acquire();
  const first = (await lease())!.spec!;
  expect(first.renewTime).toMatch(/\.\d{6}Z$/);
  void b.acquire();
  await new Promise((resolve) => setTimeout(resolve, LONG_TIMES.leaseMs + 1_500));
  const later = (await lease())!.spec!;
  expect(later.holderIdentity).toBe('a');
  expect(later.acquireTime).toBe(first.acquireTime);
  expect(Date.parse(later.renewTime!)).toBeGreaterThan(Date.parse(first.renewTime!));
  expect(b.elector.isLeader).toBe(false);
  b.abort.abort();
});

it('takes over after the lease expires, by which time the disconnected leader has stopped writing', async () => {
  const { elector, lease } = await setup();
  const { proxy, client } = await clientBehindFaultProxy();
  const a = elector('a', client);
  // This elector's own lease duration is an hour, so a takeover must use the duration that the holder wrote.
  const b = elector('b', undefined, ENDLESS);
  await a.acquire();
  const waiting = b.acquire();
  await new Promise((resolve) => setTimeout(resolve, 700));
  proxy.fault = () => ({ kind: 'hang' });
  const { renewTime } = (await lease())!.spec!;
  expect(await waiting).toBe(true);
  expect(a.elector.isLeader).toBe(false);
  // The lease runs from the last renewal, which can precede the outage.
  const { acquireTime } = (await lease())!.spec!;
  expect(Date.parse(acquireTime!) - Date.parse(renewTime!)).toBeGreaterThan(QUICK.leaseMs - QUICK.retryMs);
  proxy.fault = () => undefined;
  await until(() => a.lost.length > 0, 'the former leader exits');
});

/** A leader that has missed its renew deadline. `write` goes through its fence to a working API server. */
async function pausedLeader() {
  const parts = await setup();
  const { proxy, client } = await clientBehindFaultProxy();
  const a = parts.elector('a', client);
  await a.acquire();
  const fenced = connect({ kubeconfig: apiServer().kubeconfig, fence: a.elector.fence.bind(a.elector) });
  onTestFinished(() => fenced.close());
  proxy.fault = () => ({ kind: 'hang' });
  await until(() => !a.elector.isLeader, 'the renew deadline passes');
  const metadata = { namespace: parts.namespace, name: 'written' };
  const write = (timeoutMs: number) =>
    fenced.create(CONFIGMAPS, { apiVersion: 'v1', kind: 'ConfigMap', metadata }, { timeoutMs });
  const reconnect = () => {
    proxy.fault = () => undefined;
  };
  return { ...parts, a, write, reconnect, written: () => fenced.get(CONFIGMAPS, metadata) };
}

it('holds writes while a renewal is overdue, and continues if no other process took the lease', async () => {
  const { a, write, written, reconnect, lease } = await pausedLeader();
  const waiting = write(50_000);
  await expect(write(QUICK.leaseMs)).rejects.toThrow('not sent');
  expect(await written()).toBeUndefined();
  reconnect();
  await waiting;
  expect(await written()).toBeDefined();
  expect(a.lost).toEqual([]);
  expect((await lease())?.spec).toMatchObject({ holderIdentity: 'a', leaseTransitions: 0 });
});

it.each(['released', 'deleted'])(
  'exits without a write if another process led and %s the lease meanwhile',
  async (end) => {
    const { a, write, written, reconnect, elector, direct, namespace } = await pausedLeader();
    const b = elector('b', undefined, ENDLESS);
    await b.acquire();
    await b.elector.release();
    if (end === 'deleted') await direct.delete(LEASES, { namespace, name: 'operator' });
    reconnect();
    await until(() => a.lost.length > 0, 'the former leader exits');
    await expect(write(500)).rejects.toThrow('not sent');
    expect(await written()).toBeUndefined();
  },
);

it("ignores the holder's clock when deciding whether a lease has expired", async () => {
  const { direct, namespace, elector } = await setup();
  await direct.create(LEASES, {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { namespace, name: 'operator' },
    // The holder's clock is far behind, so its renewal looks expired.
    spec: { holderIdentity: 'x', leaseDurationSeconds: 3, renewTime: '2020-01-01T00:00:00.000000Z' },
  });
  const a = elector('a');
  const started = performance.now();
  await a.acquire();
  expect(performance.now() - started).toBeGreaterThanOrEqual(3_000);
});

it('steps down immediately when another process takes the lease', async () => {
  const { direct, namespace, elector } = await setup();
  const a = elector('a');
  await a.acquire();
  const key = { namespace, name: 'operator' };
  await direct.patch(LEASES, key, { spec: { holderIdentity: 'thief', leaseDurationSeconds: 60 } });
  await until(() => a.lost.length > 0, 'the leader steps down before the lease expires');
  expect(a.elector.isLeader).toBe(false);
});

it('recreates a deleted lease and stays leader', async () => {
  const { direct, namespace, elector, lease } = await setup();
  const a = elector('a', undefined, LONG_TIMES);
  await a.acquire();
  await direct.delete(LEASES, { namespace, name: 'operator' });
  await until(async () => (await lease())?.spec?.holderIdentity === 'a', 'the lease is recreated');
  expect(a.lost).toEqual([]);
});

it('rejects inconsistent timings', () => {
  const client = new KubeClient({ current: () => Promise.reject(new Error('unused')) });
  const options = { namespace: 'n', name: 'l', onLost: () => {} };
  expect(() => new LeaderElector(client, { ...options, leaseMs: 1_000 })).toThrow(/lease.* 1000,/);
});
