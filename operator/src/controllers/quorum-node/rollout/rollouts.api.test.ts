import { setTimeout as sleep } from 'node:timers/promises';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { RESTART_ANNOTATION } from '@quorum-operator/common/api/restart-request.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import { connect, type KubeClient } from '@quorum-operator/common/kube/client.ts';
import {
  CONTROLLERREVISIONS,
  LEASES,
  NODES,
  PERSISTENTVOLUMECLAIMS,
  PODDISRUPTIONBUDGETS,
  PODS,
  SECRETS,
  STATEFULSETS,
} from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { delayByDefault } from '@quorum-operator/common/test/delays.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { untilCached } from '../../../../test/kube/cached.ts';
import { objectsIn } from '../../../../test/kube/objects.ts';
import { shortenRequeues } from '../../../../test/kube/requeues.ts';
import { testClaim } from '../../../../test/quorum-node/claim.ts';
import { SealingGateways } from '../../../../test/rollout/sealing-gateways-fixture.ts';
import { applyDefaultAccount } from '../../../../test/workload/namespace-setup.ts';
import {
  podOf,
  prepareCluster,
  startOperator,
  type TestOperator,
  testConsortium,
  testMember,
} from '../../../../test/workload/operator-testing.ts';
import { ConsortiumLock, leaseName } from '../../../domain/rollout/consortium-lock.ts';
import { getCondition } from '../../../runtime/conditions.ts';
import { quorumNodeController } from '../controller.ts';

const unique = Date.now().toString(36);
const consortium = `ro${unique}`;
const namespace = `${consortium}-alpha`;
const operatorNamespace = `ro-operator-${unique}`;
const KUBE_NODE = `machine-${unique}`;
const VALIDATOR = 'alpha-validator';
const MEMBER = 'alpha-member';

const gateways = new SealingGateways();

let client: KubeClient;
let operator: TestOperator;

const { get, setStatus } = objectsIn(() => client, namespace);
const patch = (type: ResourceType, name: string, body: object) => client.patch(type, { namespace, name }, body);
const holder = async () => (await get(LEASES, leaseName(consortium), operatorNamespace))?.spec?.holderIdentity ?? '';
const ready = async (name: string) => getCondition((await get(QUORUMNODES, name))?.status?.conditions, 'Ready');
const waitForReason = (name: string, reason: string) =>
  until(
    async () => {
      const condition = await ready(name);
      return condition?.reason === reason ? condition : undefined;
    },
    `${name} has reason ${reason}`,
    40_000,
  );
const rolloutOf = async (name: string) => (await get(QUORUMNODES, name))?.status?.rollout;

const gateway = { name: 'door', ready: true, restartCount: 0, image: '', imageID: '', state: { running: {} } };
const running = { running: { startedAt: '2026-01-01T00:00:00Z' } };
const starting = { waiting: { reason: 'ContainerCreating' } };
const crashing = { waiting: { reason: 'ImagePullBackOff', message: 'Back-off pulling image "no:such"' } };

/** Stands in for the StatefulSet controller and the kubelet. */
async function createPod(name: string, geth: object, revision: string): Promise<void> {
  const pod = podOf((await get(STATEFULSETS, name))!);
  pod.metadata.labels = { ...pod.metadata.labels, 'controller-revision-hash': revision };
  pod.spec.nodeName = KUBE_NODE;
  pod.spec.terminationGracePeriodSeconds = 0;
  await client.create(PODS, pod);
  await podStatus(name, geth);
}

async function podStatus(name: string, geth: object): Promise<void> {
  await setStatus(PODS, `${name}-0`, {
    phase: 'Running',
    podIP: '192.0.2.1',
    conditions: [{ type: 'Ready', status: geth === running ? 'True' : 'False' }],
    initContainerStatuses: [gateway],
    containerStatuses: [{ ...gateway, name: 'geth', ready: geth === running, state: geth }],
  });
}

