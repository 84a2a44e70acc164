import type { PersistentVolumeClaim } from '@quorum-operator/common/kube/manifests.ts';
import { childLabels } from '../../src/domain/workload/children/labels.ts';

/** Builds a claim of a node of organization alpha, as its StatefulSet would. */
export function testClaim(consortium: string, node: string, name: string): PersistentVolumeClaim {
  const labels = childLabels({
    program: 'goquorum',
    instance: node,
    consortium,
    organization: 'alpha',
    component: 'node',
  });
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace: `${consortium}-alpha`, labels, finalizers: ['kubernetes.io/pvc-protection'] },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  };
}
