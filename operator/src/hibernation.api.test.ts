/** Hibernates and wakes one network. The cases continue from each other. */

import {
  CONSORTIUMS,
  HSMSIGNERS,
  QUORUMBACKUPS,
  QUORUMNODES,
  TESSERANODES,
} from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import {
  CONFIGMAPS,
  DEPLOYMENTS,
  JOBS,
  LEASES,
  PODS,
  SECRETS,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType, ResourceWithStatus } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { objectsIn } from '../test/kube/objects.ts';
import { shortenRequeues } from '../test/kube/requeues.ts';
import { randomToken } from '../test/model/network.ts';
import { Kubelet } from '../test/rollout/kubelet.ts';
import { SealingGateways } from '../test/rollout/sealing-gateways-fixture.ts';
import { applyDefaultAccount } from '../test/workload/namespace-setup.ts';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../test/workload/operator-testing.ts';
import { quorumBackupController } from './controllers/backup/controller.ts';
import { hibernationController } from './controllers/hibernation/controller.ts';
import { hsmSignerController } from './controllers/hsm-signer/controller.ts';
import { HOLD_FILE } from './controllers/quorum-node/build/geth-containers.ts';
import { quorumNodeController } from './controllers/quorum-node/controller.ts';
import { tesseraNodeController } from './controllers/tessera-node/controller.ts';
import type { ControllerDeps } from './domain/deps.ts';
import { CONFIRM_HIBERNATION } from './domain/hibernation/refusal.ts';
import { ConsortiumLock, leaseName } from './domain/rollout/consortium-lock.ts';
import { PairedStops } from './domain/rollout/paired-stops.ts';
import { getCondition } from './runtime/conditions.ts';

const consortium = `hi${Date.now().toString(36)}`;
const namespace = `${consortium}-alpha`;
const VALIDATORS = ['a', 'b', 'c', 'd'].map((name) => `${name}-validator`);
const [MEMBER, TESSERA, SIGNER, POSTGRES] = ['member', 'tessera', 'signer', 'signer-postgres'];
const NODES = [MEMBER, ...VALIDATORS];
const SETS = [...NODES, TESSERA, POSTGRES];
const [OLD_IMAGE, NEW_IMAGE] = ['test.local/sidecar:old', 'test.local/sidecar:new'];
const WAIT = { timeout: 120_000 };

const gateways = new SealingGateways();
let client: KubeClient;
let operator: TestOperator | undefined;
let kubelet: Kubelet;
const { get, exists } = objectsIn(() => client, namespace);

const patch = (type: ResourceType, name: string, change: object) => client.patch(type, { namespace, name }, change);
const hibernate = (value: boolean) => client.patch(CONSORTIUMS, { name: consortium }, { spec: { hibernate: value } });
const holdPod = (name: string, isHeld: boolean) =>
  patch(PODS, `${name}-0`, { metadata: { finalizers: isHeld ? ['example.com/hold'] : null } });
const ready = async (type: ResourceType<ResourceWithStatus>, name: string) =>
  getCondition((await client.get(type, type.namespaced ? { namespace, name } : { name }))?.status?.conditions, 'Ready');
const expectReason = (type: ResourceType<ResourceWithStatus>, names: readonly string[], reason: string) =>
  expect
    .poll(() => Promise.all(names.map((name) => ready(type, name))), WAIT)
    .toMatchObject(names.map(() => ({ reason })));
const waitingFor = async () => (await client.get(CONSORTIUMS, { name: consortium }))?.status?.hibernation?.waitingFor;
const imageOf = async (name: string) => (await get(PODS, `${name}-0`))?.spec.initContainers?.[0]?.image;

async function scaledUp(): Promise<string[]> {
  const lists = await Promise.all([client.list(STATEFULSETS, { namespace }), client.list(DEPLOYMENTS, { namespace })]);
  return lists
    .flatMap(({ items }) => items.flatMap(({ metadata, spec }) => (spec.replicas ? metadata.name : [])))
    .sort();
}

