import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { RequestOptions } from '@quorum-operator/common/kube/client-options.ts';
import { KubeMetrics } from '@quorum-operator/common/kube/metrics.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { expect, it } from 'vitest';
import { LeaderElector } from './lease.ts';

/** An API server that has room for the first request alone, and asks to come back later for ever after. */
function overloaded(): KubeClient {
  const later = (_type: object, _key: object, _patch: object, { signal }: RequestOptions) =>
    new Promise<KubeObject>((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason)));
  return {
    metrics: new KubeMetrics(),
    get: async () => undefined,
    create: async (_: object, lease: KubeObject) => lease,
    patch: later,
  } as unknown as KubeClient;
}

it('steps down before the lease ends when the API server puts a renewal off', async () => {
  const times = { leaseMs: 600, renewDeadlineMs: 300, retryMs: 50 };
  const lost = Promise.withResolvers<string>();
  const elector = new LeaderElector(overloaded(), {
    ...times,
    namespace: 'n',
    name: 'l',
    onLost: () => lost.resolve('lost'),
  });
  expect(await elector.acquire(new AbortController().signal)).toBe(true);
  // Far more than the lease, for a busy machine; without an end of its own the renewal would never come back.
  const never = new Promise((resolve) => setTimeout(resolve, 3_000, 'still leading'));
  expect(await Promise.race([lost.promise, never])).toBe('lost');
  expect(elector.isLeader).toBe(false);
});
