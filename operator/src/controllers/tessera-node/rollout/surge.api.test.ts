import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Pod, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { EVENTS, PODS, SECRETS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { Key } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { objectsIn } from '../../../../test/kube/objects.ts';
import { shortenRequeues } from '../../../../test/kube/requeues.ts';
import {
  createAlphaNamespace,
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../../test/workload/operator-testing.ts';
import { secretData, secretText } from '../../../domain/pki/secrets.ts';
import { PairedStops } from '../../../domain/rollout/paired-stops.ts';
import { PASSWORD_ANNOTATION, PASSWORD_RECORD_ANNOTATION } from '../build/stateful-set.ts';
import { tesseraNodeController } from '../controller.ts';
import { payloadAccess } from '../payloads.ts';

const unique = Date.now().toString(36);
const consortium = `tr${unique}`;
const namespace = `${consortium}-alpha`;
const operatorNamespace = `tr-operator-${unique}`;

let client: KubeClient;
let operator: TestOperator;
let paired: PairedStops;

const start = () =>
  startOperator(apiServer().kubeconfig, operatorNamespace, [
    (deps) => {
      paired = new PairedStops(deps);
      return tesseraNodeController(deps, paired);
    },
  ]);
const { get, setStatus, becomes } = objectsIn(() => client, namespace);

/** Stands in for the StatefulSet controller: marks the current template as observed, with this revision name. */
async function markObserved(updateRevision: string, name = 'box'): Promise<void> {
  const { metadata, spec } = (await get(STATEFULSETS, name))!;
  await setStatus(STATEFULSETS, name, {
    observedGeneration: metadata.generation,
    updateRevision,
    replicas: spec.replicas,
  });
}

async function createServingPod(name: string, revision: string): Promise<Pod> {
  const pod = podOf((await get(STATEFULSETS, name.slice(0, -2)))!);
  const held = { ...pod.metadata.labels, 'controller-revision-hash': revision };
  const created = await client.create(PODS, { ...pod, metadata: { ...pod.metadata, name, labels: held } });
  await setStatus(PODS, name, { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] });
  return created;
}

const replicasBecome = (replicas: number) =>
  until(async () => (await get(STATEFULSETS, 'box'))?.spec.replicas === replicas, `${replicas} replicas`);

/** Freezes the operator's StatefulSet cache at revision `two`. The returned function counts cache reads. */
function stopCache(): () => number {
  const { informers } = operator.deps;
  const real = informers.of.bind(informers);
  let stale: StatefulSet | undefined;
  let reads = 0;
  const read = (key: Key) => {
    reads += 1;
    const now = real(STATEFULSETS).get(key);
    if (now?.status?.updateRevision === 'two') stale ??= now;
    return stale ?? now;
  };
  const reader = { get: read } as ReturnType<typeof real>;
  vi.spyOn(informers, 'of').mockImplementation((type) => (type === STATEFULSETS ? reader : real(type)) as never);
  return () => reads;
}

shortenRequeues();

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  operator = await start();
  await createAlphaNamespace(client, consortium);
  const postgres = { host: 'db.data.svc', name: 'tessera', user: 'tessera', certificate: {} };
  for (const [name, database] of Object.entries({ box: { postgres }, other: { embedded: {} } })) {
    const keys = [{ name: 'default', secretRef: { name: `${name}-key`, generate: true } }];
    await client.create(TESSERANODES, testMember(consortium, 'TesseraNode', name, { keys, database }));
  }
  // Create the Consortium last, so that each Tessera starts with both in the directory.
  await client.create(CONSORTIUMS, testConsortium(consortium));
  for (const name of ['box', 'other']) {
    await until(() => get(STATEFULSETS, name), `the StatefulSet of ${name} exists`);
    await createServingPod(`${name}-0`, 'one');
    await markObserved('one', name);
    await becomes(TESSERANODES, name, 'Serving');
  }
});

afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

