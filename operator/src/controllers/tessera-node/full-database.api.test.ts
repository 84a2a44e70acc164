import { CONSORTIUMS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { DatabaseState } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { EVENTS, PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { objectsIn } from '../../../test/kube/objects.ts';
import { shortenRequeues } from '../../../test/kube/requeues.ts';
import { tesseraSidecarStatus } from '../../../test/tessera-node/testing.ts';
import { applyDefaultAccount, claimNamespace } from '../../../test/workload/namespace-setup.ts';
import {
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../test/workload/operator-testing.ts';
import { GatewayClient } from '../../domain/gateway-client/client.ts';
import { PairedStops } from '../../domain/rollout/paired-stops.ts';
import { quorumNodeController } from '../quorum-node/controller.ts';
import { tesseraNodeController } from './controller.ts';

const unique = Date.now().toString(36);
const consortium = `tf${unique}`;
const namespace = `${consortium}-alpha`;
const operatorNamespace = `tf-operator-${unique}`;

let client: KubeClient;
let operator: TestOperator;
let database: DatabaseState = { state: 'readOnly', message: 'it answered 500: No space left on device' };
/** Offset added to the operator's clock. */
let aheadSeconds = 0;

const { get, setStatus, becomes } = objectsIn(() => client, namespace);

async function setRevision(updateRevision: string): Promise<void> {
  const { generation } = (await get(STATEFULSETS, 'box'))!.metadata;
  await setStatus(STATEFULSETS, 'box', { observedGeneration: generation, updateRevision, replicas: 1 });
}

async function startPod(revision: string): Promise<void> {
  const pod = podOf((await get(STATEFULSETS, 'box'))!);
  pod.metadata.labels = { ...pod.metadata.labels, 'controller-revision-hash': revision };
  await client.create(PODS, pod);
  const conditions = [{ type: 'Ready', status: 'True' }];
  await setStatus(PODS, 'box-0', { phase: 'Running', podIP: '127.0.0.1', conditions });
}

shortenRequeues();

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  const gateways = new GatewayClient({ credentials: () => undefined });
  vi.spyOn(gateways, 'tesseraStatus').mockImplementation(async () => tesseraSidecarStatus(database));
  const now = (): Date => new Date(Date.now() + aheadSeconds * 1000);
  let paired: PairedStops;
  operator = await startOperator(
    apiServer().kubeconfig,
    operatorNamespace,
    [
      (deps) => {
        paired = new PairedStops(deps);
        return tesseraNodeController({ ...deps, now }, paired);
      },
      (deps) => quorumNodeController(deps, undefined, undefined, paired),
    ],
    gateways,
  );
  await claimNamespace(client, namespace, consortium);
  await applyDefaultAccount(client, namespace);
  const keys = [{ name: 'default', secretRef: { name: 'box-key', generate: true } }];
  await client.create(TESSERANODES, testMember(consortium, 'TesseraNode', 'box', { keys, database: { embedded: {} } }));
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await until(() => get(STATEFULSETS, 'box'), 'the StatefulSet exists');
  await setRevision('one');
  await startPod('one');
});

afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

it('a TesseraNode with a full database is not Ready and emits a Warning event', async () => {
  expect((await becomes(TESSERANODES, 'box', 'DatabaseNotWritable')).status).toBe('False');
  await until(async () => {
    const { items } = await client.list(EVENTS, { namespace });
    return items.some(({ type, reason }) => type === 'Warning' && reason === 'DatabaseNotWritable');
  }, 'the event exists');
});

it("a GoQuorum node starts although its Tessera's database is full", async () => {
  const spec = { role: 'Member', tesseraRef: { name: 'box' } };
  await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', 'member', spec));
  await until(() => get(STATEFULSETS, 'member'), 'the StatefulSet of the node exists');
});

it('a full database does not block a Tessera rollout', async () => {
  await setRevision('two');
  await until(async () => (await get(PODS, 'box-0')) === undefined, 'the outdated pod is deleted');
  await becomes(TESSERANODES, 'box', 'PodStarting');
  await startPod('two');
  await becomes(TESSERANODES, 'box', 'DatabaseNotWritable');
});

it('a TesseraNode becomes Ready when its database accepts writes again', async () => {
  database = { state: 'reachable' };
  aheadSeconds += 30;
  await becomes(TESSERANODES, 'box', 'Serving');
});
