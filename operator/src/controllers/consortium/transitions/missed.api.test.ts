import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { ConsensusMethod, NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CONFIGMAPS, PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { objectsIn } from '../../../../test/kube/objects.ts';
import { shortenRequeues } from '../../../../test/kube/requeues.ts';
import { servingPodStatus } from '../../../../test/quorum-node/testing.ts';
import { SealingGateways } from '../../../../test/rollout/sealing-gateways-fixture.ts';
import {
  createAlphaNamespace,
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../../test/workload/operator-testing.ts';
import type { GatewayTarget } from '../../../domain/gateway-client/client.ts';
import { getCondition } from '../../../runtime/conditions.ts';
import { quorumNodeController } from '../../quorum-node/controller.ts';

const name = `mt${Date.now().toString(36)}`;
const namespace = `${name}-alpha`;
const VALIDATOR = 'alpha-validator';
const POLL = { timeout: 40_000 };
const transition = { block: 5000, blockPeriodSeconds: 5, requestTimeoutSeconds: 10, maxRequestTimeoutSeconds: 50 };

/** The gateway of a geth that runs without transitions. */
class Gateways extends SealingGateways {
  head = 0;

  override async status(target: GatewayTarget): Promise<NodeStatus> {
    return { ...(await super.status(target)), blockNumber: this.head, ...(this.head === 0 && { blockTime: 1 }) };
  }

  override async consensus(target: GatewayTarget, method: ConsensusMethod, params?: readonly unknown[]) {
    return method === 'admin_nodeInfo'
      ? { protocols: { eth: { config: {} } } }
      : super.consensus(target, method, params);
  }
}

const gateways = new Gateways();
let client: KubeClient;
let operator: TestOperator;

const { get, setStatus } = objectsIn(() => client, namespace);
const status = async () => (await client.get(CONSORTIUMS, { name }))?.status;
const reason = async () => getCondition((await status())?.conditions, 'TransitionReady')?.reason;
const declare = (transitions: object[] | null) => client.patch(CONSORTIUMS, { name }, { spec: { transitions } });
const template = async () => (await get(STATEFULSETS, VALIDATOR))?.spec.template;
const guardInput = async () => (await get(CONFIGMAPS, `${VALIDATOR}-peers`))?.data?.transitions?.trim().split(' ');

shortenRequeues();

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, name);
  await createAlphaNamespace(client, name);
  operator = await startOperator(apiServer().kubeconfig, name, [quorumNodeController], gateways);
  await client.create(CONSORTIUMS, testConsortium(name, ['alpha']));
  await client.create(QUORUMNODES, testMember(name, 'QuorumNode', VALIDATOR, { role: 'Validator' }));
  await client.create(PODS, podOf(await until(() => get(STATEFULSETS, VALIDATOR), 'the StatefulSet exists', 40_000)));
  await setStatus(PODS, `${VALIDATOR}-0`, servingPodStatus);
  await until(async () => (await get(QUORUMNODES, VALIDATOR))?.status?.lastBlock, 'the node reports a block', 40_000);
});

afterAll(async () => {
  await operator.stop();
  await client.close();
});

// These tests depend on their order: the chain grows.
it('at block 0, a node names the validator that only the genesis lists', async () => {
  const declareValidator = (node: string) =>
    client.patch(CONSORTIUMS, { name }, { spec: { validators: [{ organization: 'alpha', node }] } });
  const ready = async () => getCondition((await get(QUORUMNODES, VALIDATOR))?.status?.conditions, 'Ready');
  await declareValidator('corrected');
  await expect
    .poll(ready, POLL)
    .toMatchObject({ reason: 'GenesisValidatorsAbsent', message: expect.stringContaining(`alpha/${VALIDATOR}`) });
  await declareValidator(VALIDATOR);
  await expect.poll(async () => (await ready())?.reason, POLL).not.toBe('GenesisValidatorsAbsent');
});

it('a transition that was refused as too soon can be reverted', async () => {
  gateways.head = 1000;
  await expect.poll(async () => (await get(QUORUMNODES, VALIDATOR))?.status?.lastBlock?.number, POLL).toBe(1000);
  await declare([{ ...transition, block: 1001 }]);
  await expect.poll(reason, POLL).toBe('TransitionRefused');
  await declare(null);
  await expect.poll(reason, POLL).toBeUndefined();
  expect(getCondition((await status())?.conditions, 'Stalled')?.status).not.toBe('True');
});

it('a transition that the validator missed leaves its pod template, and can be moved', async () => {
  const before = await template();
  await declare([transition]);
  await expect.poll(template, POLL).not.toEqual(before);
  expect(await guardInput()).toEqual([(await status())?.chainConfiguration?.configHash, '5000', '5000']);

  gateways.head = 5002;
  await expect.poll(reason, POLL).toBe('TransitionMissed');
  expect((await get(QUORUMNODES, VALIDATOR))?.status?.transitions).toMatchObject([
    { configured: false, reached: true },
  ]);
  await expect.poll(template, POLL).toEqual(before);
  const { configHash } = (await get(CONFIGMAPS, `${name}-genesis`))?.data ?? {};
  expect(await guardInput()).toEqual([configHash, String(Number.MAX_SAFE_INTEGER), '5000']);

  await declare([{ ...transition, block: 9000 }]);
  await expect.poll(reason, POLL).toBe('TransitionUnconfirmed');
  expect((await status())?.transitions).toMatchObject([
    { block: 5000, state: 'Missed' },
    { block: 9000, state: 'Pending' },
  ]);
});
