import { FIELD_MANAGER } from '@quorum-operator/common/base/names.ts';
import type { Pod, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { expect, it } from 'vitest';
import { podRevision } from './pod.ts';

const pod = (revision: string) =>
  ({ metadata: { name: 'a-0', labels: { 'controller-revision-hash': revision } } }) as unknown as Pod;
const container = (fields: object) => ({ 'f:spec': { 'f:template': { 'f:spec': { 'f:containers': fields } } } });
const operatorFields = {
  manager: FIELD_MANAGER,
  operation: 'Apply',
  fieldsV1: container({ 'k:{"name":"geth"}': { '.': {} } }),
};
const kubectlFields = {
  manager: 'kubectl',
  operation: 'Update',
  fieldsV1: container({ 'k:{"name":"spy"}': { '.': {} } }),
};

function statefulSet(containers: string[], managedFields: object[], observedGeneration = 3): StatefulSet {
  return {
    metadata: { name: 'a', generation: 3, managedFields },
    spec: { template: { spec: { containers: containers.map((name) => ({ name })) } } },
    status: { observedGeneration, updateRevision: 'new' },
  } as unknown as StatefulSet;
}

it("a pod is outdated only once its StatefulSet's controller has observed a newer template", () => {
  expect(podRevision(statefulSet(['geth'], [operatorFields]), pod('new'))).toBe('current');
  expect(podRevision(statefulSet(['geth'], [operatorFields]), pod('old'))).toBe('outdated');
  expect(podRevision(statefulSet(['geth'], [operatorFields], 2), pod('old'))).toBe('unknown');
});

it('a pod is not outdated while the template contains a manually added container', () => {
  expect(podRevision(statefulSet(['geth', 'spy'], [operatorFields, kubectlFields]), pod('old'))).toBe('unknown');
  // The container was removed, although managedFields still lists its writer.
  expect(podRevision(statefulSet(['geth'], [operatorFields, kubectlFields]), pod('old'))).toBe('outdated');
});
