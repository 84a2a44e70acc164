import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { SENDERS_FILE } from '@quorum-operator/common/contracts/tessera-sender.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { CONFIGMAPS, PODS, SECRETS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { Condition, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { delayByDefault } from '@quorum-operator/common/test/delays.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { untilCached } from '../../../../test/kube/cached.ts';
import { objectsIn } from '../../../../test/kube/objects.ts';
import { duringRequest } from '../../../../test/kube/preconditions.ts';
import { shortenRequeues } from '../../../../test/kube/requeues.ts';
import {
  createAlphaNamespace,
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../../test/workload/operator-testing.ts';
import { TRUSTS_ANNOTATION } from '../../../domain/pki/annotations.ts';
import { certificatesOf } from '../../../domain/pki/inspect.ts';
import { secretText } from '../../../domain/pki/secrets.ts';
import { PairedStops } from '../../../domain/rollout/paired-stops.ts';
import { getCondition } from '../../../runtime/conditions.ts';
import { HOLD_FILE } from '../../quorum-node/build/geth-containers.ts';
import { quorumNodeController } from '../../quorum-node/controller.ts';
import { tesseraNodeController } from '../controller.ts';
import { FORGET_KEY_ANNOTATION } from '../decide-keys.ts';
import { configSecretNameOf } from './decide.ts';

const unique = Date.now().toString(36);
const consortium = `to${unique}`;
const namespace = `${consortium}-alpha`;
const operatorNamespace = `to-operator-${unique}`;
/** Keeps a deleted pod terminating, as a kubelet does. */
const KUBELET = 'example.com/kubelet';

let client: KubeClient;
let operator: TestOperator;

function start(): Promise<TestOperator> {
  let paired: PairedStops;
  return startOperator(apiServer().kubeconfig, operatorNamespace, [
    (deps) => {
      paired = new PairedStops(deps);
      return tesseraNodeController(deps, paired);
    },
    (deps) => quorumNodeController(deps, undefined, undefined, paired),
  ]);
}

const { get, setStatus, patch } = objectsIn(() => client, namespace);
const peersFile = async (file: string): Promise<string | undefined> =>
  (await get(CONFIGMAPS, 'member-peers'))?.data?.[file];
const isTerminating = async (name: string) => (await get(PODS, `${name}-0`))?.metadata.deletionTimestamp !== undefined;
const terminates = (name: string) => until(() => isTerminating(name), `pod ${name}-0 terminates`);
const keyEntry = (name: string) => ({ name, secretRef: { name: `${name}-key`, generate: true } });

async function readyOf(type: ResourceType<QuorumNode | TesseraNode>, name: string): Promise<Condition | undefined> {
  return getCondition((await get(type, name))?.status?.conditions, 'Ready');
}

function reports(
  type: ResourceType<QuorumNode | TesseraNode>,
  name: string,
  reason: string,
  term = '',
): Promise<unknown> {
  return until(async () => {
    const ready = await readyOf(type, name);
    return ready?.reason === reason && ready.message.includes(term);
  }, `${name} reports ${reason} ${term}`);
}

/** Changes a spec, and waits until a reconcile has reported on the change. */
async function reconcileWith(
  type: ResourceType<QuorumNode | TesseraNode>,
  name: string,
  change: object,
): Promise<void> {
  const { metadata } = await patch(type, name, change);
  await until(
    async () => (await readyOf(type, name))?.observedGeneration === metadata.generation,
    `${name} is reconciled`,
  );
}

async function setRevision(name: string, updateRevision: string): Promise<void> {
  const { metadata } = (await get(STATEFULSETS, name))!;
  await setStatus(STATEFULSETS, name, { observedGeneration: metadata.generation, updateRevision, replicas: 1 });
}

/** Removes a terminating pod's finalizer, and creates the StatefulSet's next pod. */
async function replacePod(name: string, revision: string): Promise<void> {
  if (await get(PODS, `${name}-0`)) await patch(PODS, `${name}-0`, { metadata: { finalizers: null } });
  const pod = podOf(await until(() => get(STATEFULSETS, name), `StatefulSet ${name} exists`));
  const held = { ...pod.metadata.labels, 'controller-revision-hash': revision };
  await client.create(PODS, { ...pod, metadata: { ...pod.metadata, labels: held, finalizers: [KUBELET] } });
  await setRevision(name, revision);
}

function run(name: string, container: string): Promise<unknown> {
  const status = { name: container, image: 'i', imageID: 'i', ready: true, restartCount: 0, state: { running: {} } };
  return setStatus(PODS, `${name}-0`, {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: 'True' }],
    containerStatuses: [status],
  });
}

delayByDefault();
shortenRequeues();

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  operator = await start();
  await createAlphaNamespace(client, consortium);
  await client.create(
    TESSERANODES,
    testMember(consortium, 'TesseraNode', 'box', { keys: [keyEntry('first')], database: { embedded: {} } }),
  );
  await client.create(
    QUORUMNODES,
    testMember(consortium, 'QuorumNode', 'member', { role: 'Member', tesseraRef: { name: 'box' } }),
  );
  await client.create(CONSORTIUMS, testConsortium(consortium));
  for (const [name, container] of Object.entries({ box: 'tessera', member: 'geth' })) {
    await replacePod(name, 'one');
    await run(name, container);
  }
});

