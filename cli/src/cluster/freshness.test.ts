import { KubeApiError, type KubeClient } from '@quorum-operator/common/kube/client.ts';
import { expect, test } from 'vitest';
import { freshnessOf, renderFreshness } from './freshness.ts';
import { operatorState } from './operator-lease.ts';

const now = new Date('2026-01-01T01:00:00Z');
const clock = { now: () => now, sleep: async () => undefined };

const lease = (secondsAgo: number, holderIdentity = 'pod', resourceVersion = '1') => ({
  metadata: { namespace: 'ops', name: 'quorum-operator', resourceVersion },
  spec: {
    holderIdentity,
    leaseDurationSeconds: 15,
    renewTime: new Date(now.getTime() - secondsAgo * 1000).toISOString(),
  },
});
const forbidden = new KubeApiError({
  code: 403,
  reason: 'Forbidden',
  request: 'GET /',
  message: 'User "u" cannot get resource "leases" in API group "coordination.k8s.io" in the namespace "ops"',
});

test.each([
  ['renewed', [lease(2)], 'running', ''],
  ['renewed by a slow clock', [lease(600), lease(598, 'pod', '2')], 'running', ''],
  ['taken over by the standby', [lease(1, ''), lease(0, 'standby', '2')], 'running', ''],
  ['released', [lease(1, '')], 'stopped', 'released'],
  ['expired', [lease(600)], 'stopped', 'renewed for 10m'],
  ['last renewed by a fast clock', [lease(-600)], 'stopped', 'renewed:'],
  ['deleted', [undefined], 'stopped', 'uninstalled'],
  ['not readable', [forbidden], 'unknown', 'get Lease ops/quorum-operator'],
])("determines the operator's state from a Lease that is %s", async (_, reads, state, text) => {
  const get = async () => {
    const read = reads.length > 1 ? reads.shift() : reads[0];
    if (read instanceof Error) throw read;
    return read;
  };
  const found = await operatorState({ get } as unknown as KubeClient, ['ops'], clock);
  expect(found.state).toBe(state);
  const freshness = freshnessOf(found, []);
  expect(freshness.stale).toBe(state === 'stopped');
  expect(renderFreshness(freshness)).toEqual(text === '' ? '' : expect.stringContaining(text));
});

test.each([
  [2, /^$/],
  [1, /^Status is stale: QuorumNode a\/b .*generation 2\b.*generation 1\.\n\n$/],
])('compares a Ready condition of generation %i with a resource at generation 2', (observedGeneration, text) => {
  const ready = { type: 'Ready', status: 'False' as const, reason: 'R', message: '', lastTransitionTime: '' };
  const node = {
    kind: 'QuorumNode',
    metadata: { namespace: 'a', name: 'b', generation: 2 },
    status: { observedGeneration: 1, conditions: [{ ...ready, observedGeneration }] },
  };
  expect(renderFreshness(freshnessOf({ state: 'running' }, [node]))).toMatch(text);
});
