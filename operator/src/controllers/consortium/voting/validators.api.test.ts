import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { ConsensusMethod } from '@quorum-operator/common/contracts/status.ts';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CONFIGMAPS, EVENTS, PODS, SERVICEACCOUNTS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../../test/workload/operator-testing.ts';
import { allNodes, type MemberNode, storedDirectory } from '../../../domain/directory/directory.ts';
import { GatewayClient, type GatewayTarget } from '../../../domain/gateway-client/client.ts';
import { VALIDATORS_AGREED } from '../../../domain/voting/messages.ts';
import { getCondition } from '../../../runtime/conditions.ts';
import { quorumNodeController } from '../../quorum-node/controller.ts';

const unique = Date.now().toString(36);
const name = `vo${unique}`;
const namespace = `${name}-alpha`;
const NODE = 'alpha-validator';
const remote = generateNodeKey();
const hostedValidator = { organization: 'alpha', node: NODE };
const remoteValidator = {
  organization: 'echo',
  address: remote.address,
  enode: `enode://${remote.publicKey}@192.0.2.9:30303`,
};

/** Fake chain of one hosted and one remote validator, which records the hosted validator's proposals. */
const chain: { set: string[]; proposals: Record<string, boolean> } = { set: [], proposals: {} };

class TestGateways extends GatewayClient {
  override async consensus(
    _: GatewayTarget,
    method: ConsensusMethod,
    params: readonly unknown[] = [],
  ): Promise<unknown> {
    const [address, authorize] = params as [string, boolean];
    if (method === 'istanbul_getSnapshot') return { number: 9, validators: chain.set };
    if (method === 'istanbul_candidates') return { ...chain.proposals };
    if (method === 'istanbul_status') return { sealerActivity: Object.fromEntries(chain.set.map((one) => [one, 1])) };
    if (method === 'istanbul_propose') chain.proposals[address] = authorize;
    if (method === 'istanbul_discard') delete chain.proposals[address];
    return null;
  }
}

let client: KubeClient;
let operator: TestOperator;

const condition = async () =>
  getCondition((await client.get(CONSORTIUMS, { name }))?.status?.conditions, VALIDATORS_AGREED);
const entry = async (): Promise<MemberNode | undefined> => {
  const directory = storedDirectory([await client.get(CONFIGMAPS, { namespace, name: `${name}-members` })]);
  return allNodes(directory!).find(({ publicKey }) => publicKey === remote.publicKey);
};

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, `vo-operator-${unique}`);
  const gateways = new TestGateways({ credentials: () => undefined });
  operator = await startOperator(apiServer().kubeconfig, `vo-operator-${unique}`, [quorumNodeController], gateways);
  const consortium = testConsortium(name);
  consortium.spec.validators = [hostedValidator, remoteValidator];
  consortium.spec.organizations = [{ name: 'alpha' }, { name: 'echo', hosted: false, remote: {} }];
  await client.create(CONSORTIUMS, consortium);
  await until(() => client.get(CONFIGMAPS, { namespace, name: `${name}-members` }), 'the directory exists');
  await client.create(QUORUMNODES, testMember(name, 'QuorumNode', NODE, { role: 'Validator' }));
  const node = await until(async () => {
    const found = await client.get(QUORUMNODES, { namespace, name: NODE });
    return found?.status?.address ? found : undefined;
  }, 'the QuorumNode has an address');
  chain.set = [node.status!.address!, remote.address].sort();
  const statefulSet = await until(() => client.get(STATEFULSETS, { namespace, name: NODE }), 'the StatefulSet exists');
  // No controller creates the default ServiceAccount here, and pods are rejected without it.
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace } };
  await client.create(SERVICEACCOUNTS, account);
  await client.create(PODS, podOf(statefulSet));
  const status = { phase: 'Running', podIP: '192.0.2.1' };
  await client.patch(PODS, { namespace, name: `${NODE}-0` }, { status }, { subresource: 'status' });
});

afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

it('a remote validator removed from the spec stays a peer until it is confirmed and voted out', async () => {
  await client.patch(CONSORTIUMS, { name }, { spec: { validators: [hostedValidator] } });
  const needed = await until(condition, 'the Consortium reports the vote', 40_000);
  expect(needed).toMatchObject({ status: 'False', reason: 'RemovalNeedsConfirmation' });
  expect(needed.message).toMatch(/\becho\b.* 1 of 2 /);
  expect(await entry()).toMatchObject({ validator: false, leaving: true });
  expect(chain.proposals).toEqual({});

  const annotations = { 'quorum-operator.io/confirm-removal': remote.address };
  await client.patch(CONSORTIUMS, { name }, { metadata: { annotations } });
  await until(async () => chain.proposals[remote.address] === false, 'the hosted validator votes');
  expect(await entry()).toMatchObject({ leaving: true });

  chain.set = chain.set.filter((address) => address !== remote.address);
  await until(async () => (await entry()) === undefined, 'the directory entry is removed', 20_000);
  await until(async () => (await condition()) === undefined, 'the condition is removed', 20_000);
  await until(async () => Object.keys(chain.proposals).length === 0, 'the proposal is discarded', 20_000);
  await operator.deps.events.flush();
  const { items } = await client.list(EVENTS, { namespace: 'default' });
  const emitted = items.filter(({ regarding }) => regarding?.name === name).map(({ reason }) => reason);
  expect(emitted).toEqual(expect.arrayContaining(['RemovalNeedsConfirmation', 'VotedOut']));
});