async function secrets(): Promise<object> {
  const { items } = await client.list(SECRETS, { namespace });
  return Object.fromEntries(items.map(({ metadata, data }) => [metadata.name, data]));
}

async function restartOperator(sidecarImage = OLD_IMAGE): Promise<void> {
  await operator?.stop();
  const controllers = (deps: ControllerDeps) => {
    const [lock, paired] = [new ConsortiumLock(deps.client, consortium, deps.now), new PairedStops(deps)];
    return [
      hibernationController(deps, lock),
      quorumNodeController(deps, lock, undefined, paired),
      tesseraNodeController(deps, paired),
      hsmSignerController(deps),
      quorumBackupController(deps),
    ];
  };
  const environment = { SIDECAR_IMAGE: sidecarImage, DEFAULT_POSTGRES_IMAGE: 'test.local/postgres:1' };
  operator = await startOperator(apiServer().kubeconfig, consortium, [controllers], gateways, environment);
}

const create = (type: ResourceType, name: string, spec: object) =>
  client.create(type, testMember(consortium, type.kind, name, spec));

shortenRequeues();

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, consortium);
  await restartOperator();
  const network = testConsortium(consortium, ['alpha']);
  network.spec.validators = VALIDATORS.map((node) => ({ organization: 'alpha', node }));
  await client.create(CONSORTIUMS, network);
  await exists(SECRETS, `${VALIDATORS[0]}-nodekey`);
  await applyDefaultAccount(client, namespace);
  const pins = { 'account-pin': 'account-pin', 'service-pin': 'service-pin' };
  for (const [name, stringData] of Object.entries({ 'signer-token': randomToken(SIGNER), 'signer-pin': pins }))
    await client.create(SECRETS, { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, stringData });
  await create(HSMSIGNERS, SIGNER, { placement: 'Deployment', replicas: 3, database: { provision: {} } });
  const keys = [{ name: 'default', secretRef: { name: 'tessera-key', generate: true } }];
  await create(TESSERANODES, TESSERA, { keys, database: { embedded: {} } });
  await create(QUORUMNODES, MEMBER, { role: 'Member', tesseraRef: { name: TESSERA } });
  for (const name of VALIDATORS) await create(QUORUMNODES, name, { role: 'Validator' });
  const address = async (name: string) => (await get(QUORUMNODES, name))?.status?.address?.toLowerCase();
  const [own, ...others] = await Promise.all(
    VALIDATORS.map((name) => until(() => address(name), `${name} has an address`, WAIT.timeout)),
  );
  Object.assign(gateways, { own, others });
  kubelet = new Kubelet(client, namespace, SETS);
  for (const name of NODES)
    await until(async () => (await ready(QUORUMNODES, name))?.reason === 'Serving', `${name} serves`, WAIT.timeout);
  await exists(DEPLOYMENTS, SIGNER);
}, 240_000);

afterAll(async () => {
  await operator?.stop();
  await kubelet?.stop();
  await client?.close();
});

it('stops in order across an operator restart, and keeps every Secret', WAIT, async () => {
  const before = await secrets();
  for (const name of ['a-validator', MEMBER, TESSERA]) await holdPod(name, true);
  await hibernate(true);
  await expect.poll(waitingFor, WAIT).toBe(`Pod ${namespace}/a-validator-0`);
  expect(await scaledUp()).toEqual(['c-validator', 'd-validator', MEMBER, POSTGRES, TESSERA]);
  await restartOperator();
  await holdPod('a-validator', false);
  await expect.poll(waitingFor, WAIT).toBe(`Pod ${namespace}/member-0`);
  expect(await scaledUp()).toEqual([POSTGRES, TESSERA]);
  await holdPod(MEMBER, false);
  await expect.poll(waitingFor, WAIT).toBe(`Pod ${namespace}/tessera-0`);
  expect(await scaledUp()).toEqual([POSTGRES]);
  expect(await ready(CONSORTIUMS, consortium)).toMatchObject({ status: 'False', reason: 'Hibernating' });
  await holdPod(TESSERA, false);

  await expectReason(CONSORTIUMS, [consortium], 'Hibernated');
  await expectReason(QUORUMNODES, NODES, 'Hibernated');
  await expectReason(TESSERANODES, [TESSERA], 'Hibernated');
  await expectReason(HSMSIGNERS, [SIGNER], 'Hibernated');
  expect(await ready(CONSORTIUMS, consortium)).toMatchObject({ status: 'True' });
  expect((await client.list(PODS, { namespace })).items).toEqual([]);
  expect(await secrets()).toMatchObject(before);
  const metrics = await operator!.deps.client.metrics.registry.metrics();
  expect(metrics).toContain(`quorum_certificate_not_after_seconds{namespace="${consortium}"`);
  expect(metrics).not.toContain(`quorum_certificate_not_after_seconds{namespace="${namespace}"`);
});

