import type { PersistentVolume, PersistentVolumeClaim, StorageClass } from '@quorum-operator/common/kube/manifests.ts';
import type { ObjectMeta } from '@quorum-operator/common/kube/types.ts';
import { describe, expect, test } from 'vitest';
import { persistentVolume, reclaimable, shouldProvision } from './volumes.ts';

const uid = '0e3f6c1a-9d53-4b5e-8f6c-2f1f4a1c7b11';
const standard: StorageClass = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'standard' },
  provisioner: 'quorum-operator.io/local-volumes',
  reclaimPolicy: 'Delete',
  volumeBindingMode: 'WaitForFirstConsumer',
};

function claim(
  more: { metadata?: Partial<ObjectMeta>; spec?: PersistentVolumeClaim['spec'] } = {},
): PersistentVolumeClaim {
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      name: 'data',
      namespace: 'n',
      uid,
      annotations: { 'volume.kubernetes.io/selected-node': 'node' },
      ...more.metadata,
    },
    spec: {
      storageClassName: 'standard',
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
      ...more.spec,
    },
  };
}

describe('provisioning', () => {
  test.each([
    ['serves a claim once its first pod has a node', claim(), standard, true],
    ["waits until the claim's first pod has a node", claim({ metadata: { annotations: {} } }), standard, false],
    [
      'serves a claim at once with Immediate binding',
      claim({ metadata: { annotations: {} } }),
      { ...standard, volumeBindingMode: 'Immediate' },
      true,
    ],
    ['ignores a claim of another provisioner', claim(), { ...standard, provisioner: 'other' }, false],
    ['ignores a bound claim', claim({ spec: { volumeName: 'pvc-x' } }), standard, false],
    ['ignores a claim that is being deleted', claim({ metadata: { deletionTimestamp: 'now' } }), standard, false],
    ['ignores a claim for a block device', claim({ spec: { volumeMode: 'Block' } }), standard, false],
  ] as const)('%s', (_, volumeClaim, storageClass, expected) => {
    expect(shouldProvision(volumeClaim, storageClass)).toBe(expected);
  });
});

test("a volume is local, bound to its claim, and has its class's reclaim policy", () => {
  const volume = persistentVolume(claim(), { ...standard, reclaimPolicy: 'Retain' }, '/volumes', 'node');
  expect(volume).toMatchObject({
    metadata: { name: `pvc-${uid}` },
    spec: {
      capacity: { storage: '1Gi' },
      claimRef: { namespace: 'n', name: 'data', uid },
      persistentVolumeReclaimPolicy: 'Retain',
      local: { path: `/volumes/pvc-${uid}` },
    },
  });
});

describe('reclaiming', () => {
  const released = (more: Partial<ObjectMeta> = {}, policy = 'Delete', phase = 'Released'): PersistentVolume => ({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name: `pvc-${uid}`,
      annotations: { 'pv.kubernetes.io/provisioned-by': 'quorum-operator.io/local-volumes' },
      ...more,
    },
    spec: { persistentVolumeReclaimPolicy: policy },
    status: { phase },
  });
  test.each([
    ['removes the folder of a released volume', released(), `/volumes/pvc-${uid}`],
    ['keeps a bound volume', released({}, 'Delete', 'Bound'), undefined],
    ['keeps a volume with policy Retain', released({}, 'Retain'), undefined],
    ['keeps a volume of another provisioner', released({ annotations: {} }), undefined],
    ['ignores a volume name with path traversal', released({ name: '../../etc' }), undefined],
  ] as const)('%s', (_, volume, folder) => {
    expect(reclaimable(volume, '/volumes')).toBe(folder);
  });
});

test("a volume is on the claim's selected node, or on the first node if none is selected", () => {
  const nodeOf = (volumeClaim: PersistentVolumeClaim) => {
    const { spec } = persistentVolume(volumeClaim, standard, '/volumes', 'first');
    return JSON.stringify(spec.nodeAffinity);
  };
  const metadata = (annotations: Record<string, string>) => ({
    metadata: { name: 'data', namespace: 'n', uid, annotations },
  });
  expect(nodeOf({ ...claim(), ...metadata({ 'volume.kubernetes.io/selected-node': 'third' }) })).toContain('"third"');
  expect(nodeOf({ ...claim(), ...metadata({}) })).toContain('"first"');
});
