import type { PersistentVolumeClaim } from '@quorum-operator/common/kube/manifests.ts';
import { expect, test } from 'vitest';
import { restoreProblem, STARTED_ANNOTATION } from './restored-volumes.ts';
import { RESTORE_LABEL } from './risks.ts';

const labels = { [RESTORE_LABEL]: 'nightly-1' };
const snapshot = { dataSource: { kind: 'VolumeSnapshot', name: 'copy' } };
const bound = { annotations: { 'pv.kubernetes.io/bound-by-controller': 'yes' } };
const claim = (spec: object, metadata: object = {}): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data', uid: 'new', labels, ...metadata },
  spec,
});

test.for<[string, PersistentVolumeClaim | undefined, restored: boolean, fromGit: boolean]>([
  ['without a source', claim({}), false, false],
  ['with a newly provisioned volume', claim({ volumeName: 'pv' }, bound), false, false],
  ['whose original was in use', claim({}, { annotations: { [STARTED_ANNOTATION]: 'old' } }), false, false],
  ['that is missing', undefined, false, true],
  ['that is Terminating', claim(snapshot, { deletionTimestamp: '2026-01-01T00:00:00Z' }), false, true],
  ['from a CSI snapshot', claim({ ...snapshot, volumeName: 'pv' }, bound), true, true],
  ['from the data mover', claim({ selector: { matchLabels: { 'velero.io/dynamic-pv-restore': 'a' } } }), true, true],
  ['with a restored or retained volume', claim({ volumeName: 'pv' }), true, true],
  ['that was in use', claim({}, { annotations: { [STARTED_ANNOTATION]: 'new' } }), true, true],
  ['that the user accepted', claim({}, { labels: {} }), true, true],
])('decides whether a restored resource and one from Git start on a claim %s', ([, found, ...expected]) => {
  const starts = (own: Record<string, string>): boolean =>
    restoreProblem({ kind: 'QuorumNode', metadata: { name: 'node', labels: own } }, new Map([['data', found]])) ===
    undefined;
  expect([starts(labels), starts({})]).toEqual(expected);
});