it('starts nothing for a new node or backup, and still follows a deletion policy', WAIT, async () => {
  await create(QUORUMNODES, 'latecomer', { role: 'Member' });
  await create(QUORUMBACKUPS, 'backup', {
    recipients: ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'],
    contents: ['Genesis'],
    destination: { volume: { claimName: 'backups' } },
  });
  await expectReason(QUORUMNODES, ['latecomer'], 'Hibernated');
  await expectReason(QUORUMBACKUPS, ['backup'], 'Hibernated');
  expect(await scaledUp()).toEqual([]);
  expect((await client.list(JOBS, { namespace })).items).toEqual([]);
  await client.delete(QUORUMNODES, { namespace, name: 'latecomer' });
  await client.delete(QUORUMBACKUPS, { namespace, name: 'backup' });

  const owners = async () => (await get(SECRETS, 'tessera-key'))?.metadata.ownerReferences?.length ?? 0;
  await patch(TESSERANODES, TESSERA, { spec: { deletionPolicy: 'Delete' } });
  await expect.poll(owners, WAIT).toBe(1);
  await patch(TESSERANODES, TESSERA, { spec: { deletionPolicy: 'Retain' } });
  await expect.poll(owners, WAIT).toBe(0);
});

it('scales a workload down again that a user has scaled up', WAIT, async () => {
  await patch(DEPLOYMENTS, SIGNER, { spec: { replicas: 3 } });
  await expect.poll(scaledUp, WAIT).toEqual([]);
});

it('wakes nodes on the images that they served with after an upgrade, and holds geth for Tessera', WAIT, async () => {
  await restartOperator(NEW_IMAGE);
  await kubelet.stop();
  await client.patch(CONSORTIUMS, { name: consortium }, { spec: { hibernate: false, rollout: { paused: true } } });
  await expect.poll(scaledUp, WAIT).toEqual([...SETS, SIGNER].sort());
  expect((await get(DEPLOYMENTS, SIGNER))?.spec.replicas).toBe(3);
  expect((await get(CONFIGMAPS, `${MEMBER}-peers`))?.data?.[HOLD_FILE]).toBe(TESSERA);
  expect(await ready(CONSORTIUMS, consortium)).toMatchObject({ status: 'False' });
  kubelet = new Kubelet(client, namespace, SETS);
  await expectReason(QUORUMNODES, NODES, 'RolloutPaused');
  expect(await Promise.all(NODES.map(imageOf))).toEqual(NODES.map(() => OLD_IMAGE));
});

it('continues a rollout that a hibernation longer than its deadline interrupted', { timeout: 240_000 }, async () => {
  const lease = { namespace: consortium, name: leaseName(consortium) };
  await holdPod(MEMBER, true);
  await client.patch(CONSORTIUMS, { name: consortium }, { spec: { rollout: null } });
  await until(
    async () => (await get(PODS, `${MEMBER}-0`))?.metadata.deletionTimestamp,
    'the member stops',
    WAIT.timeout,
  );
  await hibernate(true);
  await expect.poll(scaledUp, WAIT).toEqual([POSTGRES, TESSERA]);
  await holdPod(MEMBER, false);
  await expectReason(CONSORTIUMS, [consortium], 'Hibernated');
  const held = await client.patch(LEASES, lease, { spec: { acquireTime: '2026-01-01T00:00:00.000000Z' } });
  expect(held.spec?.holderIdentity).toBe(`${namespace}/${MEMBER}`);
  await restartOperator(NEW_IMAGE);

  await hibernate(false);
  await expect.poll(() => Promise.all(NODES.map(imageOf)), WAIT).toEqual(NODES.map(() => NEW_IMAGE));
  await expectReason(QUORUMNODES, NODES, 'Serving');
});

