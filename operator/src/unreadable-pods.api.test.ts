/** An operator meets pods of another release, whose sidecars answer with responses that it cannot parse. */

import { CONSORTIUMS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import type { TesseraStatus } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { PODS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType, ResourceWithStatus } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { objectsIn } from '../test/kube/objects.ts';
import { shortenRequeues } from '../test/kube/requeues.ts';
import { Kubelet } from '../test/rollout/kubelet.ts';
import { SealingGateways } from '../test/rollout/sealing-gateways-fixture.ts';
import { tesseraSidecarStatus } from '../test/tessera-node/testing.ts';
import { applyDefaultAccount } from '../test/workload/namespace-setup.ts';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../test/workload/operator-testing.ts';
import { quorumNodeController } from './controllers/quorum-node/controller.ts';
import { tesseraNodeController } from './controllers/tessera-node/controller.ts';
import { GatewayClient, type GatewayTarget } from './domain/gateway-client/client.ts';
import { getCondition } from './runtime/conditions.ts';

const consortium = `up${Date.now().toString(36)}`;
const namespace = `${consortium}-alpha`;
const VALIDATORS = ['one', 'two', 'three', 'four'].map((name) => `${name}-validator`);
const [MEMBER, TESSERA] = ['member', 'tessera'];
const NODES = [MEMBER, ...VALIDATORS];
const [OTHER_IMAGE, OWN_IMAGE] = ['test.local/sidecar:other', 'test.local/sidecar:own'];
/** Address of every pod that runs OTHER_IMAGE. Nothing connects to it. */
const OTHER_ADDRESS = '192.0.2.2';
const WAIT = { timeout: 120_000 };

class Sidecars extends SealingGateways {
  /** Whether the operator is of the same release as OTHER_IMAGE. */
  readsOtherImage = true;

  #isUnreadable({ address }: GatewayTarget): boolean {
    return address === OTHER_ADDRESS && !this.readsOtherImage;
  }

  override status(target: GatewayTarget): Promise<NodeStatus> {
    return this.#isUnreadable(target) ? GatewayClient.prototype.status.call(this, target) : super.status(target);
  }

  override async tesseraStatus(target: GatewayTarget): Promise<TesseraStatus> {
    return this.#isUnreadable(target) ? super.tesseraStatus(target) : tesseraSidecarStatus({ state: 'reachable' });
  }

  protected override async send(): Promise<string> {
    return JSON.stringify({ time: new Date().toISOString(), reachable: true, ready: true, peers: { connected: 3 } });
  }
}

const sidecars = new Sidecars();
let client: KubeClient;
let operator: TestOperator | undefined;
let kubelet: Kubelet;
const { get, exists } = objectsIn(() => client, namespace);

const runs = (pod: Pod | undefined, image: string) => pod?.spec.initContainers?.some((one) => one.image === image);
const condition = async (kind: ResourceType<ResourceWithStatus>, name: string, type = 'Ready') =>
  getCondition((await get(kind, name))?.status?.conditions, type);
/** Names a workload once for each of its pods but the first. */
const replaced = () => kubelet.created.filter((name, index, all) => all.indexOf(name) < index).sort();
const readiness = (names: readonly string[]) => Promise.all(names.map((name) => condition(QUORUMNODES, name)));
const expectReadiness = (names: readonly string[], expected: object) =>
  expect.poll(() => readiness(names), WAIT).toMatchObject(names.map(() => expected));

async function restartOperator(sidecarImage: string): Promise<void> {
  await operator?.stop();
  const controllers = [quorumNodeController, tesseraNodeController];
  const environment = { SIDECAR_IMAGE: sidecarImage };
  operator = await startOperator(apiServer().kubeconfig, consortium, controllers, sidecars, environment);
}

shortenRequeues();

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, consortium);
  await restartOperator(OTHER_IMAGE);
  const network = testConsortium(consortium, ['alpha']);
  network.spec.validators = VALIDATORS.map((node) => ({ organization: 'alpha', node }));
  await client.create(CONSORTIUMS, network);
  await exists(SECRETS, `${VALIDATORS[0]}-nodekey`);
  await applyDefaultAccount(client, namespace);
  for (const name of NODES) {
    const role = name === MEMBER ? 'Member' : 'Validator';
    await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', name, { role }));
  }
  const keys = [{ name: 'default', secretRef: { name: 'tessera-key', generate: true } }];
  await client.create(
    TESSERANODES,
    testMember(consortium, 'TesseraNode', TESSERA, { keys, database: { embedded: {} } }),
  );
  const address = async (name: string) => (await get(QUORUMNODES, name))?.status?.address?.toLowerCase();
  const [own, ...others] = await Promise.all(
    VALIDATORS.map((name) => until(() => address(name), `${name} has an address`, WAIT.timeout)),
  );
  Object.assign(sidecars, { own, others });
  const addressOf = (pod: Pod) => (runs(pod, OTHER_IMAGE) ? OTHER_ADDRESS : '192.0.2.1');
  kubelet = new Kubelet(client, namespace, [...NODES, TESSERA], addressOf);
  const isServing = async () => (await readiness(NODES)).every((one) => one?.reason === 'Serving');
  await until(isServing, 'the nodes serve', WAIT.timeout);
  await exists(PODS, `${TESSERA}-0`);
}, 240_000);

afterAll(async () => {
  await operator?.stop();
  await kubelet?.stop();
  await client?.close();
});

it('says which Helm value to set while the unreadable pods have the requested image', WAIT, async () => {
  sidecars.readsOtherImage = false;
  await restartOperator(OTHER_IMAGE);
  const message = expect.stringMatching(/field \w+.*images\.sidecar/);
  await expectReadiness(NODES, { status: 'False', reason: 'StatusUnreadable', message });
  await expect
    .poll(() => condition(TESSERANODES, TESSERA, 'DatabaseReachable'), WAIT)
    .toMatchObject({ status: 'Unknown', reason: 'NotObserved', message });
  expect(replaced()).toEqual([]);
});

it("replaces a member's and a Tessera's pod, but no validator's while one proposes nothing", WAIT, async () => {
  sidecars.silent = sidecars.own;
  await restartOperator(OWN_IMAGE);
  await expectReadiness([MEMBER], { reason: 'Serving' });
  await expect
    .poll(() => condition(TESSERANODES, TESSERA, 'DatabaseReachable'), WAIT)
    .toMatchObject({ status: 'True' });
  const [silent, ...proposing] = VALIDATORS;
  await expectReadiness(proposing, { reason: 'StatusUnreadable', message: expect.stringContaining(silent!) });
  expect(replaced().filter((name) => name !== silent)).toEqual([MEMBER, TESSERA]);
});

it('replaces the unreadable validators one at a time once all of them propose', WAIT, async () => {
  kubelet.maxDown = 0;
  sidecars.silent = '';
  await expectReadiness(NODES, { reason: 'Serving' });
  for (const name of [...NODES, TESSERA]) expect(runs(await get(PODS, `${name}-0`), OWN_IMAGE), name).toBe(true);
  expect(replaced()).toEqual([...NODES, TESSERA].sort());
  expect(kubelet.maxDown).toBe(1);
});
