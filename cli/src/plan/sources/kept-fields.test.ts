import { expect, test } from 'vitest';
import { withKeptFields } from './kept-fields.ts';

const spec = { image: 'a:1', tesseraRef: { name: 't' }, keys: [{ name: 'first' }, { name: 'second' }] };
const fieldsV1 = {
  'f:spec': {
    'f:image': {},
    'f:tesseraRef': { '.': {}, 'f:name': {} },
    'f:keys': { 'k:{"name":"second"}': { '.': {}, 'f:name': {} } },
  },
};
const manifest = { metadata: {}, spec: { image: 'a:2', keys: [{ name: 'first' }] } };

function kept(manager: string, annotations = {}): unknown {
  const metadata = { name: 'n', annotations, managedFields: [{ manager, fieldsV1 }] };
  const stored = { apiVersion: 'v1', kind: 'QuorumNode', metadata, spec };
  return (withKeptFields(manifest, stored) as typeof manifest).spec;
}

test('keeps the fields and list entries of an edit by hand, unless the manifest sets them', () => {
  expect(kept('kubectl-edit')).toEqual({ ...spec, image: 'a:2' });
});

test('removes the fields that a GitOps tool has set', () => {
  expect(kept('argocd-controller')).toEqual(manifest.spec);
});

test('removes the fields of an edit by hand that the last client-side apply had too', () => {
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ spec }) };
  expect(kept('kubectl-edit', annotations)).toEqual(manifest.spec);
});
