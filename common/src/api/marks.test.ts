import { expect, test } from 'vitest';
import type { KubeObject } from '../kube/types.ts';
import { ARGO_SYNC_OPTIONS, FLUX_PRUNE, missingMarks } from './marks.ts';

function withOptions(options: string, manager = 'kubectl-annotate', operation = 'Update'): KubeObject {
  const fieldsV1 = { 'f:metadata': { 'f:annotations': { [`f:${ARGO_SYNC_OPTIONS}`]: {} } } };
  const annotations = { [ARGO_SYNC_OPTIONS]: options, [FLUX_PRUNE]: 'enabled' };
  return {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: 'a', annotations, managedFields: [{ manager, operation, fieldsV1 }] },
  };
}

test('adds the Argo CD and Flux no-prune annotations to an object without annotations', () => {
  expect(missingMarks({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' } }).annotations).toEqual({
    'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
    'kustomize.toolkit.fluxcd.io/prune': 'disabled',
  });
});

test.each([
  ['', 'Prune=false,Delete=false'],
  ['PruneLast=true, Validate=false', 'PruneLast=true,Validate=false,Prune=false,Delete=false'],
  ['Prune=confirm', 'Prune=confirm,Delete=false'],
  ['Delete=false, Prune=false', undefined],
])('sync options "%s" become %s', (before, after) => {
  expect(missingMarks(withOptions(before)).annotations).toEqual({ [ARGO_SYNC_OPTIONS]: after });
});

test.each([
  ['argocd-controller', 'Update'],
  ['argocd-controller', 'Apply'],
  ['kustomize-controller', 'Apply'],
  ['helm-controller', 'Update'],
])('does not edit sync options that %s owns through %s', (manager, operation) => {
  expect(missingMarks(withOptions('Prune=false', manager, operation))).toEqual({
    annotations: {},
    leftToSource: ['Delete=false'],
  });
});
