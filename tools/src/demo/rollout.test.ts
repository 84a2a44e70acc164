import type { StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { KubeMetrics } from '@quorum-operator/common/kube/metrics.ts';
import { expect, test } from 'vitest';
import { hasCaughtUp, isRollingOut } from './rollout.ts';

const SIDECAR = 'registry.example:5000/sidecar';

test.each([
  ['the installed image', false, `${SIDECAR}:new`, {}],
  ['an image that the demo does not build', false, 'registry.example:5000/postgres:15', {}],
  ['an earlier tag', true, `${SIDECAR}:old`, {}],
  ['an earlier digest', true, `${SIDECAR}:old@sha256:00`, {}],
  ['the status of an earlier template', true, `${SIDECAR}:new`, { observedGeneration: 1 }],
  ['a pod of an earlier template', true, `${SIDECAR}:new`, { updatedReplicas: undefined }],
  ['a pod that is not ready', true, `${SIDECAR}:new`, { readyReplicas: undefined }],
])('a StatefulSet with %s is rolling out: %s', (_, expected, image, status) => {
  const template = { spec: { containers: [], initContainers: [{ name: 'door', image }] } };
  const set: StatefulSet = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'node', generation: 2 },
    spec: { replicas: 1, selector: {}, template },
    status: { replicas: 1, observedGeneration: 2, updatedReplicas: 1, readyReplicas: 1, ...status },
  };
  expect(isRollingOut(set, [`${SIDECAR}:new`])).toBe(expected);
});

test.each([
  ['has not started', false, 0, 0, 0],
  ['has resources in its queue', false, 2, 4, 0],
  ['is reconciling', false, 5, 0, 1],
  ['is idle', true, 6, 0, 0],
])('a controller that %s has caught up: %s', async (_, expected, runs, queued, active) => {
  const metrics = new KubeMetrics();
  const controller = 'quorumnode';
  metrics.reconcileTotal.inc({ controller, result: 'requeue_after' }, runs);
  metrics.queueDepth.set({ name: controller, controller, priority: '-100' }, queued);
  metrics.activeWorkers.set({ controller }, active);
  metrics.reconcileTotal.inc({ controller: 'checklist', result: 'success' });
  metrics.activeWorkers.set({ controller: 'checklist' }, 1);
  expect(hasCaughtUp(await metrics.registry.metrics(), controller)).toBe(expected);
});