/** Stands in for the StatefulSet controller: records the current template as revision `updateRevision`. */
async function revision(name: string, updateRevision: string): Promise<void> {
  const statefulSet = (await get(STATEFULSETS, name))!;
  const key = { namespace, name: updateRevision };
  if (!(await client.get(CONTROLLERREVISIONS, key))) {
    await client.create(CONTROLLERREVISIONS, {
      apiVersion: 'apps/v1',
      kind: 'ControllerRevision',
      metadata: { ...key, labels: { [labels.instance]: name } },
      data: { spec: { template: { $patch: 'replace', ...statefulSet.spec.template } } },
      revision: 1,
    });
  }
  const observedGeneration = statefulSet.metadata.generation;
  await setStatus(STATEFULSETS, name, { observedGeneration, updateRevision, replicas: 1 });
}

const imageOf = async (name: string) => (await get(STATEFULSETS, name))?.spec?.template.spec.containers[0]?.image;

const requestImage = (name: string, image: string) => patch(QUORUMNODES, name, { spec: { image } });

/** Waits until the node's turn puts the new image in its StatefulSet, then records the revision. */
async function getsImage(name: string, image: string, revisionName: string): Promise<void> {
  await until(async () => (await imageOf(name)) === image, `the StatefulSet of ${name} has image ${image}`, 30_000);
  await revision(name, revisionName);
}

async function setImage(name: string, image: string, revisionName: string): Promise<void> {
  await requestImage(name, image);
  await getsImage(name, image, revisionName);
}

/** Waits for the operator's cache, because changes to different kinds can reach it in any order. */
async function setPaused(paused: boolean): Promise<void> {
  await client.patch(CONSORTIUMS, { name: consortium }, { spec: { rollout: { paused } } });
  const cached = () => operator.deps.informers.of(CONSORTIUMS).get({ name: consortium });
  await until(async () => cached()?.spec.rollout?.paused === paused, `the operator sees paused: ${paused}`);
}

delayByDefault();
shortenRequeues();

beforeAll(async () => {
  client = await prepareCluster(apiServer().kubeconfig, operatorNamespace);
  await client.create(NODES, { apiVersion: 'v1', kind: 'Node', metadata: { name: KUBE_NODE } });
  operator = await startOperator(apiServer().kubeconfig, operatorNamespace, [quorumNodeController], gateways);
  await client.create(CONSORTIUMS, testConsortium(consortium));
  const nodeKey = { namespace, name: `${VALIDATOR}-nodekey` };
  await until(() => client.get(SECRETS, nodeKey), 'the Consortium has prepared the namespace');
  await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', VALIDATOR, { role: 'Validator' }));
  await client.create(QUORUMNODES, testMember(consortium, 'QuorumNode', MEMBER, { role: 'Member' }));
  await until(async () => {
    const statefulSets = await Promise.all([VALIDATOR, MEMBER].map((name) => get(STATEFULSETS, name)));
    return statefulSets.every((one) => one !== undefined);
  }, 'both StatefulSets exist');
  await applyDefaultAccount(client, namespace);
  const address = async () => (await get(QUORUMNODES, VALIDATOR))?.status?.address;
  gateways.own = (await until(address, 'the validator has an address')).toLowerCase();
  for (const name of [VALIDATOR, MEMBER]) {
    await revision(name, `${name}-one`);
    await createPod(name, running, `${name}-one`);
    await waitForReason(name, 'Serving');
  }
});

afterAll(async () => {
  await operator.stop();
  await client.close();
});

