import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { KubeEvent } from '@quorum-operator/common/kube/manifests.ts';
import {
  CONFIGMAPS,
  EVENTS,
  PERSISTENTVOLUMECLAIMS,
  SECRETS,
  SERVICES,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { untilCached } from '../../../test/kube/cached.ts';
import { duringRequest } from '../../../test/kube/preconditions.ts';
import { shortenRequeues } from '../../../test/kube/requeues.ts';
import { testClaim } from '../../../test/quorum-node/claim.ts';
import {
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../test/workload/operator-testing.ts';
import { USED_KEYS_ANNOTATION } from '../../domain/retention/remnants.ts';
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
const gone = () => until(async () => (await live()) === undefined, 'the QuorumNode is gone');
const nodeKey = () => client.get(SECRETS, { namespace, name: `${NAME}-nodekey` });
const annotate = (value: string) =>
  client.patch(QUORUMNODES, key, { metadata: { annotations: { 'quorum-operator.io/confirm-removal': value } } });

const waitForFinalizer = () =>
  until(async () => {
    const node = await live();
    return node?.metadata.finalizers?.includes(VOTE_OUT_FINALIZER) && node.status?.address ? node : undefined;
  }, 'the QuorumNode has its finalizer and address');

/** Patches the status as if the node had run, because this cluster has no kubelets. */
async function markAsRun(): Promise<void> {
  const status = { validator: true, lastBlock: { number: 7, time: '2026-01-01T00:00:00Z' } };
  await client.patch(QUORUMNODES, key, { status }, { subresource: 'status' });
  await until(
    () => operator.deps.informers.of(QUORUMNODES).get(key)?.status?.validator === true,
    'the cache shows that the node ran',
  );
}

async function events(reason: string): Promise<KubeEvent[]> {
  await operator.deps.events.flush();
  const { items } = await client.list(EVENTS, { namespace });
  return items.filter((event) => event.reason === reason);
}

const at = (name: string) => ({ namespace, name });
const ownersOf = async (type: ResourceType, name: string) =>
  ((await client.get(type, at(name)))!.metadata.ownerReferences ?? []).map(({ uid }) => uid);
const statusOf = async (name: string) => (await client.get(QUORUMNODES, at(name)))?.status;
const addressOf = (name: string) => until(async () => (await statusOf(name))?.address, `${name} has an address`);
const reports = (name: string, reason: string, type = 'Ready') =>
  until(
    async () => getCondition((await statusOf(name))?.conditions, type)?.reason === reason,
    `${name} reports ${reason}`,
  );
const createMember = (name: string, spec: object = {}) =>
  client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', name, { role: 'Member', ...spec }));

async function createClaim(node: string, name: string): Promise<void> {
  await client.create(PERSISTENTVOLUMECLAIMS, testClaim(consortium, node, name));
  await until(() => operator.deps.informers.of(PERSISTENTVOLUMECLAIMS).get(at(name)), 'the claim is cached');
}

shortenRequeues();

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, `rm-operator-${unique}`);
  operator = await startOperator(apiServer().kubeconfig, `rm-operator-${unique}`, [quorumNodeController]);
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await until(() => nodeKey(), 'the Consortium has prepared the namespace');
});

afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

describe('a member with deletionPolicy Delete', () => {
  it('owns its key, peer Service and claims until the policy is Retain, even if it is suspended then', async () => {
    const { uid } = (await createMember('brief', { deletionPolicy: 'Delete' })).metadata;
    await until(() => client.get(STATEFULSETS, at('brief')), 'the member has a StatefulSet');
    await createClaim('brief', 'brief-signer-database');
    await createClaim('brief', 'data-brief-0');
    const state = async () => [
      ...(await ownersOf(SECRETS, 'brief-nodekey')),
      ...(await ownersOf(SERVICES, 'brief-p2p')),
      ...(await ownersOf(PERSISTENTVOLUMECLAIMS, 'brief-signer-database')),
      ...(await ownersOf(PERSISTENTVOLUMECLAIMS, 'data-brief-0')),
      (await client.get(STATEFULSETS, at('brief')))?.spec.persistentVolumeClaimRetentionPolicy?.whenDeleted,
    ];
    await expect.poll(state, { timeout: 20_000 }).toEqual([uid, uid, uid, uid, 'Retain']);
    await client.patch(QUORUMNODES, at('brief'), { spec: { deletionPolicy: 'Retain', suspend: true } });
    await expect.poll(state, { timeout: 20_000 }).toEqual(['Retain']);
  });
});

