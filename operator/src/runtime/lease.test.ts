import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { KubeMetrics } from '@quorum-operator/common/kube/metrics.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { LeaderElector } from './lease.ts';

/** Stand-in for an overloaded API server that creates the lease and never responds to a renewal. */
function overloaded(): KubeClient {
  return {
    metrics: new KubeMetrics(),
    get: async () => undefined,
    create: async (_: object, lease: KubeObject) => lease,
    patch: () => new Promise(() => {}),
  } as unknown as KubeClient;
}

async function leader() {
  const [client, onLost] = [overloaded(), vi.fn()];
  const elector = new LeaderElector(client, { namespace: 'n', name: 'l', onLost });
  expect(await elector.acquire(new AbortController().signal)).toBe(true);
  return { client, elector, onLost, gauge: async () => (await client.metrics.leader.get()).values[0]?.value };
}

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }));
afterEach(() => void vi.useRealTimers());

it('aborts a write under way before the lease expires when a renewal hangs, and does not exit', async () => {
  const { elector, onLost, gauge } = await leader();
  let write!: AbortSignal;
  void elector.fence(new AbortController().signal, (signal) => {
    write = signal;
    return new Promise(() => {});
  });
  await vi.advanceTimersByTimeAsync(9_999);
  expect([elector.isLeader, await gauge(), write.aborted]).toEqual([true, 1, false]);
  await vi.advanceTimersByTimeAsync(1);
  expect([elector.isLeader, await gauge(), write.aborted]).toEqual([false, 0, true]);
  expect(onLost).not.toHaveBeenCalled();
});

it('starts no write after a stall, even before any timer has fired', async () => {
  const { elector } = await leader();
  vi.spyOn(performance, 'now').mockReturnValueOnce(performance.now() + 10_000);
  const write = vi.fn();
  await expect(elector.fence(AbortSignal.abort(), write)).rejects.toThrow('not sent');
  expect(write).not.toHaveBeenCalled();
});

it('exits after a minute without a renewal', async () => {
  const { client, onLost } = await leader();
  client.patch = () => Promise.reject(new Error('unreachable'));
  await vi.advanceTimersByTimeAsync(59_000);
  expect(onLost).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(4_000);
  expect(onLost).toHaveBeenCalledOnce();
});

it('fails the liveness check only when a renewal never ends', async () => {
  const { elector } = await leader();
  await vi.advanceTimersByTimeAsync(30_000);
  expect(elector.isHealthy).toBe(true);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(elector.isHealthy).toBe(false);
});
