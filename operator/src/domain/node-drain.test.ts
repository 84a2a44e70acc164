import type { KubeNode } from '@quorum-operator/common/kube/manifests.ts';
import { expect, it } from 'vitest';
import { isBeingRemoved, isDraining } from './node-drain.ts';

const node = (spec: KubeNode['spec'], metadata: object = {}): KubeNode => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'worker', ...metadata },
  spec,
});
const tainted = (key: string): KubeNode =>
  node({
    taints: [
      { key: 'dedicated', effect: 'NoSchedule' },
      { key, effect: 'NoSchedule' },
    ],
  });

it.each([
  'karpenter.sh/disrupted',
  'karpenter.sh/disruption',
  'ToBeDeletedByClusterAutoscaler',
  'cloud.google.com/impending-node-termination',
  'aws-node-termination-handler/spot-itn',
  'aws-node-termination-handler/asg-lifecycle-termination',
  'aws-node-termination-handler/scheduled-maintenance',
])('taint %s is a drain', (key) => {
  expect([isDraining(tainted(key)), isBeingRemoved(tainted(key))]).toEqual([true, true]);
});

it.each([
  'karpenter.sh/unregistered',
  'DeletionCandidateOfClusterAutoscaler',
  'aws-node-termination-handler/rebalance-recommendation',
  'kubernetes.azure.com/scalesetpriority',
  'node.kubernetes.io/not-ready',
])('taint %s is not a drain', (key) => {
  expect(isDraining(tainted(key))).toBe(false);
});

it.each([
  ['cordoned', node({ unschedulable: true }), true, false],
  ['being deleted', node({}, { deletionTimestamp: '2026-01-01T00:00:00Z' }), true, true],
  ['in service', node({ unschedulable: false }), false, false],
  ['not in the cache', undefined, false, false],
])('reports the drain state of a Kubernetes node that is %s', (_, kubeNode, draining, removed) => {
  expect([isDraining(kubeNode), isBeingRemoved(kubeNode)]).toEqual([draining, removed]);
});
