import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CUSTOMRESOURCEDEFINITIONS } from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { countRequests, testClient, testNamespace } from '@quorum-operator/common/test/api-testing.ts';
import { delayByDefault } from '@quorum-operator/common/test/delays.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { expect, it } from 'vitest';
import { StatusWriter } from './status.ts';

const WIDGETS: ResourceType<UntypedObject> = {
  group: 'status-writer.example.io',
  version: 'v1',
  plural: 'widgets',
  kind: 'Widget',
  namespaced: true,
};

/** Installs a CRD whose status is like the operator's: a defaulted observedGeneration, and conditions keyed by type. */
async function setup() {
  const client = testClient(apiServer().kubeconfig);
  const { group, plural, kind } = WIDGETS;
  const text = { type: 'string' };
  const condition = {
    type: 'object',
    required: ['type'],
    properties: { type: text, status: text, reason: text, lastTransitionTime: text },
  };
  await client.apply(
    CUSTOMRESOURCEDEFINITIONS,
    {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `${plural}.${group}` },
      spec: {
        group,
        scope: 'Namespaced',
        names: { plural, kind, singular: 'widget' },
        versions: [
          {
            name: 'v1',
            served: true,
            storage: true,
            subresources: { status: {} },
            schema: {
              openAPIV3Schema: {
                type: 'object',
                properties: {
                  spec: { type: 'object', properties: { size: { type: 'integer' } } },
                  status: {
                    type: 'object',
                    default: { observedGeneration: -1 },
                    properties: {
                      observedGeneration: { type: 'integer' },
                      block: { type: 'integer' },
                      conditions: {
                        type: 'array',
                        'x-kubernetes-list-type': 'map',
                        'x-kubernetes-list-map-keys': ['type'],
                        items: condition,
                      },
                    },
                  },
                },
              },
            },
          },
        ],
      },
    },
    { fieldManager: 'test' },
  );
  const namespace = await testNamespace(client);
  const widget = await until(() => create(client, namespace).catch(() => undefined), 'the new resource to be served');
  return { client, namespace, widget, writer: new StatusWriter(client, { fieldManager: 'test-status' }) };
}

const create = (client: KubeClient, namespace: string) =>
  client.create(WIDGETS, {
    apiVersion: 'status-writer.example.io/v1',
    kind: 'Widget',
    metadata: { namespace, name: 'a' },
    spec: { size: 1 },
  });

const condition = (type: string) => ({ type, status: 'True', reason: 'R', lastTransitionTime: '2026-01-01T00:00:00Z' });

delayByDefault();

it('skips the write when the status is unchanged', async () => {
  const { client, widget, writer } = await setup();
  expect(widget.status).toEqual({ observedGeneration: -1 });
  const status = { observedGeneration: 1, conditions: [condition('Ready')] };
  const first = await writer.write(WIDGETS, widget, status);
  expect(first.changed).toBe(true);
  expect(first.object.status).toEqual(status);
  expect(first.object.spec).toEqual({ size: 1 });
  expect(first.object.metadata.generation).toBe(1);

  const before = await countRequests(client);
  const again = await writer.write(WIDGETS, first.object, structuredClone(status));
  expect(again.changed).toBe(false);
  expect(await countRequests(client)).toBe(before);
});

it('writes only once if the stored status keeps a field of another field manager', async () => {
  const { client, namespace, writer } = await setup();
  const restored = await client.patch(
    WIDGETS,
    { namespace, name: 'a' },
    { status: { block: 8 } },
    { subresource: 'status' },
  );
  const { object } = await writer.write(WIDGETS, restored, { observedGeneration: 1 });
  expect(object.status).toEqual({ observedGeneration: 1, block: 8 });
  const before = await countRequests(client);
  await writer.write(WIDGETS, object, { observedGeneration: 1 });
  expect(await countRequests(client)).toBe(before);
});

it('ignores the order of conditions', async () => {
  const { client, widget, writer } = await setup();
  const [a, b] = [condition('A'), condition('B')];
  const { object } = await writer.write(WIDGETS, widget, { observedGeneration: 1, conditions: [a, b] });
  const before = await countRequests(client);
  const restarted = new StatusWriter(client, { fieldManager: 'test-status' });
  expect((await restarted.write(WIDGETS, object, { observedGeneration: 1, conditions: [b, a] })).changed).toBe(false);
  expect(await countRequests(client)).toBe(before);
});

it('removes conditions and fields that the new status omits', async () => {
  const { widget, writer } = await setup();
  const both = [condition('Ready'), condition('Reconciling')];
  const first = await writer.write(WIDGETS, widget, { observedGeneration: 1, block: 7, conditions: both });
  const second = await writer.write(WIDGETS, first.object, { observedGeneration: 1, conditions: [condition('Ready')] });
  expect(second.object.status).toEqual({ observedGeneration: 1, conditions: [condition('Ready')] });
});

it('writes from a stale object if only its metadata changed, but not if its spec changed', async () => {
  const { client, namespace, widget, writer } = await setup();
  const key = { namespace, name: 'a' };
  await client.patch(WIDGETS, key, { metadata: { labels: { touched: 'yes' } } });
  const { object, changed } = await writer.write(WIDGETS, widget, { observedGeneration: 1 });
  expect(changed).toBe(true);
  await client.patch(WIDGETS, key, { spec: { size: 2 } });
  expect((await writer.write(WIDGETS, object, { observedGeneration: 1, block: 1 })).changed).toBe(false);
  expect((await client.get(WIDGETS, key))?.status).toEqual({ observedGeneration: 1 });
});

it('skips the write if the object was deleted or recreated', async () => {
  const { client, namespace, widget, writer } = await setup();
  const key = { namespace, name: 'a' };
  await client.delete(WIDGETS, key);
  expect((await writer.write(WIDGETS, widget, { observedGeneration: 1 })).changed).toBe(false);
  expect(await client.get(WIDGETS, key)).toBeUndefined();
  await create(client, namespace);
  expect((await writer.write(WIDGETS, widget, { observedGeneration: 1 })).changed).toBe(false);
  expect((await client.get(WIDGETS, key))?.status).toEqual({ observedGeneration: -1 });
});