describe("a consortium's rollout lock", () => {
  const locks = () =>
    [0, 1].map(
      () => new ConsortiumLock(connect({ kubeconfig: apiServer().kubeconfig }), operatorNamespace, () => new Date()),
    );
  const request = (node: string) => ({ node, pod: 'pod-1', purpose: 'Restart' as const });

  it('has one holder under concurrent requests, and outlives the process that took it', async () => {
    const [one, two] = locks() as [ConsortiumLock, ConsortiumLock];
    const taken = await Promise.all([one.take('race', request('a/x')), two.take('race', request('b/y'))]);
    expect(taken.filter(Boolean)).toHaveLength(1);
    const winner = taken[0] ? 'a/x' : 'b/y';
    const [third] = locks() as [ConsortiumLock, ConsortiumLock];
    expect(await third.holder('race')).toMatchObject({ node: winner, pod: 'pod-1' });
    const loser = taken[0] ? 'b/y' : 'a/x';
    expect(await third.take('race', request(loser))).toBe(false);
    await third.countFrom('race', winner, 17);
    const [fourth] = locks() as [ConsortiumLock, ConsortiumLock];
    expect(await fourth.holder('race')).toMatchObject({ fromBlock: 17 });
    await fourth.release('race', loser);
    expect((await locks()[0]!.holder('race'))?.node).toBe(winner);
    await fourth.release('race', winner);
    expect(await locks()[0]!.take('race', request(loser))).toBe(true);
  });

  it.each(['new', 'ownerless'])('makes the Consortium the owner of a Lease that is %s', async (name) => {
    const [earlier, lock] = locks() as [ConsortiumLock, ConsortiumLock];
    if (name === 'ownerless') await earlier.take(name, request('a/x'));
    await lock.bindTo({ ...testConsortium(name), metadata: { name, uid: 'uid' } });
    if (name === 'new') await lock.take(name, request('a/x'));
    expect(await get(LEASES, leaseName(name), operatorNamespace)).toMatchObject({
      metadata: { ownerReferences: [{ kind: 'Consortium', name, uid: 'uid' }] },
      spec: { holderIdentity: 'a/x' },
    });
  });

  it('can be taken over only by naming its current holder', async () => {
    const [one, two] = locks() as [ConsortiumLock, ConsortiumLock];
    await one.take('gone', request('a/x'));
    const before = await one.holder('gone');
    expect(await two.take('gone', request('b/y'), { ...before!, node: 'c/z' })).toBe(false);
    expect(await two.take('gone', request('b/y'), before)).toBe(true);
  });
});

