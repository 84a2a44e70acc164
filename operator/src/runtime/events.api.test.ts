import { CONFIGMAPS, EVENTS, NAMESPACES } from '@quorum-operator/common/kube/resources.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { testClient, testNamespace } from '@quorum-operator/common/test/api-testing.ts';
import { expect, it } from 'vitest';
import { EventRecorder } from './events.ts';

async function setup() {
  const client = testClient(apiServer().kubeconfig);
  const namespace = await testNamespace(client);
  const object = await client.create(CONFIGMAPS, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace, name: 'a' },
  });
  const recorder = new EventRecorder(client, { controller: 'example.io/test', instance: 'pod-1' });
  const events = async () => (await client.list(EVENTS, { namespace })).items;
  return { client, namespace, object, recorder, events };
}

it('records an event with its reason, message and object', async () => {
  const { object, recorder, events } = await setup();
  recorder.event(object, { type: 'Warning', reason: 'KeyLost', message: 'the key is gone' });
  await recorder.flush();
  expect(await events()).toMatchObject([
    {
      type: 'Warning',
      reason: 'KeyLost',
      note: 'the key is gone',
      action: 'Reconcile',
      reportingController: 'example.io/test',
      reportingInstance: 'pod-1',
      regarding: { kind: 'ConfigMap', name: 'a', uid: object.metadata.uid },
    },
  ]);
});

it('counts repetitions in one event, and creates a new event after that one has expired', async () => {
  const { client, object, recorder, events, namespace } = await setup();
  const note = { type: 'Normal', reason: 'Created', message: 'made it' } as const;
  for (let time = 0; time < 3; time += 1) {
    recorder.event(object, note);
  }
  await recorder.flush();
  const [only, ...others] = await events();
  expect(others).toEqual([]);
  expect(only).toMatchObject({ series: { count: 3 } });

  await client.delete(EVENTS, { namespace, name: only!.metadata.name });
  recorder.event(object, note);
  await recorder.flush();
  expect(await events()).toHaveLength(1);
});

it('combines more than ten similar messages into one event', async () => {
  const { object, recorder, events } = await setup();
  for (let time = 0; time < 20; time += 1) {
    recorder.event(object, { type: 'Warning', reason: 'Failed', message: `attempt ${time}` });
  }
  await recorder.flush();
  const recorded = await events();
  expect(recorded).toHaveLength(11);
  const combined = recorded.filter(({ note }) => note?.startsWith('(combined from similar events): '));
  expect(combined).toMatchObject([{ series: { count: 10 }, note: '(combined from similar events): attempt 10' }]);
});

it('uses namespace default for cluster-scoped objects, truncates long messages, and never throws', async () => {
  const { client, namespace, recorder } = await setup();
  const cluster = (await client.get(NAMESPACES, { name: namespace }))!;
  recorder.event(cluster, { type: 'Normal', reason: 'Long', message: 'ü'.repeat(2_000) });
  recorder.event(
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'does-not-exist', name: 'a' } },
    { type: 'Normal', reason: 'Lost', message: 'nowhere to go' },
  );
  await recorder.flush();
  const { items } = await client.list(EVENTS, { namespace: 'default' });
  const about = items.find(({ regarding }) => regarding?.name === namespace);
  expect(Buffer.byteLength(about!.note!)).toBeLessThanOrEqual(1024);
});
