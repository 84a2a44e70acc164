import { CONSORTIUMS, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { NODES, PODDISRUPTIONBUDGETS, PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { ApiClient } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { delayByDefault } from '@quorum-operator/common/test/delays.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { objectsIn } from '../../../../test/kube/objects.ts';
import { shortenRequeues } from '../../../../test/kube/requeues.ts';
import {
  createAlphaNamespace,
  podOf,
  prepareCluster,
  startOperator,
  TEST_IMAGES,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../../test/workload/operator-testing.ts';
import { getCondition } from '../../../runtime/conditions.ts';
import { tesseraNodeController } from '../controller.ts';

const unique = Date.now().toString(36);
const consortium = `tt${unique}`;
const namespace = `${consortium}-alpha`;
const operatorNamespace = `tt-operator-${unique}`;
const NAMES = ['one', 'two', 'three'] as const;

let client: KubeClient;
let operator: TestOperator;
/** Offset added to the operator's clock. */
let aheadSeconds = 0;

const now = (): Date => new Date(Date.now() + aheadSeconds * 1000);
const start = (sidecarImage: string = TEST_IMAGES.SIDECAR_IMAGE): Promise<TestOperator> =>
  startOperator(apiServer().kubeconfig, operatorNamespace, [
    (deps) => tesseraNodeController({ ...deps, now, config: { ...deps.config, sidecarImage } }),
  ]);
const { get, setStatus } = objectsIn(() => client, namespace);
const cordon = (name: string, unschedulable = true) =>
  client.patch(NODES, { name: `${name}-${unique}` }, { spec: { unschedulable } });
const reports = (name: string, pattern: RegExp) =>
  until(async () => {
    const ready = getCondition((await get(TESSERANODES, name))?.status?.conditions, 'Ready');
    return pattern.test(`${ready?.reason}: ${ready?.message}`);
  }, `TesseraNode ${name} reports ${pattern}`);

const condition = (type: string, status: string, reason?: string) => ({
  conditions: [{ type, status, reason, lastTransitionTime: now().toISOString() }],
});
const ready = () => ({ phase: 'Running', ...condition('Ready', 'True') });
const pending = () => ({ phase: 'Pending', ...condition('PodScheduled', 'False', 'Unschedulable') });
const crashing = () => {
  const container = { ready: false, restartCount: 3, image: '', imageID: '' };
  return {
    phase: 'Running',
    ...condition('Ready', 'False'),
    initContainerStatuses: [{ ...container, name: 'companion', state: { running: {} } }],
    containerStatuses: [{ ...container, name: 'tessera', state: { waiting: { reason: 'CrashLoopBackOff' } } }],
  };
};

/** Stands in for the StatefulSet controller: marks the current template as observed. */
async function markObserved(name: string, updateRevision: string): Promise<void> {
  const { generation } = (await get(STATEFULSETS, name))!.metadata;
  await setStatus(STATEFULSETS, name, { observedGeneration: generation, updateRevision, replicas: 1 });
}

/** Stands in for the StatefulSet controller, scheduler and kubelet. Each TesseraNode has its own Kubernetes node. */
async function replacePod(name: string, status: { phase: string }): Promise<void> {
  const key = { namespace, name: `${name}-0` };
  await client.delete(PODS, key, { gracePeriodSeconds: 0 });
  const statefulSet = (await get(STATEFULSETS, name))!;
  const pod = podOf(statefulSet);
  pod.metadata.labels = { ...pod.metadata.labels, 'controller-revision-hash': statefulSet.status!.updateRevision! };
  if (status.phase === 'Running') pod.spec.nodeName = `${name}-${unique}`;
  await client.create(PODS, pod);
  await setStatus(PODS, key.name, status);
}

/** Reads all budgets in one request, so that it can assert that at most one is open. */
async function evictable(): Promise<string | undefined> {
  const { items } = await client.list(PODDISRUPTIONBUDGETS, { namespace });
  const open = items.filter(({ spec }) => Number(spec.maxUnavailable) > 0).map(({ metadata }) => metadata.name);
  expect(open.length).toBeLessThan(2);
  return open[0];
}

const stopped = (names: readonly string[]) =>
  until(async () => {
    const pods = await Promise.all(names.map((name) => get(PODS, `${name}-0`)));
    return names.find((_, index) => pods[index]?.metadata.deletionTimestamp);
  }, `the pod of one of ${names} is deleted`);

async function release(image: string): Promise<void> {
  await operator.stop();
  // The API server dates a new pod with the real clock. To a clock five minutes ahead, that pod already hangs.
  aheadSeconds = 0;
  operator = await start(image);
  for (const name of NAMES) {
    const template = async () => JSON.stringify((await get(STATEFULSETS, name))!.spec.template);
    await until(async () => (await template()).includes(image), `the template of ${name} has image ${image}`);
  }
}

/** Holds a TesseraNode's next reconcile between its observation and its rollout step. Returns the function that resumes it. */
async function holdReconcile(name: string): Promise<() => void> {
  const { applier } = operator.deps;
  const apply = applier.apply.bind(applier);
  let resume: (() => void) | undefined;
  const spy = vi.spyOn(applier, 'apply').mockImplementation(async (type, object, ...rest) => {
    if (object.kind === 'StatefulSet' && object.metadata.namespace === namespace && object.metadata.name === name) {
      spy.mockRestore();
      await new Promise<void>((resolve) => {
        resume = resolve;
      });
    }
    return apply(type, object, ...rest);
  });
  onTestFinished(() => resume?.());
  return until(() => resume, `TesseraNode ${name} is being reconciled`);
}

delayByDefault();
shortenRequeues();

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  operator = await start();
  await createAlphaNamespace(client, consortium);
  for (const name of NAMES) {
    const keys = [{ name: 'default', secretRef: { name: `${name}-key`, generate: true } }];
    await client.create(NODES, { apiVersion: 'v1', kind: 'Node', metadata: { name: `${name}-${unique}` } });
    await client.create(
      TESSERANODES,
      testMember(consortium, 'TesseraNode', name, { keys, database: { embedded: {} } }),
    );
  }
  await client.create(CONSORTIUMS, testConsortium(consortium));
  for (const name of NAMES) {
    await until(() => get(STATEFULSETS, name), `the StatefulSet of ${name} exists`);
    await markObserved(name, 'r1');
    await replacePod(name, ready());
    await reports(name, /^Serving/);
  }
});

afterAll(async () => {
  await operator?.stop();
  for (const name of NAMES) await client?.delete(NODES, { name: `${name}-${unique}` });
  await client?.close();
});

describe('Tessera evictions', () => {
  it('a cordoned but undrained Kubernetes node passes the turn to one that is being deleted', async () => {
    await cordon('one');
    await until(async () => (await evictable()) === 'one', 'the first pod may be evicted');
    // Karpenter's finalizer keeps a deleted Node until its pods are evicted.
    await client.patch(NODES, { name: `two-${unique}` }, { metadata: { finalizers: ['karpenter.sh/termination'] } });
    await client.delete(NODES, { name: `two-${unique}` });
    aheadSeconds += 21;
    await until(async () => (await evictable()) === 'two', 'the second pod may be evicted');
    await reports('one', /^Serving: .*cordoned/);
  });

  it('a Pending replacement delays the next eviction for five minutes, across an operator restart', async () => {
    await replacePod('two', pending());
    await reports('two', /^PodUnschedulable/);
    await operator.stop();
    operator = await start();
    await reports('one', new RegExp(`until the pod of TesseraNode ${namespace}/two is scheduled`));
    expect(await evictable()).toBeUndefined();
    aheadSeconds += 301;
    await until(async () => (await evictable()) === 'one', 'the next pod may be evicted');
    await cordon('one', false);
    await client.patch(NODES, { name: `two-${unique}` }, { metadata: { finalizers: null } });
    await replacePod('two', ready());
    await until(async () => (await evictable()) === undefined, 'no pod may be evicted');
  });

  it('a pod that is not Ready is evicted without a turn', async () => {
    await setStatus(PODS, 'three-0', crashing());
    const api = new ApiClient(apiServer().kubeconfig);
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { namespace, name: 'three-0' } };
    const path = `/api/v1/namespaces/${namespace}/pods/three-0/eviction`;
    const reply = await api.request('POST', path, { body, query: { dryRun: 'All' } });
    api.close();
    expect(reply.status).toBe(201);
  });
});

