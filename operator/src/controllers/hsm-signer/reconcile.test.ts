import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import { SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { expect, it } from 'vitest';
import { signer } from '../../../test/hsm-signer/fixtures.ts';
import { reconcileSigner } from './reconcile.ts';

it("deletionPolicy Retain removes the key Secrets' owner even after the Consortium was deleted", async () => {
  const own = signer({ deletionPolicy: 'Retain' });
  const { name, namespace, uid } = own.metadata;
  const owned = (key: Key) => ({ metadata: { ...key, ownerReferences: [{ uid }] } });
  const of = (type: ResourceType) => ({
    get: (key: Key) => (type === HSMSIGNERS ? own : type === SECRETS ? owned(key) : undefined),
    list: () => [],
  });
  const patches: [string, object][] = [];
  const deps = {
    now: () => new Date('2026-03-01T12:00:00Z'),
    config: { namespace: 'quorum-operator', sidecarImage: 'sidecar:1', defaultImages: {} },
    informers: { of, isFollowing: () => true },
    client: {
      get: async () => undefined,
      send: async () => undefined,
      patch: async (_: ResourceType, key: Key, patch: object) => patches.push([key.name, patch]),
    },
    status: { write: async () => undefined },
    events: { event: () => undefined },
  };
  await reconcileSigner(deps as never, { name, namespace: namespace! }, {} as never);
  const free = { metadata: { ownerReferences: [] } };
  expect(patches).toEqual([
    [`${name}-pin`, free],
    [`${name}-token`, free],
  ]);
});
