import {
  CHECKLISTREPORTS,
  CONSORTIUMS,
  HSMSIGNERS,
  QUORUMBACKUPS,
  QUORUMNODES,
  TESSERANODES,
} from '@quorum-operator/common/api/resources.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import {
  CONFIGMAPS,
  CORE_EVENTS,
  JOBS,
  LEASES,
  NAMESPACES,
  PODS,
  RESOURCEQUOTAS,
  SECRETS,
  SERVICEACCOUNTS,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import type { Condition, Key, KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { deny } from '../../test/kube/policy-testing.ts';
import { shortenRequeues } from '../../test/kube/requeues.ts';
import { nodeStatus, servingPodStatus } from '../../test/quorum-node/testing.ts';
import { createBackupsClaim } from '../../test/workload/namespace-setup.ts';
import {
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../test/workload/operator-testing.ts';
import { quorumBackupController } from '../controllers/backup/controller.ts';
import { Checklist } from '../controllers/checklist/controller.ts';
import { hsmSignerController } from '../controllers/hsm-signer/controller.ts';
import { quorumNodeController } from '../controllers/quorum-node/controller.ts';
import { tesseraNodeController } from '../controllers/tessera-node/controller.ts';
import { GatewayClient } from '../domain/gateway-client/client.ts';
import { leaseName } from '../domain/rollout/consortium-lock.ts';
import { getCondition } from './conditions.ts';

const consortium = `rj${Date.now().toString(36)}`;
const namespace = `${consortium}-alpha`;
const operatorNamespace = `${consortium}-operator`;

class TestGateways extends GatewayClient {
  override async status(): Promise<NodeStatus> {
    return nodeStatus({ time: new Date().toISOString(), blockTime: Math.floor(Date.now() / 1000), isValidator: false });
  }
  override async consensus(): Promise<unknown> {
    return true;
  }
}

let client: KubeClient;
let operator: TestOperator;

const keyOf = (type: ResourceType, name: string): Key => (type.namespaced ? { namespace, name } : { name });
const exists = <T extends KubeObject>(type: ResourceType<T>, name: string) =>
  until(() => client.get(type, keyOf(type, name)), name);
const setStatus = (type: ResourceType, name: string, status: object) =>
  client.patch(type, keyOf(type, name), { status }, { subresource: 'status' });
const condition = (object: UntypedObject, type: string) => getCondition(object.status?.conditions as Condition[], type);

/** Triggers a reconcile, so that the test does not wait for the retry. */
const touch = (type: ResourceType, name: string) =>
  client.patch(type, keyOf(type, name), { metadata: { annotations: { touched: String(performance.now()) } } });

function untilCondition(
  type: ResourceType,
  name: string,
  conditionType: string,
  holds: (found?: Condition) => boolean | undefined,
) {
  return until(async () => {
    const object = (await client.get(type, keyOf(type, name)))!;
    return holds(condition(object, conditionType)) ? object : undefined;
  }, `${type.kind} ${name}: condition ${conditionType} with ${holds}`);
}

async function expectRejected(type: ResourceType, name: string, reason: string, text: RegExp): Promise<UntypedObject> {
  const object = await untilCondition(type, name, 'Applied', (found) => text.test(found?.message ?? ''));
  expect(condition(object, 'Applied')).toMatchObject({ status: 'False', reason });
  expect(condition(object, 'Ready')).toMatchObject({ status: 'False', message: expect.stringMatching(text) });
  const fieldSelector = `involvedObject.uid=${object.metadata.uid},type=Warning,reason=${reason}`;
  await until(async () => {
    const { items } = await client.list(CORE_EVENTS, { fieldSelector });
    return items.some(({ message }) => text.test(message!));
  }, 'a Warning event');
  return object;
}

async function expectCleared(type: ResourceType, name: string): Promise<void> {
  await touch(type, name);
  await untilCondition(type, name, 'Applied', (found) => found === undefined);
}

/** Creates the event that kube-controller-manager records when it tries to create a pod. */
async function recordCreation({ apiVersion, kind, metadata }: KubeObject, reason = 'FailedCreate'): Promise<void> {
  await client.create(CORE_EVENTS, {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { namespace, name: `${metadata.name}.${reason.toLowerCase()}` },
    involvedObject: { apiVersion, kind, namespace, name: metadata.name, uid: metadata.uid },
    reason,
    message: `pods "${metadata.name}-0" is forbidden: exceeded quota: compute`,
    lastTimestamp: '2026-01-01T00:00:00Z',
  });
}

shortenRequeues();

beforeAll(async () => {
  const { kubeconfig } = apiServer();
  client = await prepareCluster(kubeconfig, operatorNamespace);
  const controllers = [quorumNodeController, tesseraNodeController, hsmSignerController, quorumBackupController];
  operator = await startOperator(
    kubeconfig,
    operatorNamespace,
    controllers,
    new TestGateways({ credentials: () => undefined }),
  );
  await client.create(CONSORTIUMS, testConsortium(consortium));
  await untilCondition(CONSORTIUMS, consortium, 'GenesisReady', (found) => found?.status === 'True');
  const metadata = { namespace, name: 'default' };
  await client.create(SERVICEACCOUNTS, { apiVersion: 'v1', kind: 'ServiceAccount', metadata });
});

afterAll(async () => {
  await operator?.stop();
  await client?.close();
});

describe('a serving QuorumNode', () => {
  const name = 'member';
  const resize = (memory: string | number) =>
    client.patch(QUORUMNODES, { namespace, name }, { spec: { resources: { limits: { memory } } } });
  const observe = async (updateRevision: string) => {
    const observedGeneration = (await exists(STATEFULSETS, name)).metadata.generation;
    await setStatus(STATEFULSETS, name, { replicas: 1, observedGeneration, updateRevision });
  };

  it('reports a pod that its StatefulSet cannot create, until the pod exists', async () => {
    await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', name, { role: 'Member' }));
    const statefulSet = await exists(STATEFULSETS, name);
    await recordCreation(statefulSet);
    await expectRejected(QUORUMNODES, name, 'PodRejected', /StatefulSet \S+\/member .*exceeded quota/);
    const pod = podOf(statefulSet);
    const labels = { ...pod.metadata.labels, 'controller-revision-hash': 'one' };
    await client.create(PODS, { ...pod, metadata: { ...pod.metadata, labels } });
    await recordCreation(statefulSet, 'SuccessfulCreate');
    await observe('one');
    await setStatus(PODS, `${name}-0`, servingPodStatus);
    const node = await untilCondition(QUORUMNODES, name, 'Ready', (found) => found?.status === 'True');
    expect(condition(node, 'Applied')).toBeUndefined();
  });

  it('reports a rejected StatefulSet, keeps observing health, and recovers without a spec change', async () => {
    const allow = await deny(client, namespace, STATEFULSETS);
    await resize(2 ** 30);
    const node = await expectRejected(QUORUMNODES, name, 'WriteRejected', /StatefulSet \S+\/member: .*not on a Friday/);
    expect(node.status.observedGeneration).toBeLessThan(node.metadata.generation!);
    expect(node.status.rollout.phase).toBe('Waiting');
    // Rollouts of other nodes depend on this condition.
    expect(condition(node, 'Sealing')).toMatchObject({ status: 'True', observedGeneration: node.metadata.generation });

    const unschedulable = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'no room' };
    await setStatus(PODS, `${name}-0`, { conditions: [unschedulable] });
    await untilCondition(QUORUMNODES, name, 'Ready', (found) => found?.reason === 'PodUnschedulable');
    await setStatus(PODS, `${name}-0`, servingPodStatus);
    await untilCondition(QUORUMNODES, name, 'Ready', (found) => found?.reason === 'WriteRejected');

    await allow();
    await untilCondition(QUORUMNODES, name, 'Applied', (found) => found === undefined);
    const { containers } = (await exists(STATEFULSETS, name)).spec.template.spec;
    expect(containers[0]?.resources?.limits?.memory).toBe('1073741824');
  });

  it('reports a rejected restart and releases the rollout lock', async () => {
    const allow = await deny(client, namespace, PODS, 'DELETE');
    await observe('two');
    await expectRejected(QUORUMNODES, name, 'WriteRejected', /delete Pod \S+\/member-0/);
    await until(async () => {
      const lease = await client.get(LEASES, { namespace: operatorNamespace, name: leaseName(consortium) });
      return lease?.spec?.holderIdentity === '';
    }, 'the lock is free');
    await allow();
    await expectCleared(QUORUMNODES, name);
  });
});

it('a TesseraNode reports a StatefulSet that exceeds a ResourceQuota', async () => {
  const hard = { 'count/statefulsets.apps': '0' };
  const metadata = { namespace, name: 'none' };
  await client.create(RESOURCEQUOTAS, { apiVersion: 'v1', kind: 'ResourceQuota', metadata, spec: { hard } });
  await setStatus(RESOURCEQUOTAS, 'none', { hard, used: hard });
  const keys = [{ name: 'default', secretRef: { name: 'box-key', generate: true } }];
  await client.create(TESSERANODES, testMember(consortium, 'TesseraNode', 'box', { keys, database: { embedded: {} } }));
  await expectRejected(TESSERANODES, 'box', 'WriteRejected', /create StatefulSet \S+\/box: .*exceeded quota: none/);
  await client.delete(RESOURCEQUOTAS, metadata);
  await expectCleared(TESSERANODES, 'box');
  await exists(STATEFULSETS, 'box');
});

it('an HsmSigner reports a rejected Secret without its values', async () => {
  const quoting = "'not on a Friday: ' + object.data.map(key, string(object.data[key])).join(' ')";
  const allow = await deny(client, namespace, SECRETS, 'CREATE', quoting);
  await client.create(HSMSIGNERS, testMember(consortium, 'HsmSigner', 'pen', { database: { provision: {} } }));
  await expectRejected(HSMSIGNERS, 'pen', 'WriteRejected', /Secret \S+\/pen-\S+: .*not on a Friday:( \[redacted\])+\./);
  await allow();
  await expectCleared(HSMSIGNERS, 'pen');
});

it('a QuorumBackup reports a rejected Job, and then its rejected pod', async () => {
  const allow = await deny(client, namespace, JOBS, 'CREATE');
  const spec = {
    recipients: ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'],
    destination: { volume: { claimName: 'backups' } },
  };
  await createBackupsClaim(client, namespace);
  await client.create(QUORUMBACKUPS, testMember(consortium, 'QuorumBackup', 'nightly', spec));
  await expectRejected(QUORUMBACKUPS, 'nightly', 'WriteRejected', /create Job \S+\/nightly-.*not on a Friday/);
  await allow();
  await expectCleared(QUORUMBACKUPS, 'nightly');
  const job = await exists(JOBS, (await exists(QUORUMBACKUPS, 'nightly')).status!.running!.name);
  await recordCreation(job);
  await expectRejected(QUORUMBACKUPS, 'nightly', 'PodRejected', /Job \S+ .*pod/);
  await recordCreation(job, 'SuccessfulCreate');
  await expectCleared(QUORUMBACKUPS, 'nightly');
});

describe('a Consortium', () => {
  const summarizes = (text: string) =>
    until(async () => (await exists(CONSORTIUMS, consortium)).status!.summary!.includes(text), text);

  it('reports a rejected member directory and keeps counting its nodes', async () => {
    const allow = await deny(client, namespace, CONFIGMAPS);
    await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', 'second', { role: 'Member' }));
    const found = await expectRejected(CONSORTIUMS, consortium, 'WriteRejected', /ConfigMap .*not on a Friday/);
    expect(condition(found, 'Ready')?.reason).toBe('ReconcileFailed');
    await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', 'third', { role: 'Member' }));
    await summarizes('/3 members ready');
    await allow();
    await expectCleared(CONSORTIUMS, consortium);
  });

  it('reports a rejected ChecklistReport and still sets the Secure condition', async () => {
    const checklist = new Checklist(operator.deps);
    const reconcileChecklist = async () => {
      const { status, ...rest } = operator.deps.informers.consortiums.get({ name: consortium })!;
      await checklist.reconcile({ ...rest, status: { ...status, observedGeneration: 1 } });
    };
    await setStatus(CONSORTIUMS, consortium, { observedGeneration: 1 });
    const allow = await deny(client, consortium, CHECKLISTREPORTS);
    await reconcileChecklist();
    const found = await untilCondition(CONSORTIUMS, consortium, 'ChecklistApplied', (one) => one?.status === 'False');
    expect(condition(found, 'ChecklistApplied')?.message).toMatch(/checklistreports .*not on a Friday/);
    expect(condition(found, 'Secure')).toBeDefined();
    await allow();
    await reconcileChecklist();
    await untilCondition(CONSORTIUMS, consortium, 'ChecklistApplied', (one) => one === undefined);
  });

  it('reports the rejected Namespace of a new organization and keeps its records', async () => {
    const before = (await exists(CONSORTIUMS, consortium)).status!;
    const allow = await deny(client, `${consortium}-charlie`, NAMESPACES, 'CREATE');
    const organizations = ['alpha', 'bravo', 'charlie'].map((name) => ({ name }));
    await client.patch(CONSORTIUMS, { name: consortium }, { spec: { organizations } });
    const { status } = await expectRejected(CONSORTIUMS, consortium, 'WriteRejected', /create Namespace \S+-charlie: /);
    expect(status).toMatchObject({ genesis: before.genesis, validators: before.validators });
    await summarizes('3 organizations');
    await allow();
    await expectCleared(CONSORTIUMS, consortium);
  });
});
