import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { ROLEBINDINGS } from '@quorum-operator/common/kube/resources.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { expect, it } from 'vitest';
import { Applier } from './apply.ts';

const binding = (subjects: object[]): UntypedObject => ({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'RoleBinding',
  metadata: { name: 'b', namespace: 'n' },
  roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'r' },
  subjects,
});

/** Stand-in API server whose admission accepts only a RoleBinding with exactly one subject. */
class Server {
  live: UntypedObject | undefined;
  requests: string[] = [];
  #version = 0;
  readonly client = {
    create: async (_: unknown, object: UntypedObject) => this.#store('create', object),
    apply: async (_: unknown, object: UntypedObject) => this.#store('apply', object),
    patch: async () => {
      this.requests.push('patch');
      if (this.live?.subjects.length !== 1)
        throw new KubeApiError({ code: 403, reason: 'Forbidden', message: 'denied by a policy', request: 'PATCH b' });
      return this.live;
    },
  } as unknown as KubeClient;

  #store(verb: string, object: UntypedObject): UntypedObject {
    this.requests.push(verb);
    this.live = { ...object, metadata: { ...object.metadata, resourceVersion: String(++this.#version) } };
    return this.live;
  }

  edit(change: object): UntypedObject {
    return this.#store('edit', { ...this.live!, ...change });
  }
}

it('repairs a RoleBinding whose current state admission rejects', async () => {
  const server = new Server();
  const applier = new Applier(server.client, { fieldManager: 'test-operator' });
  const desired = binding([{ kind: 'User', name: 'me' }]);
  await applier.apply(ROLEBINDINGS, desired, null);
  const { changed, object } = await applier.apply(ROLEBINDINGS, desired, server.edit({ subjects: [] }));
  expect(changed).toBe(true);
  expect(object.subjects).toEqual(desired.subjects);
  expect(server.requests).toEqual(['create', 'edit', 'patch', 'apply']);
  // No request is made while the object matches. The next change retries the ownership patch first.
  expect((await applier.apply(ROLEBINDINGS, desired, server.live)).changed).toBe(false);
  await applier.apply(ROLEBINDINGS, binding([{ kind: 'User', name: 'you' }]), server.live);
  expect(server.requests.slice(4)).toEqual(['patch', 'apply']);
});