describe('a rollout', () => {
  it('stops the member first, and the validator only when the member is back', async () => {
    await setPaused(true);
    for (const name of [VALIDATOR, MEMBER]) await requestImage(name, 'test.local/quorum:2');
    for (const name of [VALIDATOR, MEMBER]) await waitForReason(name, 'RolloutPaused');
    await setPaused(false);
    await getsImage(MEMBER, 'test.local/quorum:2', `${MEMBER}-two`);
    await until(async () => (await get(PODS, `${MEMBER}-0`)) === undefined, 'the member is stopped');
    expect(await holder()).toBe(`${namespace}/${MEMBER}`);
    expect(await get(PODS, `${VALIDATOR}-0`)).toBeDefined();
    expect(await imageOf(VALIDATOR)).toBe('test.local/quorum:1');
    await createPod(MEMBER, running, `${MEMBER}-two`);
    await waitForReason(MEMBER, 'Serving');
    expect(await rolloutOf(MEMBER)).toMatchObject({ phase: 'Complete', goodRevision: `${MEMBER}-two` });
    await getsImage(VALIDATOR, 'test.local/quorum:2', `${VALIDATOR}-two`);
    await until(async () => (await get(PODS, `${VALIDATOR}-0`)) === undefined, 'the validator is stopped', 30_000);
  });

  it('a restarted operator completes the rollout', async () => {
    await operator.stop();
    operator = await startOperator(apiServer().kubeconfig, operatorNamespace, [quorumNodeController], gateways);
    expect(await holder()).toBe(`${namespace}/${VALIDATOR}`);
    await createPod(VALIDATOR, running, `${VALIDATOR}-two`);
    await waitForReason(VALIDATOR, 'Serving');
    expect(await holder()).toBe('');
  });

  it('waits while another validator is not proposing, and reports a pause', async () => {
    gateways.silent = '0xd';
    await requestImage(VALIDATOR, 'test.local/quorum:3');
    expect((await waitForReason(VALIDATOR, 'RolloutWaiting')).message).toContain('0xd');
    await setPaused(true);
    expect((await waitForReason(VALIDATOR, 'RolloutPaused')).message).toContain(`Consortium ${consortium}`);
    expect(await rolloutOf(VALIDATOR)).toMatchObject({ phase: 'Paused' });
    await setPaused(false);
    await waitForReason(VALIDATOR, 'RolloutWaiting');
  });

  it('waits for its turn when other validators run in another cluster', async () => {
    const { organizations } = (await client.get(CONSORTIUMS, { name: consortium }))!.spec;
    const enodes = [`enode://${'ab'.repeat(64)}@192.0.2.9:30303`];
    const remote = { name: 'echo', hosted: false, remote: { enodes } };
    // Makes the recent blocks too old to belong to the current turn.
    gateways.periodSeconds = 60;
    await client.patch(CONSORTIUMS, { name: consortium }, { spec: { organizations: [...organizations, remote] } });
    // A reconcile that began with the earlier Consortium would restart the validator as soon as 0xd proposes.
    await setPaused(true);
    await waitForReason(VALIDATOR, 'RolloutPaused');
    gateways.silent = '';
    await setPaused(false);
    await until(
      async () => (await ready(VALIDATOR))?.message.includes('UTC'),
      'the validator reports waiting for its turn',
      30_000,
    );
    expect((await rolloutOf(VALIDATOR))?.message).toMatch(/\d\d:\d\d:\d\d to \d\d:\d\d:\d\d UTC/);
    expect(await imageOf(VALIDATOR)).toBe('test.local/quorum:2');
    gateways.silent = '0xd';
    await until(
      async () => (await ready(VALIDATOR))?.message.includes('0xd'),
      'the validator reports waiting for 0xd',
      30_000,
    );
    await client.patch(CONSORTIUMS, { name: consortium }, { spec: { organizations } });
    gateways.periodSeconds = 2;
  });

  it('recreates a pod that is lost before its turn with the previous image', async () => {
    await client.delete(PODS, { namespace, name: `${VALIDATOR}-0` });
    await waitForReason(VALIDATOR, 'PodStarting');
    expect(await imageOf(VALIDATOR)).toBe('test.local/quorum:2');
    await createPod(VALIDATOR, starting, `${VALIDATOR}-two`);
    const { uid } = (await get(PODS, `${VALIDATOR}-0`))!.metadata;
    await sleep(3_000); // long enough for a reconcile to replace the pod
    expect((await get(PODS, `${VALIDATOR}-0`))?.metadata.uid).toBe(uid);
    await podStatus(VALIDATOR, running);
    expect((await waitForReason(VALIDATOR, 'RolloutWaiting')).message).toContain('0xd');
    expect(await imageOf(VALIDATOR)).toBe('test.local/quorum:2');
  });

  it('updates a failing node without waiting for its turn', async () => {
    await podStatus(VALIDATOR, crashing);
    await getsImage(VALIDATOR, 'test.local/quorum:3', `${VALIDATOR}-three`);
    await until(async () => (await get(PODS, `${VALIDATOR}-0`)) === undefined, 'the validator is stopped', 30_000);
    await createPod(VALIDATOR, running, `${VALIDATOR}-three`);
    await waitForReason(VALIDATOR, 'Serving');
    gateways.silent = '';
  });

  it('stalls at the first node that fails, and leaves the other nodes unchanged', async () => {
    await setPaused(true);
    for (const name of [VALIDATOR, MEMBER]) await requestImage(name, 'no:such');
    for (const name of [VALIDATOR, MEMBER]) await waitForReason(name, 'RolloutPaused');
    await setPaused(false);
    await getsImage(MEMBER, 'no:such', `${MEMBER}-bad`);
    await until(async () => (await get(PODS, `${MEMBER}-0`)) === undefined, 'the member is stopped');
    await createPod(MEMBER, crashing, `${MEMBER}-bad`);
    expect((await waitForReason(MEMBER, 'RolloutFailed')).message).toContain('no:such');
    const conditions = (await get(QUORUMNODES, MEMBER))?.status?.conditions;
    expect(getCondition(conditions, 'Stalled')).toMatchObject({ status: 'True', reason: 'RolloutFailed' });
    await until(
      async () => (await ready(VALIDATOR))?.message.includes(`member ${MEMBER} failed`),
      'the validator reports the failed member',
      30_000,
    );
    expect(await imageOf(VALIDATOR)).toBe('test.local/quorum:3');
    expect(await get(PODS, `${VALIDATOR}-0`)).toBeDefined();
  });

  it('reverts a validator whose pod was recreated with the image that failed on another node', async () => {
    await client.delete(PODS, { namespace, name: `${VALIDATOR}-0` });
    await createPod(VALIDATOR, crashing, `${VALIDATOR}-bad`);
    await until(
      async () => (await get(PODS, `${VALIDATOR}-0`)) === undefined,
      'the pod with the failed image is gone',
      30_000,
    );
    await createPod(VALIDATOR, running, `${VALIDATOR}-three`);
    const { message } = await waitForReason(VALIDATOR, 'RolloutWaiting');
    expect(message).toContain(`member ${MEMBER} failed`);
    expect(await imageOf(VALIDATOR)).toBe('test.local/quorum:3');
  });

  it('rolls back with onFailure RollBack, and reports the failure until the spec changes', async () => {
    await patch(QUORUMNODES, MEMBER, { spec: { rollout: { onFailure: 'RollBack' } } });
    await until(
      async () => {
        const { template } = (await get(STATEFULSETS, MEMBER))!.spec;
        return template.spec.containers[0]?.image === 'test.local/quorum:2';
      },
      'the StatefulSet has the previous template',
      30_000,
    );
    await revision(MEMBER, `${MEMBER}-two`);
    await until(async () => (await get(PODS, `${MEMBER}-0`)) === undefined, 'the pod that failed is gone', 30_000);
    await createPod(MEMBER, running, `${MEMBER}-two`);
    await until(async () => (await holder()) === '', 'the lock is released', 40_000);
    expect((await waitForReason(MEMBER, 'RolledBack')).message).toContain('no:such');
    expect(await rolloutOf(MEMBER)).toMatchObject({ phase: 'RolledBack', goodRevision: `${MEMBER}-two` });
    expect((await ready(VALIDATOR))?.reason).toBe('RolloutWaiting');
    await setImage(VALIDATOR, 'test.local/quorum:3', `${VALIDATOR}-three`);
    await waitForReason(VALIDATOR, 'Serving');
    await setImage(MEMBER, 'test.local/quorum:3', `${MEMBER}-three`);
    await until(async () => (await get(PODS, `${MEMBER}-0`)) === undefined, 'the next change is tried', 30_000);
    await createPod(MEMBER, running, `${MEMBER}-three`);
    await waitForReason(MEMBER, 'Serving');
  });
});

