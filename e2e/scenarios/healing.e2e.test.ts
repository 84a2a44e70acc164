import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getIfExists, kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, EXAMPLE, type Images } from '@quorum-operator/tools/demo/install.ts';
import { waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { BREAK_GLASS, declareEmergency, endEmergency } from '../src/scenario/break-glass.ts';
import {
  closingCheck,
  EXAMPLE_NETWORK,
  type FirstPayment,
  payFirstReference,
  testClosingCheck,
} from '../src/scenario/closing-check.ts';
import { confirmDeletion } from '../src/scenario/confirm-deletion.ts';
import { faultLine } from '../src/scenario/fault-line.ts';
import { callGeth } from '../src/scenario/geth-rpc.ts';
import { killValidatorUnderLoad } from '../src/scenario/kill-validator.ts';
import { quorum } from '../src/scenario/kubectl-quorum.ts';
import { onlyExample } from '../src/scenario/only-example.ts';
import { stopOperator } from '../src/scenario/operator-faults.ts';
import { hasCluster, hasGoQuorum, isLocal, openSharedCluster } from '../src/scenario/shared-cluster.ts';

interface Live {
  metadata: { name: string; uid: string; labels: Record<string, string>; resourceVersion?: string };
  // biome-ignore lint/suspicious/noExplicitAny: raw JSON of several kinds
  [field: string]: any;
}

const ORGANIZATION = 'charlie';
const NAMESPACE = `demo-${ORGANIZATION}`;
const NODE = `${ORGANIZATION}-validator`;
const MALLORY = { kind: 'User', name: 'mallory', apiGroup: 'rbac.authorization.k8s.io' };

describe.skipIf(!hasCluster())('self-healing after manual changes and faults', () => {
  let cluster: Cluster;
  let images: Images;
  let issuers: Map<string, Issuer>;
  let emergency: string[] = [];
  let firstPayment: FirstPayment | undefined;
  /** UID of the node's pod before the first manual addition. */
  let podSinceAdditions: string | undefined;

  const get = async (kind: string, name: string, namespace = NAMESPACE): Promise<Live | undefined> =>
    getIfExists<Live>(cluster, [kind, name, '-n', namespace]);
  const reasonOf = async (name: string, namespace = NAMESPACE) => {
    const node = await get('quorumnode', name, namespace);
    const ready = node?.status?.conditions?.find(({ type }: { type: string }) => type === 'Ready');
    return { reason: ready?.reason as string | undefined, message: String(ready?.message ?? '') };
  };
  const waitForReason = (name: string, namespace: string, reason: string, timeout = 120_000) =>
    expect.poll(async () => (await reasonOf(name, namespace)).reason, { timeout, interval: 1_000 }).toBe(reason);
  const ready = (timeoutSeconds = 240) => waitReady(cluster, consoleOutput(), timeoutSeconds);
  const podUid = async (name = `${NODE}-0`, namespace = NAMESPACE) => (await get('pod', name, namespace))?.metadata.uid;
  const kubectl = async (...args: string[]) => (await cluster.kubectl(args)).stdout;
  const validators = () => callGeth<string[]>(cluster, 'demo-alpha', 'alpha-validator-0', 'istanbul_getValidators');

  async function expectRecreated(kind: string, name: string, namespace: string, pods: string[]): Promise<void> {
    const uid = async () => (await get(kind, name, namespace))?.metadata.uid;
    const podUids = () => Promise.all(pods.map((pod) => podUid(pod, namespace)));
    const [before, running] = await Promise.all([uid(), podUids()]);
    expect(before).toBeDefined();
    await kubectl('delete', kind, name, '-n', namespace, '--wait=false', ...BREAK_GLASS);
    await expect.poll(async () => (await uid()) ?? before, { timeout: 60_000 }).not.toBe(before);
    expect(await podUids()).toEqual(running);
  }

  /** `patch` is a merge patch, or a JSON patch if it is an array. */
  async function expectReverted(kind: string, name: string, patch: object, field: (live: Live) => unknown) {
    const [before, pod] = [field((await get(kind, name))!), await podUid()];
    const type = Array.isArray(patch) ? 'json' : 'merge';
    await kubectl('patch', kind, name, '-n', NAMESPACE, '--type', type, '-p', JSON.stringify(patch), ...BREAK_GLASS);
    await expect.poll(async () => field((await get(kind, name))!), { timeout: 60_000, interval: 250 }).toEqual(before);
    expect(await podUid()).toBe(pod);
  }

  beforeAll(async () => {
    ({ cluster, images } = await openSharedCluster());
    issuers = await onlyExample(cluster);
    firstPayment = await payFirstReference(cluster, images, issuers.get('alpha')!, 'alpha-member');
    emergency = await declareEmergency(cluster, 'things are broken by hand, to see them heal');
  });
  afterAll(() => endEmergency(cluster, emergency));

  test.each([
    ['service', NODE],
    ['networkpolicy', NODE],
    ['networkpolicy', 'default-deny'],
    ['poddisruptionbudget', NODE],
    ['configmap', `${NODE}-peers`],
    ['configmap', 'demo-members'],
    ['configmap', 'organization-ca'],
    ['configmap', 'demo-genesis'],
    ['resourcequota', 'organization'],
    ['limitrange', 'organization'],
    ['rolebinding', 'quorum-operator'],
    ['secret', `${NODE}-tls`],
  ])('recreates a deleted %s %s without restarting the node', (kind, name) =>
    expectRecreated(kind, name, NAMESPACE, [`${NODE}-0`]),
  );

  test.each([
    ['service', 'alpha-tessera'],
    ['networkpolicy', 'alpha-tessera'],
    ['poddisruptionbudget', 'alpha-tessera'],
    ['service', 'alpha-signer'],
    ['service', 'alpha-signer-postgres'],
    ['networkpolicy', 'alpha-signer-postgres'],
    ['configmap', 'alpha-signer-postgres'],
    ['secret', 'alpha-signer-database-tls'],
  ])('recreates a deleted %s %s without restarting Tessera or the signer database', (kind, name) =>
    expectRecreated(kind, name, 'demo-alpha', ['alpha-tessera-0', 'alpha-signer-postgres-0']),
  );

  test.each<[string, string, object, (live: Live) => unknown]>([
    ['service', NODE, { spec: { selector: { app: 'mallory' } } }, ({ spec }) => spec.selector.app],
    ['networkpolicy', NODE, { spec: { ingress: [{}] } }, ({ spec }) => spec.ingress],
    ['poddisruptionbudget', NODE, { spec: { maxUnavailable: 1 } }, ({ spec }) => spec.maxUnavailable],
    [
      'configmap',
      `${NODE}-peers`,
      { data: { 'permissioned-nodes.json': '[]' } },
      ({ data }) => data['permissioned-nodes.json'],
    ],
    ['configmap', 'organization-ca', { data: { 'ca.crt': 'mine' } }, ({ data }) => data['ca.crt']],
    ['rolebinding', 'quorum-operator', { subjects: [] }, ({ subjects }) => subjects],
    [
      'statefulset',
      NODE,
      { spec: { template: { spec: { terminationGracePeriodSeconds: 1 } } } },
      ({ spec }) => spec.template.spec.terminationGracePeriodSeconds,
    ],
    [
      'service',
      NODE,
      { metadata: { labels: { 'quorum-operator.io/organization': 'mallory' } } },
      ({ metadata }) => metadata.labels['quorum-operator.io/organization'],
    ],
  ])('reverts an edit to %s %s (%#) without restarting the node', expectReverted);

  test.each<[string, string, object, (live: Live) => unknown]>([
    [
      'service',
      NODE,
      { op: 'add', path: '/spec/ports/-', value: { name: 'spy', port: 9999 } },
      ({ spec }) => spec.ports,
    ],
    ['networkpolicy', NODE, { op: 'add', path: '/spec/ingress/-', value: {} }, ({ spec }) => spec.ingress],
    [
      'statefulset',
      NODE,
      { op: 'add', path: '/spec/template/spec/containers/-', value: { name: 'spy', image: 'spy' } },
      ({ spec }) => spec.template.spec.containers,
    ],
    [
      'statefulset',
      NODE,
      { op: 'add', path: '/spec/template/spec/containers/0/env', value: [{ name: 'LD_PRELOAD', value: '/x' }] },
      ({ spec }) => spec.template.spec.containers,
    ],
    ['configmap', 'organization-ca', { op: 'add', path: '/data/more.crt', value: 'mine' }, ({ data }) => data],
    ['rolebinding', 'quorum-operator', { op: 'add', path: '/subjects/-', value: MALLORY }, ({ subjects }) => subjects],
  ])('removes a manual addition to %s %s (%#) without restarting the node', async (kind, name, patch, field) => {
    podSinceAdditions ??= await podUid();
    await expectReverted(kind, name, [patch], field);
  });

  test('does not restart the node later because of the manual additions', async () => {
    expect(podSinceAdditions).toBeDefined();
    await sleep(5_000); // A needless restart would happen in the next reconcile.
    expect(await podUid()).toBe(podSinceAdditions);
  });

  test('recreates a StatefulSet that was deleted without its pod, and keeps the pod', async () => {
    const [before, pod] = [await get('statefulset', NODE), await podUid()];
    await cluster.kubectl(['delete', 'statefulset', NODE, '-n', NAMESPACE, '--cascade=orphan']);
    await expect.poll(async () => (await get('statefulset', NODE))?.status?.readyReplicas, { timeout: 90_000 }).toBe(1);
    expect((await get('statefulset', NODE))?.metadata.uid).not.toBe(before!.metadata.uid);
    await sleep(10_000); // A needless restart would happen in the next reconcile.
    await ready();
    expect(await podUid()).toBe(pod);
  }, 600_000);

  test('recreates a deleted StatefulSet and its pod on the same volume', async () => {
    const [volume, pod] = [await get('persistentvolumeclaim', `data-${NODE}-0`), await podUid()];
    await kubectlWithin(cluster, 240, ['delete', 'statefulset', NODE, '-n', NAMESPACE, '--wait=true']);
    await expect.poll(async () => (await podUid()) ?? pod, { timeout: 240_000, interval: 1_000 }).not.toBe(pod);
    await ready();
    expect((await get('persistentvolumeclaim', `data-${NODE}-0`))?.metadata.uid).toBe(volume!.metadata.uid);
  }, 600_000);

  test('reports a pod that a quota rejects, until the quota is removed', async () => {
    const [member, namespace] = ['bravo-member', 'demo-bravo'];
    const kubectl = (...args: string[]) => cluster.kubectl([...args, '-n', namespace, ...BREAK_GLASS]);
    const applied = async () =>
      (await get('quorumnode', member, namespace))?.status.conditions.find(({ type }: Live) => type === 'Applied');
    await kubectl('create', 'quota', 'no-pods', '--hard=pods=0');
    try {
      await expect.poll(async () => (await get('quota', 'no-pods', namespace))?.status?.hard).toBeDefined();
      await kubectl('delete', 'pod', `${member}-0`);
      await expect
        .poll(applied, { timeout: 120_000, interval: 1_000 })
        .toMatchObject({ status: 'False', reason: 'PodRejected', message: expect.stringContaining('no-pods') });
      expect(await quorum(cluster, 'rollout', 'status')).toMatchObject({
        code: 1,
        stdout: expect.stringContaining('Blocked'),
      });
    } finally {
      await kubectl('delete', 'quota', 'no-pods');
    }
    await ready();
    expect(await applied()).toBeUndefined();
  }, 600_000);

  test('kubectl quorum status warns of stale status while no operator runs', async () => {
    const start = await stopOperator(cluster);
    try {
      expect((await quorum(cluster, 'status')).stdout).toMatch(/^.*stale.* Lease /);
    } finally {
      await start();
    }
    await ready();
    expect((await quorum(cluster, 'status')).stdout).not.toMatch(/stale.* Lease /);
  }, 600_000);

  test('reports a deleted node key instead of generating another, and recovers when it is restored', async () => {
    const [key, pod] = [await get('secret', `${NODE}-nodekey`), await podUid()];
    const { name, labels } = key!.metadata;
    try {
      await confirmDeletion(cluster, `secret/${name}`, NAMESPACE);
      await cluster.kubectl(['delete', 'secret', name, '-n', NAMESPACE]);
      await waitForReason(NODE, NAMESPACE, 'KeyLost');
      const conditions = (await get('quorumnode', NODE))!.status.conditions as { type: string; status: string }[];
      const stalled = { type: 'Stalled', status: 'True', reason: 'KeyLost' };
      expect(conditions).toContainEqual(expect.objectContaining(stalled));
      expect((await reasonOf(NODE)).message).toMatch(new RegExp(`${name} .*backup`));
      expect(await get('secret', name)).toBeUndefined();
      expect(await podUid()).toBe(pod);
    } finally {
      // The following tests need the key even if this one fails.
      await applyManifests(cluster, [{ ...key, metadata: { name, namespace: NAMESPACE, labels } }]);
    }
    await ready();
    expect(await podUid()).toBe(pod);
  }, 600_000);

  test.skipIf(!hasGoQuorum() || !isLocal())(
    'real GoQuorum (GOQUORUM_BIN) on a local cluster: a validator killed under load recovers, and no transaction is lost',
    async () => {
      const result = await killValidatorUnderLoad(cluster, images, issuers.get('alpha') as Issuer, 'delta');
      const { gap, sent, mined, seconds } = result;
      console.log(faultLine({ id: 'validator-killed', gap, lost: sent - mined, recovery: seconds }));
      expect(result).toMatchObject({ mined: result.sent, podCameBack: true });
      expect(result.blocksWhileDown).toBeGreaterThan(0);
      await ready();
    },
    420_000,
  );

  describe.skipIf(!hasGoQuorum() || !isLocal())(
    'real GoQuorum (GOQUORUM_BIN) on a local cluster: deleting one of four validators',
    () => {
      const namespace = 'demo-delta';
      const name = 'delta-validator';
      const proposals = async () =>
        Promise.all(
          ['alpha', 'bravo', 'charlie'].map((organization) =>
            callGeth<object>(cluster, `demo-${organization}`, `${organization}-validator-0`, 'istanbul_candidates'),
          ),
        );
      const keptUids = async () => [
        (await get('secret', `${name}-nodekey`, namespace))?.metadata.uid,
        (await get('persistentvolumeclaim', `data-${name}-0`, namespace))?.metadata.uid,
      ];
      let kept: (string | undefined)[];
      let address: string;

      test('keeps the validator running until the removal is confirmed, and shows the command', async () => {
        kept = await keptUids();
        address = (await get('quorumnode', name, namespace))!.status.address;
        await cluster.kubectl(['delete', 'quorumnode', name, '-n', namespace, '--wait=false']);
        await waitForReason(name, namespace, 'RemovalNeedsConfirmation');
        expect((await reasonOf(name, namespace)).message).toContain(
          `kubectl annotate quorumnode ${name} -n ${namespace} quorum-operator.io/confirm-removal=${name}`,
        );
        expect(await validators()).toContain(address);
        expect((await get('pod', `${name}-0`, namespace))?.status.phase).toBe('Running');
        expect(await proposals()).toEqual([{}, {}, {}]);
      });

      test('votes the validator out before stopping it once confirmed, and keeps its key and volume', async () => {
        await kubectl('annotate', 'quorumnode', name, '-n', namespace, `quorum-operator.io/confirm-removal=${name}`);
        await cluster.kubectl(['wait', 'quorumnode', name, '-n', namespace, '--for=delete', '--timeout=180s'], {
          timeoutMs: 200_000,
        });
        expect(await validators()).not.toContain(address);
        expect(await validators()).toHaveLength(3);
        expect(await proposals()).toEqual([{}, {}, {}]);
        expect(await keptUids()).toEqual(kept);
        const events = await kubectl(
          'get',
          'events',
          '-n',
          namespace,
          '--field-selector=reason=VotedOut',
          '-o',
          'name',
        );
        expect(events.trim()).not.toBe('');
      }, 300_000);

      test('votes the recreated validator in again with the same identity', async () => {
        await cluster.kubectl(['wait', 'pod', `${name}-0`, '-n', namespace, '--for=delete', '--timeout=240s'], {
          timeoutMs: 260_000,
        });
        await cluster.kubectl(['apply', '--server-side', '--field-manager=demo', '-f', EXAMPLE]);
        await ready(300);
        expect((await get('quorumnode', name, namespace))!.status.address).toBe(address);
        expect(await validators()).toHaveLength(4);
        expect(await validators()).toContain(address);
        expect(await proposals()).toEqual([{}, {}, {}]);
        expect(await keptUids()).toEqual(kept);
      }, 600_000);
    },
  );

  describe.skipIf(!hasGoQuorum() || !isLocal())(
    'real GoQuorum (GOQUORUM_BIN) on a local cluster: adding and removing a fifth validator',
    () => {
      const name = 'charlie-second';
      const annotateVoters = async (suffix: string) => {
        const annotation = `quorum-operator.io/withhold-votes${suffix}`;
        for (const voter of ['alpha', 'bravo'])
          await kubectl('annotate', 'quorumnode', `${voter}-validator`, '-n', `demo-${voter}`, annotation);
      };

      test('votes a declared validator in once enough organizations consent', async () => {
        const node = (await get('quorumnode', NODE))!;
        const metadata = { name, namespace: NAMESPACE };
        await applyManifests(cluster, [{ apiVersion: node.apiVersion, kind: node.kind, metadata, spec: node.spec }]);
        await waitForReason(name, NAMESPACE, 'Serving', 180_000);
        expect(await validators()).toHaveLength(4);
        await annotateVoters('=true');
        const declared = { organization: ORGANIZATION, node: name };
        const patch = JSON.stringify([{ op: 'add', path: '/spec/validators/-', value: declared }]);
        await kubectl('patch', 'consortium', 'demo', '--type=json', '-p', patch);
        await waitForReason(name, NAMESPACE, 'VotesMissing');
        expect((await reasonOf(name)).message).toMatch(/\b2 .*\(charlie, delta\).* 3 .*alpha, bravo/);
        await sleep(10_000); // Wait several blocks: two of four votes must not be enough.
        expect(await validators()).toHaveLength(4);
        await annotateVoters('-');
        await ready(120);
        expect(await validators()).toHaveLength(5);
      }, 480_000);

      test('votes a deleted validator out without confirmation when four remain', async () => {
        const consortium = (await get('consortium', 'demo'))!;
        const index = (consortium.spec.validators as { node: string }[]).findIndex(({ node }) => node === name);
        const patch = JSON.stringify([{ op: 'remove', path: `/spec/validators/${index}` }]);
        await cluster.kubectl(['patch', 'consortium', 'demo', '--type=json', '-p', patch]);
        await kubectlWithin(cluster, 120, ['delete', 'quorumnode', name, '-n', NAMESPACE, '--wait=true']);
        expect(await validators()).toHaveLength(4);
        expect(await get('secret', `${name}-nodekey`)).toBeDefined();
        await ready();
      }, 300_000);
    },
  );

  testClosingCheck(() => closingCheck(cluster, EXAMPLE_NETWORK, firstPayment));
});
