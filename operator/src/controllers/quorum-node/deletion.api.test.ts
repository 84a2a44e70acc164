import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { KubeEvent } from '@quorum-operator/common/kube/manifests.ts';
import { EVENTS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { eventually } from '@quorum-operator/common/test/api-testing.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../test/workload/operator-testing.ts';
import { VOTE_OUT_FINALIZER } from '../../domain/voting/voters.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { quorumNodeController } from './controller.ts';

const unique = Date.now().toString(36);
const consortium = `rm${unique}`;
const namespace = `${consortium}-alpha`;
const NAME = 'alpha-validator';
const key = { namespace, name: NAME };

let client: KubeClient;
let operator: TestOperator;

const validator = (spec: object = {}) => testMember(consortium, 'QuorumNode', NAME, { role: 'Validator', ...spec });
const live = () => client.get(QUORUMNODES, key);
const gone = () => eventually(async () => (await live()) === undefined, 'the QuorumNode is gone');
const nodeKey = () => client.get(SECRETS, { namespace, name: `${NAME}-nodekey` });
const annotate = (value: string) =>
  client.patch(QUORUMNODES, key, { metadata: { annotations: { 'quorum-operator.io/confirm-removal': value } } });

const waitForFinalizer = () =>
  eventually(async () => {
    const node = await live();
    return node?.metadata.finalizers?.includes(VOTE_OUT_FINALIZER) && node.status?.address ? node : undefined;
  }, 'the QuorumNode has its finalizer and address');

/** Patches the status as if the node had run, because this cluster has no kubelets. */
async function markAsRun(): Promise<void> {
  const status = { validator: true, lastBlock: { number: 7, time: '2026-01-01T00:00:00Z' } };
  await client.patch(QUORUMNODES, key, { status }, { subresource: 'status' });
  await eventually(
    () => operator.deps.informers.of(QUORUMNODES).get(key)?.status?.validator === true,
    'the cache shows that the node ran',
  );
}

async function events(reason: string): Promise<KubeEvent[]> {
  await operator.deps.events.flush();
  const { items } = await client.list(EVENTS, { namespace });
  return items.filter((event) => event.reason === reason);
}

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, `rm-operator-${unique}`);
  operator = await startOperator(apiServer().kubeconfig, `rm-operator-${unique}`, [quorumNodeController]);
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await eventually(() => nodeKey(), 'the Consortium has prepared the namespace');
});

afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

describe('a deleted QuorumNode', () => {
  it('has no finalizer if it is a member', async () => {
    await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', 'alpha-member', { role: 'Member' }));
    await eventually(
      async () => (await client.get(QUORUMNODES, { namespace, name: 'alpha-member' }))?.status?.address,
      'the member has an address',
    );
    const member = await client.get(QUORUMNODES, { namespace, name: 'alpha-member' });
    expect(member?.metadata.finalizers ?? []).toEqual([]);
  });

  it('removes a node that never ran immediately, and keeps its key', async () => {
    await client.create(QUORUMNODES, validator());
    await waitForFinalizer();
    const before = await nodeKey();
    await client.delete(QUORUMNODES, key);
    await gone();
    expect((await nodeKey())?.metadata.uid).toBe(before!.metadata.uid);
  });

  it('waits for voters across an operator restart, and can be forced with a warning', async () => {
    await client.create(QUORUMNODES, validator());
    const { address } = (await waitForFinalizer()).status!;
    await markAsRun();
    await client.delete(QUORUMNODES, key);
    const waits = () =>
      eventually(async () => {
        const condition = getCondition((await live())?.status?.conditions, 'Ready');
        return condition?.reason === 'VotersUnreachable' ? condition : undefined;
      }, 'the QuorumNode waits for voters');
    expect((await waits()).message).toContain(
      `kubectl annotate quorumnode ${NAME} -n ${namespace} quorum-operator.io/confirm-removal=force`,
    );
    await operator.stop();
    operator = await startOperator(apiServer().kubeconfig, `rm-operator-${unique}`, [quorumNodeController]);
    await annotate('another-node');
    await waits();
    const still = await live();
    expect(still?.status?.address).toBe(address);
    await annotate('force');
    await gone();
    expect((await events('RemovedWithoutVote')).map(({ type }) => type)).toEqual(['Warning']);
  });

  it("keeps a declared validator's key despite deletionPolicy Delete, until the Consortium is deleted", async () => {
    await client.create(QUORUMNODES, validator({ deletionPolicy: 'Delete' }));
    await waitForFinalizer();
    await client.delete(QUORUMNODES, key);
    await gone();
    expect(await nodeKey()).toBeDefined();

    await client.create(QUORUMNODES, validator({ deletionPolicy: 'Delete' }));
    await waitForFinalizer();
    await markAsRun();
    await client.delete(QUORUMNODES, key);
    await eventually(async () => (await live())?.metadata.deletionTimestamp, 'the QuorumNode is being deleted');
    expect(await live()).toBeDefined();
    await client.delete(CONSORTIUMS, { name: consortium });
    await gone();
    expect(await nodeKey()).toBeUndefined();
  });
});