it('a single-replica Tessera has a second pod during its restart, across an operator restart', async () => {
  const old = (await get(PODS, 'box-0'))!;
  const before = (await get(STATEFULSETS, 'box'))!;
  expect(before.spec.replicas).toBe(1);
  expect(old.metadata.annotations?.['quorum-operator.io/requested-images']).toContain('tessera=test.local/tessera:1');

  const reads = stopCache();
  await markObserved('two');
  await replicasBecome(2);
  // Reconcile twice against the stale StatefulSet. The second read shows that the first reconcile has finished.
  for (const look of ['first', 'second']) {
    const last = reads();
    await client.patch(TESSERANODES, { namespace, name: 'box' }, { metadata: { labels: { look } } });
    await until(() => reads() > last, 'another reconcile reads the cache');
  }
  await operator.stop();
  operator = await start();
  await markObserved('two', 'other');
  expect((await becomes(TESSERANODES, 'other', 'RolloutWaiting')).message).toMatch(/TesseraNode box.*restarting/);
  await createServingPod('box-1', 'two');
  expect((await get(PODS, 'box-0'))?.metadata.uid).toBe(old.metadata.uid);

  await markObserved('two');
  await until(async () => (await get(PODS, 'box-0')) === undefined, 'the outdated pod is deleted');
  expect((await get(STATEFULSETS, 'box'))!.spec.replicas).toBe(2);
  await createServingPod('box-0', 'two');
  await replicasBecome(1);

  await client.delete(PODS, { namespace, name: 'box-1' });
  await markObserved('two');
  await becomes(TESSERANODES, 'box', 'Serving');
  const { spec, metadata } = (await get(STATEFULSETS, 'box'))!;
  expect(spec.replicas).toBe(1);
  // Scaled to two replicas and back exactly once.
  expect(metadata.generation! - before.metadata.generation!).toBe(2);
});

it('a new key becomes the sender only after every pod has it, across an operator restart', async () => {
  const keys = async () => {
    const { status } = (await get(TESSERANODES, 'box'))!;
    return {
      starts: payloadAccess((await get(STATEFULSETS, 'box'))!.spec.template)!.keys,
      published: status!.publicKeys,
    };
  };
  const become = (expected: string[]) =>
    until(async () => {
      const { starts, published } = await keys();
      return `${starts}` === `${expected}` && `${published}` === `${expected}`;
    }, `the keys are ${expected}`);
  // The other Tessera has been waiting for its turn since the previous test.
  await until(async () => (await get(PODS, 'other-0')) === undefined, 'the other Tessera restarts');
  await createServingPod('other-0', 'two');
  await becomes(TESSERANODES, 'other', 'Serving');
  const [old] = (await keys()).starts as [string];
  const rotation = { 'quorum-operator.io/rotate-key': 'now' };
  await client.patch(TESSERANODES, { namespace, name: 'box' }, { metadata: { annotations: rotation } });
  const secret = await until(() => get(SECRETS, 'box-key-g2'), 'the new key exists');
  const newKey = secretText(secret, 'publicKey')!;
  await become([old, newKey]);

  await markObserved('three');
  await replicasBecome(2);
  await createServingPod('box-1', 'three');
  await operator.stop();
  operator = await start();
  await markObserved('three');
  await until(async () => (await get(PODS, 'box-0')) === undefined, 'the pod without the new key is deleted');
  expect((await keys()).starts).toEqual([old, newKey]);
  await createServingPod('box-0', 'three');
  await become([newKey, old]);
});

it('two pods stop together when their database changes', async () => {
  const template = async () => (await get(STATEFULSETS, 'box'))!.spec.template;
  const before = payloadAccess(await template())!.database;
  const spec = { replicas: 2, database: { postgres: { host: 'other.data.svc' } } };
  await client.patch(TESSERANODES, { namespace, name: 'box' }, { spec });
  await until(async () => payloadAccess(await template())!.database !== before, 'the template has the new database');
  await markObserved('four');
  await until(async () => {
    const pods = await Promise.all(['box-0', 'box-1'].map((name) => get(PODS, name)));
    return pods.every((pod) => pod === undefined);
  }, 'both pods are deleted');
  await until(async () => {
    const { items } = await client.list(EVENTS, { namespace });
    return items.some(({ note }) => /^Restarting.*box-0.*box-1/.test(note ?? ''));
  }, 'an event names both pods');
});