describe('a member whose volume remains', () => {
  const secret = at('again-nodekey');
  const claim = at('data-again-0');
  const provideKey = (nodekey: string) =>
    client.create(SECRETS, { apiVersion: 'v1', kind: 'Secret', metadata: secret, stringData: { nodekey } });
  const [first, other] = [generateNodeKey(), generateNodeKey()];

  it('gets no new key, even if the volume has no record, and accepts a restored one', async () => {
    await createClaim('again', claim.name);
    await createMember('again');
    await reports('again', 'KeyLost');
    expect(await client.get(SECRETS, secret)).toBeUndefined();
    await provideKey(first.nodekey);
    expect(await addressOf('again')).toBe(first.address);
  });

  it('names the claim that is smaller than its spec', async () => {
    await reports('again', 'VolumeDiffers', 'VolumesMatch');
    const { message } = getCondition((await statusOf('again'))?.conditions, 'VolumesMatch')!;
    expect(message).toContain(`${claim.name} has size 1Gi instead of`);
  });

  it('refuses a different key until the record on the volume is cleared', async () => {
    const record = async () =>
      (await client.get(PERSISTENTVOLUMECLAIMS, claim))?.metadata.annotations?.[USED_KEYS_ANNOTATION];
    expect(await until(record, 'the claim records the key')).toContain(first.address);
    await untilCached(operator, PERSISTENTVOLUMECLAIMS, claim);
    await client.delete(QUORUMNODES, at('again'));
    await client.delete(SECRETS, secret);
    await provideKey(other.nodekey);
    await createMember('again');
    await reports('again', 'KeyLost');
    expect((await statusOf('again'))?.address).toBeUndefined();
    await client.patch(PERSISTENTVOLUMECLAIMS, claim, { metadata: { annotations: { [USED_KEYS_ANNOTATION]: '{}' } } });
    expect(await addressOf('again')).toBe(other.address);
  });

  it('warns when an ExternalSecret owns its key', async () => {
    const owner = { apiVersion: 'external-secrets.io/v1', kind: 'ExternalSecret', name: 'key', uid: 'uid' };
    await client.patch(SECRETS, secret, { metadata: { ownerReferences: [owner] } });
    await reports('again', 'KeyHasOwner', 'KeysRetained');
  });
});