describe('a restart request', () => {
  const uidOf = async (name: string) => (await get(PODS, `${name}-0`))?.metadata.uid;
  const request = (name: string, uid: string | null | undefined) =>
    patch(QUORUMNODES, name, { metadata: { annotations: { [RESTART_ANNOTATION]: uid } } });
  const stopped = (name: string) => until(async () => !(await uidOf(name)), `${name} is stopped`, 30_000);

  it('waits while another validator is not proposing, and can be withdrawn', async () => {
    await until(async () => (await holder()) === '', 'the lock is released', 40_000);
    gateways.silent = '0xd';
    const uid = await uidOf(VALIDATOR);
    await request(VALIDATOR, uid);
    expect((await waitForReason(VALIDATOR, 'RolloutWaiting')).message).toContain('0xd');
    await request(VALIDATOR, null);
    await waitForReason(VALIDATOR, 'Serving');
    expect(await uidOf(VALIDATOR)).toBe(uid);
    gateways.silent = '';
  });

  it('restarts one node at a time, once, and leaves the template unchanged', async () => {
    const { generation } = (await get(STATEFULSETS, MEMBER))!.metadata;
    await request(MEMBER, await uidOf(MEMBER));
    await stopped(MEMBER);
    await request(VALIDATOR, await uidOf(VALIDATOR));
    expect((await waitForReason(VALIDATOR, 'RolloutWaiting')).message).toContain(MEMBER);
    await createPod(MEMBER, running, `${MEMBER}-three`);
    await stopped(VALIDATOR);
    await createPod(VALIDATOR, running, `${VALIDATOR}-three`);
    for (const name of [MEMBER, VALIDATOR]) await waitForReason(name, 'Serving');
    expect((await get(STATEFULSETS, MEMBER))!.metadata.generation).toBe(generation);
  });

  it('replaces a pod that failed after the previous request', async () => {
    await request(MEMBER, await uidOf(MEMBER));
    await stopped(MEMBER);
    await createPod(MEMBER, crashing, `${MEMBER}-three`);
    await waitForReason(MEMBER, 'RolloutFailed');
    await request(MEMBER, await uidOf(MEMBER));
    await stopped(MEMBER);
    await createPod(MEMBER, running, `${MEMBER}-three`);
    await waitForReason(MEMBER, 'Serving');
    expect((await rolloutOf(MEMBER))?.failed).toBeUndefined();
  });
});