it('a Tessera without a second pod and its node each wait while the other restarts', async () => {
  for (const name of ['box-0', 'box-1']) await createServingPod(name, 'four');
  await becomes(TESSERANODES, 'box', 'Serving');
  const spec = { role: 'Member', tesseraRef: { name: 'other' } };
  const node = (await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', 'member', spec))) as QuorumNode;
  const pod = podOf((await get(STATEFULSETS, 'other'))!);
  const held = { ...pod.metadata.labels, [labels.component]: 'node', [labels.instance]: 'member' };
  await client.create(PODS, { ...pod, metadata: { ...pod.metadata, name: 'member-0', labels: held } });
  await until(() => operator.deps.informers.of(PODS).get({ namespace, name: 'member-0' }), 'the pod is cached');

  await markObserved('five', 'other');
  expect((await becomes(TESSERANODES, 'other', 'RolloutWaiting')).message).toMatch(/node member\b.*restarting/);
  expect(await get(PODS, 'other-0')).toBeDefined();
  expect(paired.restartingTessera(node)).toBeUndefined();

  await setStatus(PODS, 'member-0', { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] });
  await until(async () => (await get(PODS, 'other-0')) === undefined, 'the Tessera restarts', 30_000);
  expect(paired.restartingTessera(node)).toBe('other');
});

it('does not renew its turn for a second pod that never appears while its node must not be stopped', async () => {
  await createServingPod('other-0', 'five');
  await becomes(TESSERANODES, 'other', 'Serving');
  await client.patch(TESSERANODES, { namespace, name: 'box' }, { spec: { replicas: 1 } });
  await replicasBecome(1);
  await client.delete(PODS, { namespace, name: 'box-1' });
  vi.spyOn(paired.outages, 'objection').mockReturnValue({ node: 'member', reason: 'its key is lost' });
  await markObserved('six');
  await replicasBecome(2);
  const annotations = { 'quorum-operator.io/surge-since': new Date(Date.now() - 90_000).toISOString() };
  await client.patch(STATEFULSETS, { namespace, name: 'box' }, { metadata: { annotations } });
  await markObserved('six');
  await becomes(TESSERANODES, 'box', 'RolloutWaiting');
  expect((await get(STATEFULSETS, 'box'))!.metadata.annotations).toMatchObject(annotations);
});

it('keeps updating a database certificate that the spec no longer uses, so that a CA rotation can finish', async () => {
  const key = { namespace, name: 'box-database-tls' };
  const passwordSecretRef = { name: 'pg-password', key: 'password' };
  const database = { postgres: { certificate: null, passwordSecretRef } };
  await client.patch(TESSERANODES, { namespace, name: 'box' }, { spec: { database } });
  await becomes(TESSERANODES, 'box', 'DatabaseCredentialsNotFound');
  await client.patch(SECRETS, key, { data: { 'ca.crt': '' } });
  await until(async () => secretText(await get(SECRETS, key.name), 'ca.crt'), 'ca.crt is restored');
});

it('changes the pod template for a new password, but not for an upgrade or a rewritten Secret', async () => {
  const box = { namespace, name: 'box' };
  const key = { namespace, name: 'pg-password' };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: key, data: secretData({ password: 'first' }) } as const;
  /** A new pod label shows that the template was built after the step. */
  const versionAfter = async (step: string): Promise<string | undefined> => {
    await client.patch(TESSERANODES, box, { spec: { pod: { labels: { step } } } });
    const metadata = async () => (await get(STATEFULSETS, 'box'))?.spec.template.metadata;
    await until(async () => (await metadata())?.labels?.step === step, `the template has step ${step}`);
    return (await metadata())?.annotations?.[PASSWORD_ANNOTATION];
  };
  const { resourceVersion } = (await client.create(SECRETS, secret)).metadata;
  expect(await versionAfter('created')).toBe(resourceVersion);

  // A stored StatefulSet can have the resourceVersion in its template, and no record.
  await operator.stop();
  await client.patch(STATEFULSETS, box, { metadata: { annotations: { [PASSWORD_RECORD_ANNOTATION]: null } } });
  operator = await start();
  expect(await versionAfter('upgraded')).toBe(resourceVersion);

  await client.patch(SECRETS, key, { metadata: { annotations: { synced: 'now' } }, data: secretData({ uri: 'a' }) });
  expect(await versionAfter('annotated')).toBe(resourceVersion);

  await operator.stop();
  await client.delete(SECRETS, key);
  await client.create(SECRETS, secret);
  operator = await start();
  expect(await versionAfter('recreated')).toBe(resourceVersion);

  const changed = await client.patch(SECRETS, key, { data: secretData({ password: 'second' }) });
  expect(await versionAfter('changed')).toBe(changed.metadata.resourceVersion);
});