describe('a deleted QuorumNode', () => {
  it('has no finalizer if it is a member', async () => {
    await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', 'alpha-member', { role: 'Member' }));
    await until(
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
      until(async () => {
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

  it.each(['Background', 'Foreground', 'Orphan'] as const)(
    'is maintained while it waits after a deletion with %s, and keeps its data when forced',
    async (propagationPolicy) => {
      const claim = `data-${NAME}-0`;
      if (!(await client.get(PERSISTENTVOLUMECLAIMS, at(claim)))) await createClaim(NAME, claim);
      const { uid } = (await client.create(QUORUMNODES, validator({ deletionPolicy: 'Delete' }))).metadata;
      await waitForFinalizer();
      await expect.poll(() => ownersOf(STATEFULSETS, NAME), { timeout: 20_000 }).toEqual([uid]);
      await markAsRun();
      await client.delete(QUORUMNODES, key, { propagationPolicy });
      await reports(NAME, 'VotersUnreachable');

      // Stands in for the garbage collector.
      if (propagationPolicy === 'Foreground') await client.delete(STATEFULSETS, key);
      if (propagationPolicy === 'Orphan')
        await client.patch(STATEFULSETS, key, { metadata: { ownerReferences: null } });
      await client.delete(SECRETS, at(`${NAME}-tls`));
      const peer = propagationPolicy.toLowerCase();
      await createMember(peer);
      await addressOf(peer);
      if (propagationPolicy !== 'Background') expect(await client.get(SECRETS, at(`${NAME}-tls`))).toBeUndefined();
      await client.patch(QUORUMNODES, key, { metadata: { finalizers: [VOTE_OUT_FINALIZER] } });

      await until(() => client.get(SECRETS, at(`${NAME}-tls`)), 'the certificate is issued again');
      const peers = async () => JSON.stringify((await client.get(CONFIGMAPS, at(`${NAME}-peers`)))?.data);
      await expect.poll(peers, { timeout: 20_000 }).toContain((await statusOf(peer))?.nodeId);
      const { spec } = await until(() => client.get(STATEFULSETS, key), 'the StatefulSet exists');
      await annotate('force');
      await gone();
      expect(spec.persistentVolumeClaimRetentionPolicy?.whenDeleted).toBe('Retain');
      expect(await ownersOf(STATEFULSETS, NAME)).toEqual(propagationPolicy === 'Orphan' ? [] : [uid]);
      expect([await ownersOf(PERSISTENTVOLUMECLAIMS, claim), await ownersOf(SECRETS, `${NAME}-nodekey`)]).toEqual([
        [],
        [],
      ]);
    },
  );

  it('keeps the key and the claim if the policy changes to Retain during the release', async () => {
    const name = 'standby';
    await client.create(
      QUORUMNODES,
      testMember(consortium, 'QuorumNode', name, { role: 'Validator', deletionPolicy: 'Delete' }),
    );
    await until(() => client.get(STATEFULSETS, at(name)), 'the node has a StatefulSet');
    await createClaim(name, `data-${name}-0`);
    const claim = () => operator.deps.informers.persistentVolumeClaims.get(at(`data-${name}-0`));
    await until(() => claim()?.metadata.annotations?.[USED_KEYS_ANNOTATION], 'the claim records the key');
    await until(
      async () => (await client.get(QUORUMNODES, at(name)))?.metadata.finalizers,
      'the node has its finalizer',
    );
    const isDeleted = () => operator.deps.informers.quorumNodes.get(at(name))?.metadata.deletionTimestamp !== undefined;
    const retain = duringRequest(
      operator.deps.client,
      ({ path }) => isDeleted() && /\/quorumnodes$|\/persistentvolumeclaims\//.test(path),
      () => client.patch(QUORUMNODES, at(name), { spec: { deletionPolicy: 'Retain' } }),
    );
    await client.delete(QUORUMNODES, at(name));
    await retain;
    await until(async () => !(await client.get(QUORUMNODES, at(name))), 'the node is gone');
    expect(await client.get(SECRETS, at(`${name}-nodekey`))).toBeDefined();
    expect(await ownersOf(PERSISTENTVOLUMECLAIMS, `data-${name}-0`)).toEqual([]);
  });

  it("keeps a declared validator's key despite deletionPolicy Delete, until the Consortium is deleted", async () => {
    await client.create(QUORUMNODES, validator({ deletionPolicy: 'Delete' }));
    await waitForFinalizer();
    await client.delete(QUORUMNODES, key);
    await gone();
    expect(await nodeKey()).toBeDefined();
    expect(await ownersOf(PERSISTENTVOLUMECLAIMS, `data-${NAME}-0`)).toEqual([]);

    await client.create(QUORUMNODES, validator({ deletionPolicy: 'Delete' }));
    await waitForFinalizer();
    await markAsRun();
    await client.delete(QUORUMNODES, key);
    await until(async () => (await live())?.metadata.deletionTimestamp, 'the QuorumNode is being deleted');
    expect(await live()).toBeDefined();
    await client.delete(CONSORTIUMS, { name: consortium });
    await gone();
    expect(await nodeKey()).toBeUndefined();
    expect(await ownersOf(PERSISTENTVOLUMECLAIMS, `data-${NAME}-0`)).toHaveLength(1);
  });
});