describe('a member with a higher memory limit', () => {
  const claim = `data-${MEMBER}-0`;
  const memory = async () =>
    (await get(STATEFULSETS, MEMBER))?.spec.template.spec.containers[0]?.resources?.limits?.memory;

  it('keeps its pod while its claim is Terminating', async () => {
    await client.create(PERSISTENTVOLUMECLAIMS, testClaim(consortium, MEMBER, claim));
    await client.delete(PERSISTENTVOLUMECLAIMS, { namespace, name: claim });
    const rollout = { onFailure: 'RollBack', progressDeadlineSeconds: 60 };
    await patch(QUORUMNODES, MEMBER, { spec: { rollout, resources: { limits: { memory: '64Gi' } } } });
    await until(async () => (await memory()) === '64Gi', 'the template has the new limit');
    await revision(MEMBER, `${MEMBER}-large`);
    expect((await waitForReason(MEMBER, 'RolloutWaiting')).message).toContain(claim);
    const { conditions } = (await get(QUORUMNODES, MEMBER))!.status!;
    expect(getCondition(conditions, 'VolumesRetained')?.reason).toBe('VolumeTerminating');
    expect(await get(PODS, `${MEMBER}-0`)).toBeDefined();
    await patch(PERSISTENTVOLUMECLAIMS, claim, { metadata: { finalizers: null } });
  });

  it('is rolled back if no pod appears by the deadline, and lets other nodes restart', async () => {
    await until(async () => !(await get(PODS, `${MEMBER}-0`)), 'the pod is stopped', 30_000);
    await operator.stop();
    const lease = { namespace: operatorNamespace, name: leaseName(consortium) };
    await client.patch(LEASES, lease, { spec: { acquireTime: '2026-01-01T00:00:00.000000Z' } });
    operator = await startOperator(apiServer().kubeconfig, operatorNamespace, [quorumNodeController], gateways);
    await until(async () => (await memory()) !== '64Gi', 'the template is restored', 60_000);
    await revision(MEMBER, `${MEMBER}-three`);
    await until(async () => (await holder()) === '', 'the lock is released');
    await createPod(MEMBER, running, `${MEMBER}-three`);
    await waitForReason(MEMBER, 'RolledBack');

    const { uid } = (await get(PODS, `${VALIDATOR}-0`))!.metadata;
    await patch(QUORUMNODES, VALIDATOR, { metadata: { annotations: { [RESTART_ANNOTATION]: uid } } });
    await until(async () => !(await get(PODS, `${VALIDATOR}-0`)), 'the validator restarts', 30_000);
    await createPod(VALIDATOR, running, `${VALIDATOR}-three`);
    await patch(QUORUMNODES, MEMBER, { spec: { resources: null } });
    await until(async () => {
      await revision(MEMBER, `${MEMBER}-three`);
      return (await ready(MEMBER))?.reason === 'Serving';
    }, 'the member serves');
    await waitForReason(VALIDATOR, 'Serving');
  }, 120_000);
});

