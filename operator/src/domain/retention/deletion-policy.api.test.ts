/** Runs against the real garbage collector. The operator is stopped, so that each test decides the order of the requests. */

import { TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { PERSISTENTVOLUMECLAIMS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf, type ResourceType } from '@quorum-operator/common/kube/types.ts';
import { testClient, testNamespace } from '@quorum-operator/common/test/api-testing.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ControlPlane } from '../../../test/model/control-plane.ts';
import { tesseraNode } from '../../../test/tessera-node/testing.ts';
import { followDeletionPolicy } from './deletion-policy.ts';
import { ownedKeys } from './risks.ts';

const POLL = { timeout: 20_000, interval: 50 };
const plane = new ControlPlane(repository);
beforeAll(() => plane.start().then(() => plane.stopOperator()), 900_000);
afterAll(() => plane.stop());

/** Creates a resource with `deletionPolicy: Delete`, and an object that it does not own yet. */
async function withUnowned(type: ResourceType, content: object) {
  const client = testClient(plane.kubeconfig);
  const key = { namespace: await testNamespace(client), name: 'one' };
  const resource = await client.create(TESSERANODES, { ...tesseraNode({ deletionPolicy: 'Delete' }), metadata: key });
  const metadata = { ...key, labels: { [labels.managedBy]: MANAGED_BY } };
  await client.create(type, { apiVersion: 'v1', kind: type.kind, metadata, ...content });
  const read = () => client.get(type, key);
  const owners = async () => {
    const live = (await read())?.metadata;
    return live && !live.deletionTimestamp ? (live.ownerReferences ?? []).map(({ kind }) => kind) : 'deleted';
  };
  const remove = async (propagationPolicy: 'Background' | 'Foreground' | 'Orphan') => {
    await client.delete(TESSERANODES, key, { propagationPolicy });
    await expect.poll(() => client.get(TESSERANODES, keyOf(resource)), POLL).toBeUndefined();
  };
  /** @param around wraps each patch, which is numbered from 1 */
  const follow = async (around = (send: () => Promise<unknown>, _number: number) => send()) => {
    let count = 0;
    const patch = (...args: Parameters<KubeClient['patch']>) => around(() => client.patch(...args), ++count);
    const governed = { objects: [(await read())!], shared: [], statefulSet: undefined };
    const deps = { client: { get: client.get.bind(client), patch } };
    await followDeletionPolicy(deps as never, TESSERANODES, resource, governed);
  };
  return { resource, read, owners, remove, follow };
}

const claim = { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } };

describe.each([
  ['key', SECRETS, {}],
  ['claim', PERSISTENTVOLUMECLAIMS, claim],
])('a %s under deletionPolicy Delete', (_, type, content) => {
  it('is kept if its resource is orphaned just before the owner reference is added', async () => {
    const { owners, remove, follow } = await withUnowned(type, content);
    await follow(async (send, number) => {
      if (number === 1) await remove('Orphan');
      await send();
      // The garbage collector acts before the operator's next request.
      await expect.poll(owners, POLL).not.toContain('TesseraNode');
    });
    expect(await owners()).toEqual([]);
  });

  it.each(['Background', 'Foreground'] as const)('is deleted by a %s deletion of its resource', async (cascade) => {
    const { owners, remove, follow } = await withUnowned(type, content);
    await follow();
    await remove(cascade);
    await expect.poll(owners, POLL).toBe('deleted');
  });

  it('is owned by its resource alone once an interrupted reconcile is repeated', async () => {
    const { resource, read, owners, follow } = await withUnowned(type, content);
    const interrupted = follow((send, number) => (number === 1 ? send() : Promise.reject(new Error('interrupted'))));
    await expect(interrupted).rejects.toThrow('interrupted');
    expect(ownedKeys(resource, [await read()])).toBeUndefined();
    await follow();
    expect(await owners()).toEqual(['TesseraNode']);
  });
});
