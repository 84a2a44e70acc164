import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CONFIGMAPS, PODS, SECRETS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { delayByDefault } from '@quorum-operator/common/test/delays.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { objectsIn } from '../../../test/kube/objects.ts';
import { shortenRequeues } from '../../../test/kube/requeues.ts';
import { nodeStatus, servingPodStatus } from '../../../test/quorum-node/testing.ts';
import { applyDefaultAccount } from '../../../test/workload/namespace-setup.ts';
import {
  createAlphaNamespace,
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../test/workload/operator-testing.ts';
import { GatewayClient } from '../../domain/gateway-client/client.ts';
import { quorumNodeController } from './controller.ts';

const consortium = `sh${Date.now().toString(36)}`;
const namespace = `${consortium}-alpha`;
const NAME = 'alpha-validator';
const POLL = { timeout: 30_000, interval: 100 };

let client: KubeClient;
let operator: TestOperator;
let head = 500;

/** Stand-in for the validator's gateway. Every block but block 0 has just been sealed. */
class TestGateways extends GatewayClient {
  override async status(): Promise<NodeStatus> {
    const blockTime = head === 0 ? 0 : Math.floor(Date.now() / 1000);
    return nodeStatus({ time: new Date().toISOString(), blockNumber: head, blockTime });
  }
  override async consensus(): Promise<unknown> {
    return { number: '0x1', hash: '0x1', timestamp: '0x1' };
  }
}

const { get, exists, setStatus, becomes } = objectsIn(() => client, namespace);
const heightInPod = () =>
  expect.poll(
    async () =>
      Object.keys((await get(CONFIGMAPS, `${NAME}-peers`))?.data ?? {}).filter((key) => key.startsWith('seal-from-')),
    POLL,
  );
const peersHash = async () => (await get(PODS, `${NAME}-0`))?.metadata.annotations?.['quorum-operator.io/peers'];
const confirm = (value: string) =>
  client.patch(
    CONSORTIUMS,
    { name: consortium },
    { metadata: { annotations: { 'quorum-operator.io/confirm-lost-blocks': value } } },
  );

async function startPod(): Promise<void> {
  const statefulSet = await exists(STATEFULSETS, NAME);
  await setStatus(STATEFULSETS, NAME, {
    observedGeneration: statefulSet.metadata.generation,
    updateRevision: 'one',
    replicas: 1,
  });
  const pod = podOf(statefulSet);
  pod.metadata.labels = { ...pod.metadata.labels, 'controller-revision-hash': 'one' };
  await client.create(PODS, pod);
  await setStatus(PODS, `${NAME}-0`, servingPodStatus);
}

delayByDefault();
shortenRequeues();

beforeAll(async () => {
  const gateways = new TestGateways({ credentials: () => undefined });
  client = await prepareCluster(apiServer().kubeconfig, `${consortium}-operator`);
  operator = await startOperator(apiServer().kubeconfig, `${consortium}-operator`, [quorumNodeController], gateways);
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await exists(CONFIGMAPS, `${consortium}-genesis`);
  await applyDefaultAccount(client, namespace);
});

afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

it('holds the only validator after the loss of its volume, until the height is confirmed', async () => {
  await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', NAME, { role: 'Validator' }));
  await heightInPod().toEqual(['seal-from-0']);
  await startPod();
  await heightInPod().toEqual(['seal-from-500']);

  await client.delete(PODS, { namespace, name: `${NAME}-0` });
  await becomes(QUORUMNODES, NAME, 'PodStarting');
  head = 0;
  await startPod();
  expect((await becomes(QUORUMNODES, NAME, 'SealingHeld')).message).toContain('confirm-lost-blocks=500');
  await heightInPod().toEqual(['seal-from-500']);
  expect((await get(QUORUMNODES, NAME))?.status?.lastStop).toMatchObject({ block: 500, headVerified: false });

  // Only a lower height is worth a write to the pod.
  const held = await peersHash();
  await confirm('500');
  await heightInPod().toEqual(['seal-from-0']);
  await expect.poll(peersHash, POLL).not.toBe(held);
  const lowered = await peersHash();
  head = 3;
  await heightInPod().toEqual(['seal-from-3']);
  await expect.poll(async () => (await get(QUORUMNODES, NAME))?.status?.lastStop?.headVerified, POLL).toBe(true);
  expect(await peersHash()).toBe(lowered);
});

it('holds no validator at a first import, and holds it after the Consortium is restored', async () => {
  const name = `${consortium}i`;
  const imported = objectsIn(() => client, `${name}-alpha`);
  const genesis = (await get(CONFIGMAPS, `${consortium}-genesis`))!.data!['genesis.json'];
  const manifest = testConsortium(name, ['alpha']);
  Object.assign(manifest.spec as object, { genesis: { import: { genesis } } });
  const declare = () => client.create(CONSORTIUMS, manifest);
  const height = () =>
    expect.poll(async () => Object.keys((await imported.get(CONFIGMAPS, `${NAME}-peers`))?.data ?? {}), POLL);
  await createAlphaNamespace(client, name);
  const { data } = (await get(SECRETS, `${NAME}-nodekey`))!;
  const metadata = { namespace: `${name}-alpha`, name: `${NAME}-nodekey` };
  await client.create(SECRETS, { apiVersion: 'v1', kind: 'Secret', metadata, data });
  await declare();
  await imported.exists(CONFIGMAPS, `${name}-genesis`);
  await client.create(QUORUMNODES, testMember(name, 'QuorumNode', NAME, { role: 'Validator' }));
  await imported.exists(STATEFULSETS, NAME);
  await height().toContain('seal-from-0');

  await client.delete(CONSORTIUMS, { name });
  await until(async () => (await client.get(CONSORTIUMS, { name })) === undefined, 'the Consortium is gone');
  await declare();
  const status = await until(async () => {
    const { status: current } = (await client.get(CONSORTIUMS, { name }))!;
    return current?.genesis && current;
  }, 'the Consortium has adopted its genesis');
  expect(status.highestBlock).toEqual({ number: 1 });
  await height().toContain('seal-from-1');
  const annotations = { 'quorum-operator.io/confirm-lost-blocks': '1' };
  await client.patch(CONSORTIUMS, { name }, { metadata: { annotations } });
  await height().toContain('seal-from-0');
});
