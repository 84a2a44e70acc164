import { TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import { expect, it, vi } from 'vitest';
import { tesseraNode } from '../../../test/tessera-node/testing.ts';
import { followDeletionPolicy } from './deletion-policy.ts';

const cached = tesseraNode({ deletionPolicy: 'Delete' });
const withMetadata = (change: object) => ({ ...cached, metadata: { ...cached.metadata, ...change } });

it.each([
  ['owns its key if the live resource agrees', cached, 2],
  ['spares its key if the live policy is Retain', tesseraNode({ deletionPolicy: 'Retain' }), 0],
  ['spares its key if the live resource is being deleted', withMetadata({ deletionTimestamp: 'now' }), 0],
  ['spares its key if the resource was recreated', withMetadata({ uid: 'another' }), 0],
  ['spares its key if the resource is gone', undefined, 0],
])('a resource that is cached with deletionPolicy Delete %s', async (_, live, patches) => {
  const client = { get: async () => live, patch: vi.fn() };
  const key = { kind: 'Secret', metadata: { name: 'key', labels: { [labels.managedBy]: MANAGED_BY } } };
  const governed = { objects: [key], shared: [], statefulSet: undefined };
  await followDeletionPolicy({ client } as never, TESSERANODES, cached, governed);
  expect(client.patch).toHaveBeenCalledTimes(patches);
});

it('withdraws the owner reference if the resource is deleted while it is added', async () => {
  const client = { get: vi.fn().mockResolvedValueOnce(cached), patch: vi.fn() };
  const governed = {
    objects: [{ kind: 'PersistentVolumeClaim', metadata: { name: 'data' } }],
    shared: [],
    statefulSet: undefined,
  };
  await followDeletionPolicy({ client } as never, TESSERANODES, cached, governed);
  expect(client.patch.mock.lastCall?.[2]).toContainEqual({ op: 'remove', path: '/metadata/ownerReferences' });
});
