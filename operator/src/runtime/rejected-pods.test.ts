import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { expect, it } from 'vitest';
import { checkMissingPod, type WorkloadMissingPod } from './rejected-pods.ts';

const quotaEvent = { metadata: {}, reason: 'FailedCreate', message: 'pods "node-0" is forbidden: exceeded quota' };

function setUp() {
  const events: object[] = [];
  const listedAt: number[] = [];
  let seconds = 0;
  const list = async () => {
    listedAt.push(seconds);
    return { items: events };
  };
  const metadata = { namespace: 'alpha', name: 'node', uid: 'uid', creationTimestamp: new Date(0).toISOString() };
  const check = (object: object, at: number) => {
    seconds = at;
    const workload = { type: STATEFULSETS, object } as WorkloadMissingPod;
    return checkMissingPod({ list } as unknown as KubeClient, workload, new Date(at * 1000));
  };
  return { events, listedAt, statefulSet: { metadata }, check };
}

it('lists the events of an unchanged workload at growing intervals of at most five minutes', async () => {
  const { listedAt, statefulSet, check } = setUp();
  for (let seconds = 0; seconds < 1_100; seconds++) await check(statefulSet, seconds);
  expect(listedAt).toEqual([3, 13, 43, 133, 403, 703, 1_003]);
});

it('keeps reporting a rejection between checks', async () => {
  const { events, listedAt, statefulSet, check } = setUp();
  events.push(quotaEvent);
  await check(statefulSet, 60);
  expect(await check(statefulSet, 65)).toMatchObject({ rejection: { reason: 'PodRejected' }, dueAt: 70_000 });
  expect(listedAt).toEqual([60]);
});

it('checks a changed workload at once', async () => {
  const { events, statefulSet, check } = setUp();
  expect((await check(statefulSet, 60)).rejection).toBeUndefined();
  events.push(quotaEvent);
  expect((await check({ ...statefulSet }, 61)).rejection?.reason).toBe('PodRejected');
});