afterAll(async () => {
  await operator?.stop();
  for (const name of ['box-0', 'member-0']) await patch(PODS, name, { metadata: { finalizers: null } });
  await client?.close();
});

it('keeps the pod template of a Tessera when an organization without Tessera joins', async () => {
  const before = (await get(STATEFULSETS, 'box'))!.spec.template;
  expect(before.metadata!.annotations![TRUSTS_ANNOTATION]!.split('-')).toHaveLength(1);
  const organizations = [...testConsortium(consortium).spec.organizations, { name: 'charlie' }];
  const { validators } = testConsortium(consortium, ['alpha', 'bravo', 'charlie']).spec;
  await client.patch(CONSORTIUMS, { name: consortium }, { spec: { organizations, validators } });
  const cached = () => operator.deps.informers.of(CONFIGMAPS).get({ namespace, name: 'members-ca' });
  await until(async () => certificatesOf(cached()?.data?.['ca.crt'] ?? '').length === 3, 'members-ca has the new CA');
  // The reconcile of this change sees the new CA.
  await reconcileWith(TESSERANODES, 'box', { spec: { keyRotation: { scheduleDays: 300 } } });
  expect((await get(STATEFULSETS, 'box'))!.spec.template).toEqual(before);
});

it("does not restart a single-pod Tessera while its node's rollout is paused", async () => {
  await reconcileWith(QUORUMNODES, 'member', { spec: { rollout: { paused: true } } });
  await untilCached(operator, PODS, { namespace, name: 'member-0' });
  await untilCached(operator, PODS, { namespace, name: 'box-0' });
  await setRevision('box', 'two');
  await reports(TESSERANODES, 'box', 'RolloutWaiting', 'spec.rollout.paused');
  await until(async () => (await peersFile(HOLD_FILE)) === undefined, 'the node is not held');
  expect([await isTerminating('box'), await isTerminating('member')]).toEqual([false, false]);
});

it('does not stop a node whose rollout is paused during the reconcile that would stop it', async () => {
  const isHeld = () =>
    operator.deps.informers.of(CONFIGMAPS).get({ namespace, name: 'member-peers' })?.data?.[HOLD_FILE];
  await until(() => !isHeld(), 'the cache shows no hold');
  const pause = duringRequest(
    operator.deps.client,
    ({ path }) => path.endsWith('/persistentvolumeclaims/data-member-0') && isHeld() !== undefined,
    () => patch(QUORUMNODES, 'member', { spec: { rollout: { paused: true } } }),
  );
  await patch(QUORUMNODES, 'member', { spec: { rollout: { paused: false } } });
  await pause;
  await reconcileWith(QUORUMNODES, 'member', {});
  expect([await isTerminating('box'), await isTerminating('member')]).toEqual([false, false]);
});

it('stops geth before Tessera and holds it until the new Tessera is Ready, across an operator restart', async () => {
  await patch(QUORUMNODES, 'member', { spec: { rollout: { paused: false } } });
  await terminates('member');
  await reports(QUORUMNODES, 'member', 'TesseraNotReady');
  await reports(TESSERANODES, 'box', 'RolloutWaiting', '(member)');
  expect(await peersFile(HOLD_FILE)).toBe('box');
  expect(await isTerminating('box')).toBe(false);

  await replacePod('member', 'one');
  await terminates('box');
  await operator.stop();
  await replacePod('box', 'two');
  operator = await start();
  await reconcileWith(QUORUMNODES, 'member', { spec: { rollout: { progressDeadlineSeconds: 700 } } });
  expect(await peersFile(HOLD_FILE)).toBe('box');

  await run('box', 'tessera');
  await until(async () => (await peersFile(HOLD_FILE)) === undefined, 'the hold ends');
  expect(await isTerminating('member')).toBe(false);
  await run('member', 'geth');
});

it('releases geth when the change to the Tessera is reverted', async () => {
  await setRevision('box', 'three');
  await terminates('member');
  await setRevision('box', 'two');
  await until(async () => (await peersFile(HOLD_FILE)) === undefined, 'the hold ends');
  expect(await isTerminating('box')).toBe(false);
});

it('gives gateways the new default sender, and the relay the old one, when a key is forgotten', async () => {
  const sender = async () => JSON.parse((await peersFile(SENDERS_FILE)) ?? '{}').box;
  const [old] = (await get(TESSERANODES, 'box'))!.status!.publicKeys!;
  expect(await sender()).toBe(old);
  await patch(TESSERANODES, 'box', {
    metadata: { annotations: { [FORGET_KEY_ANNOTATION]: 'first' } },
    spec: { keys: [keyEntry('second')] },
  });
  await until(async () => (await sender()) !== old, 'the sender changes');
  expect(await sender()).toBe(secretText(await get(SECRETS, 'second-key'), 'publicKey'));
  const configuration = await get(SECRETS, configSecretNameOf((await get(STATEFULSETS, 'box'))!.spec.template)!);
  const { q2tRelay } = JSON.parse(secretText(configuration, 'companion.json')!);
  expect(q2tRelay).toMatchObject({ listen: { port: 9101 }, forgottenKeys: [old] });
  const { serverConfigs } = JSON.parse(secretText(configuration, 'config.json')!);
  expect(serverConfigs[1]).toEqual({ app: 'Q2T', communicationType: 'REST', serverAddress: `unix:${q2tRelay.socket}` });
});
