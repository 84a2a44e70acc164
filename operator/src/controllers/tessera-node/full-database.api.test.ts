import { CONSORTIUMS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { DatabaseIdentity } from '@quorum-operator/common/contracts/signer-database.ts';
import type { DatabaseState } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CONFIGMAPS, EVENTS, PODS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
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
let identity: DatabaseIdentity = { state: 'serving', id: 'first' };
/** Offset added to the operator's clock. */
let aheadSeconds = 0;

const { get, patch, setStatus, becomes } = objectsIn(() => client, namespace);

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
  vi.spyOn(gateways, 'tesseraStatus').mockImplementation(async () => ({ ...tesseraSidecarStatus(database), identity }));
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

describe("the identity of a TesseraNode's database", () => {
  const record = { namespace, name: 'box-tesseranode-used-keys' };
  const expected = () =>
    expect.poll(async () => JSON.parse((await client.get(CONFIGMAPS, record))?.data?.['database.json'] ?? '{}'), {
      timeout: 30_000,
    });
  const abandon = (id: string) =>
    patch(TESSERANODES, 'box', { metadata: { annotations: { 'quorum-operator.io/abandon-database': id } } });
  const report = (next: DatabaseIdentity): void => {
    identity = next;
    aheadSeconds += 30;
  };

  /** Recreates the TesseraNode without its status and workload, as a restore does. */
  async function recreate(meanwhile?: () => Promise<unknown>): Promise<void> {
    const { spec } = (await get(TESSERANODES, 'box'))!;
    await client.delete(TESSERANODES, { namespace, name: 'box' });
    await untilGone(TESSERANODES, 'box');
    await client.delete(STATEFULSETS, { namespace, name: 'box' });
    await client.delete(PODS, { namespace, name: 'box-0' });
    await untilGone(STATEFULSETS, 'box');
    await meanwhile?.();
    await client.create(TESSERANODES, testMember(consortium, 'TesseraNode', 'box', spec));
    await until(() => get(STATEFULSETS, 'box'), 'the StatefulSet exists');
    await setRevision('one');
  }

  const untilGone = (type: ResourceType, name: string) =>
    until(() => !operator.deps.informers.of(type).get({ namespace, name }), `${type.kind} ${name} is gone`);

  it('is recorded, and its deleted record is recreated from the status', async () => {
    await expected().toMatchObject({ id: 'first', create: false });
    await client.delete(CONFIGMAPS, record);
    await expected().toMatchObject({ id: 'first', create: false });
  });

  it('outlives the status, and changes only when a missing database is abandoned by name', async () => {
    await recreate();
    report({ state: 'foreign' });
    await abandon('unknown');
    await startPod('one');
    expect((await becomes(TESSERANODES, 'box', 'DatabaseMissing')).message).toContain('abandon-database=first');
    expect((await get(TESSERANODES, 'box'))!.status!.database).toMatchObject({ id: 'first', state: 'Missing' });
    await abandon('first');
    await expected().toEqual({ create: true, closed: false });
    report({ state: 'serving', id: 'second' });
    await expected().toMatchObject({ id: 'second', create: false });
    report({ state: 'foreign' });
    expect((await becomes(TESSERANODES, 'box', 'DatabaseMissing')).message).toContain('abandon-database=second');
  });

  it('allows no empty database when only the used keys are restored', async () => {
    await recreate(async () => {
      await client.delete(CONFIGMAPS, record);
      await untilGone(CONFIGMAPS, record.name);
    });
    await expected().toEqual({ create: false, closed: false });
    await startPod('one');
    const state = { terminated: { exitCode: 1, message: 'DatabaseEmpty: its database is empty' } };
    const initContainerStatuses = [{ name: 'keys', image: 'keys', imageID: '', ready: false, restartCount: 0, state }];
    await setStatus(PODS, 'box-0', { conditions: [], initContainerStatuses });
    expect((await becomes(TESSERANODES, 'box', 'DatabaseMissing')).message).toContain('abandon-database=unknown');
    await abandon('unknown');
    await expected().toEqual({ create: true, closed: false });
  });
});