describe('a new sidecar image', () => {
  let first: string;
  const other = (): string => (first === 'one' ? 'two' : 'one');

  it('rolls out the image although an already failing Tessera fails with it', async () => {
    await setStatus(PODS, 'three-0', crashing());
    await reports('three', /^ContainerFailing/);
    await release('test.local/sidecar:2');
    await markObserved('three', 'r2');
    await stopped(['three']);
    await replacePod('three', crashing());
    for (const name of ['one', 'two']) await markObserved(name, 'r2');
    first = await stopped(['one', 'two']);
  });

  it('holds back an image that a healthy Tessera fails with, and reports the remedy on the waiting Tessera', async () => {
    // The waiting Tessera observes the first one without a pod, and finds the lock free only after the failure.
    await client.delete(PODS, { namespace, name: `${first}-0` }, { gracePeriodSeconds: 0 });
    await reports(first, /^PodStarting/);
    const resume = await holdReconcile(other());
    await replacePod(first, crashing());
    await reports(first, /^ContainerFailing/);
    resume();
    await reports(
      other(),
      new RegExp(`^RolloutWaiting: .*${namespace}/${first} failed to start .*sidecar:2.*delete pod`),
    );
    expect((await get(PODS, `${other()}-0`))!.metadata.deletionTimestamp).toBeUndefined();
  });

  it('continues rolling out once any Tessera serves with it', async () => {
    await replacePod('three', ready());
    await stopped([other()]);
  });
});

it('a Tessera whose new pod never appears holds back the others for at most 15 minutes', async () => {
  for (const name of NAMES) await replacePod(name, ready());
  for (const name of NAMES) await reports(name, /^Serving/);
  await markObserved('one', 'r3');
  await stopped(['one']);
  await client.delete(PODS, { namespace, name: 'one-0' }, { gracePeriodSeconds: 0 });
  await markObserved('two', 'r3');
  await reports('two', /^RolloutWaiting/);
  aheadSeconds += 15 * 60 + 1;
  await stopped(['two']);
});