it('wakes before it has finished stopping, without stopping the rest', WAIT, async () => {
  const tessera = (await get(PODS, `${TESSERA}-0`))?.metadata.uid;
  await holdPod(MEMBER, true);
  await hibernate(true);
  await expect.poll(waitingFor, WAIT).toBe(`Pod ${namespace}/member-0`);
  await hibernate(false);
  await expect.poll(scaledUp, WAIT).toEqual([...SETS, SIGNER].sort());
  await holdPod(MEMBER, false);
  await expectReason(QUORUMNODES, NODES, 'Serving');
  await expectReason(CONSORTIUMS, [consortium], 'Running');
  expect((await get(PODS, `${TESSERA}-0`))?.metadata.uid).toBe(tessera);
});

it('wakes a Tessera on its last configuration if its spec cannot be applied', WAIT, async () => {
  await hibernate(true);
  await expectReason(CONSORTIUMS, [consortium], 'Hibernated');
  const { keys } = (await get(TESSERANODES, TESSERA))!.spec;
  await patch(TESSERANODES, TESSERA, { spec: { keys: [...keys, { name: 'new', secretRef: { name: 'absent' } }] } });
  await hibernate(false);
  await expectReason(TESSERANODES, [TESSERA], 'KeyNotFound');
  await expect.poll(scaledUp, WAIT).toContain(TESSERA);
  await patch(TESSERANODES, TESSERA, { spec: { keys } });
  await expectReason(QUORUMNODES, NODES, 'Serving');
});

it('keeps a deleted validator for its vote, and starts no pod when the Consortium is deleted', WAIT, async () => {
  await hibernate(true);
  await expectReason(QUORUMNODES, NODES, 'Hibernated');
  await client.delete(QUORUMNODES, { namespace, name: 'd-validator' });
  await expectReason(QUORUMNODES, ['d-validator'], 'Hibernating');
  await client.delete(CONSORTIUMS, { name: consortium });
  await expect.poll(() => get(QUORUMNODES, 'd-validator'), WAIT).toBeUndefined();
  await expectReason(QUORUMNODES, [MEMBER], 'ConsortiumNotFound');
  await expectReason(TESSERANODES, [TESSERA], 'ConsortiumNotFound');
  await expectReason(HSMSIGNERS, [SIGNER], 'ConsortiumNotFound');
  expect(await scaledUp()).toEqual([]);
});

it('hibernates in Production only with the confirmation, and stays hibernated without it', WAIT, async () => {
  const name = `${consortium}p`;
  const network = testConsortium(name, ['alpha', 'bravo', 'charlie', 'delta']);
  Object.assign(network.spec, { environment: 'Production', hibernate: true });
  await client.create(CONSORTIUMS, network);
  await expectReason(CONSORTIUMS, [name], 'HibernationNeedsConfirmation');
  expect((await client.get(CONSORTIUMS, { name }))?.status?.hibernation).toBeUndefined();
  await client.patch(CONSORTIUMS, { name }, { metadata: { annotations: { [CONFIRM_HIBERNATION]: name } } });
  await expectReason(CONSORTIUMS, [name], 'Hibernated');
  const change = { metadata: { annotations: null }, spec: { rollout: { paused: true } } };
  const { metadata } = await client.patch(CONSORTIUMS, { name }, change);
  const expected = { reason: 'Hibernated', observedGeneration: metadata.generation };
  await expect.poll(() => ready(CONSORTIUMS, name), WAIT).toMatchObject(expected);
});