describe('a cordoned Kubernetes node', () => {
  const allowed = async (name: string) => (await get(PODDISRUPTIONBUDGETS, name))?.spec.maxUnavailable;

  it('opens one disruption budget at a time', async () => {
    await client.patch(NODES, { name: KUBE_NODE }, { spec: { unschedulable: true } });
    const opened = await until(
      async () =>
        (await Promise.all([VALIDATOR, MEMBER].map(async (name) => ((await allowed(name)) === 1 ? name : '')))).find(
          Boolean,
        ),
      'a budget is open',
      30_000,
    );
    const other = opened === VALIDATOR ? MEMBER : VALIDATOR;
    expect(await allowed(other)).toBe(0);
    expect(await holder()).toBe(`${namespace}/${opened}`);
    expect((await ready(opened))?.status).toBe('True');
    // Stands in for the eviction of a drain.
    await client.delete(PODS, { namespace, name: `${opened}-0` });
    await until(async () => (await allowed(opened)) === 0, 'the budget is closed');
    expect(await allowed(other)).toBe(0);
    await client.patch(NODES, { name: KUBE_NODE }, { spec: { unschedulable: false } });
    await untilCached(operator, NODES, { name: KUBE_NODE });
    await createPod(opened, running, `${opened}-three`);
    await waitForReason(opened, 'Serving');
    await until(async () => (await holder()) === '', 'the lock is released', 40_000);
    expect(await allowed(other)).toBe(0);
  });

  it("opens a validator's budget on a Karpenter taint, and closes it before releasing the lock when another stops proposing", async () => {
    await client.patch(
      NODES,
      { name: KUBE_NODE },
      { spec: { taints: [{ key: 'karpenter.sh/disrupted', effect: 'NoSchedule' }] } },
    );
    await until(async () => (await allowed(VALIDATOR)) === 1, "the validator's budget is open", 60_000);
    gateways.silent = '0xd';
    await until(async () => (await holder()) !== `${namespace}/${VALIDATOR}`, 'the lock is released', 30_000);
    expect(await allowed(VALIDATOR)).toBe(0);
    gateways.silent = '';
    await client.patch(NODES, { name: KUBE_NODE }, { spec: { taints: null } });
  });

  it.runIf(process.env.QUORUM_NIGHTLY === '1')(
    'reopens an unused budget soon on a node that Karpenter removes (QUORUM_NIGHTLY=1)',
    async () => {
      await client.patch(
        NODES,
        { name: KUBE_NODE },
        { spec: { taints: [{ key: 'karpenter.sh/disrupted', effect: 'NoSchedule' }] } },
      );
      // After a plain cordon, the second opening would take three minutes.
      for (const expected of [1, 0, 1]) {
        await until(async () => (await allowed(VALIDATOR)) === expected, `the budget allows ${expected}`, 90_000);
      }
      await client.patch(NODES, { name: KUBE_NODE }, { spec: { taints: null } });
    },
    280_000,
  );
});
