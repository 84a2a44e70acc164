import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { RequestOptions } from '@quorum-operator/common/kube/client-options.ts';
import { KubeMetrics } from '@quorum-operator/common/kube/metrics.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { expect, it } from 'vitest';
import { LeaderElector } from './lease.ts';

/** Stand-in for an overloaded API server that creates the lease and never responds to a renewal. */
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

it('steps down before the lease expires when a renewal hangs', async () => {
  const times = { leaseMs: 600, renewDeadlineMs: 300, retryMs: 50 };
  const lost = Promise.withResolvers<string>();
  const elector = new LeaderElector(overloaded(), {
    ...times,
    namespace: 'n',
    name: 'l',
    onLost: () => lost.resolve('lost'),
  });
  expect(await elector.acquire(new AbortController().signal)).toBe(true);
  // Much longer than the lease, to allow for a busy host. Without its own deadline the renewal would hang forever.
  const never = new Promise((resolve) => setTimeout(resolve, 3_000, 'still leading'));
  expect(await Promise.race([lost.promise, never])).toBe('lost');
  expect(elector.isLeader).toBe(false);
});
