/** Ordinary kubectl commands that must not cost a network its chain, or make its status untrue. */
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { closingCheck, testClosingCheck } from '../src/scenario/closing-check.ts';
import { quorum } from '../src/scenario/kubectl-quorum.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { hasGoQuorum, openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';
import {
  blockNumber,
  callNode,
  consortium,
  createNamespace,
  namespaceOf,
  validator,
  waitForNodesReady,
} from '../src/scenario/small-network.ts';

const NETWORK = { name: 'mistakes', organization: 'alpha' };
const namespace = namespaceOf(NETWORK);
const POLL = { timeout: 180_000, interval: 1_000 };

const node = (name: string, spec: object = {}) => validator(NETWORK, name, { deletionPolicy: 'Delete', ...spec });
const declaring = (...nodes: string[]) =>
  consortium(NETWORK, {
    chainId: 83247,
    genesis: { create: {} },
    organizations: [{ name: 'alpha' }],
    validators: nodes.map((name) => ({ organization: 'alpha', node: name })),
  });

describe.skipIf(!runsSlowScenarios() || !hasGoQuorum())(
  'mistakes with kubectl (nightly, GOQUORUM_BIN)',
  { timeout: 480_000 },
  () => {
    let cluster: Cluster;

    const kubectl = async (...args: string[]): Promise<string> =>
      (await cluster.kubectl([...args, '-n', namespace], { timeoutMs: 200_000 })).stdout;
    const patch = (name: string, spec: object) =>
      kubectl('patch', 'quorumnode', name, '--type=merge', '-p', JSON.stringify({ spec }));
    const annotate = (name: string, annotation: string) =>
      kubectl('annotate', 'quorumnode', name, `quorum-operator.io/${annotation}`, '--overwrite');
    const uidOf = (object: string) => kubectl('get', object, '--ignore-not-found', '-o', 'jsonpath={.metadata.uid}');
    const statusOf = async (name: string) =>
      (JSON.parse(await kubectl('get', 'quorumnode', name, '-o', 'json')) as QuorumNode).status;
    const reports = (name: string, reason: string, message = '') =>
      expect
        .poll(async () => (await statusOf(name))?.conditions?.find(({ type }) => type === 'Ready'), POLL)
        .toMatchObject({ reason, message: expect.stringContaining(message) });
    const disappear = (...objects: string[]) =>
      expect.poll(() => kubectl('get', ...objects, '--ignore-not-found', '-o', 'name'), POLL).toBe('');
    const lease = async (path: string): Promise<string> =>
      getField(
        cluster,
        ['leases', '-A', `--field-selector=metadata.name=rollout-${NETWORK.name}`],
        `{.items[*]${path}}`,
      );
    const firstBlock = async (name: string) =>
      (await callNode<{ hash: string }>(cluster, NETWORK, name, 'eth_getBlockByNumber', ['0x1', false])).hash;

    async function sealsAlone(name: string): Promise<void> {
      const head = () => blockNumber(cluster, NETWORK, name);
      const from = await head();
      await expect.poll(head, POLL).toBeGreaterThan(from + 2);
      const set = await callNode(cluster, NETWORK, name, 'istanbul_getValidators', ['latest']);
      expect(set).toEqual([(await statusOf(name))?.address?.toLowerCase()]);
    }

    beforeAll(async () => {
      ({ cluster } = await openSharedCluster());
      await removeNetworks(cluster);
      await createNamespace(cluster, NETWORK);
      await applyManifests(cluster, [declaring('v'), node('v')]);
      await waitForNodesReady(cluster, NETWORK, ['v']);
    });
    afterAll(() => cluster && removeNetworks(cluster));

    test('the only validator is not voted out, and comes back with its chain despite deletionPolicy Delete', async () => {
      const hash = await firstBlock('v');
      await kubectl('delete', 'quorumnode', 'v', '--wait=false');
      await annotate('v', 'confirm-removal=v');
      await reports('v', 'RemovalNeedsConfirmation', 'confirm-removal=force');
      await sealsAlone('v');

      const pod = await uidOf('pod/v-0');
      await annotate('v', 'confirm-removal=force');
      await kubectl('wait', '--for=delete', 'quorumnode/v', '--timeout=5m');
      await applyManifests(cluster, [node('v')]);
      await expect.poll(async () => [pod, ''].includes(await uidOf('pod/v-0')), POLL).toBe(false);
      await waitForNodesReady(cluster, NETWORK, ['v']);
      await sealsAlone('v');
      expect(await firstBlock('v')).toBe(hash);
    });

    test.each(['orphan', 'background'])(
      'the only validator keeps its chain in replace --force --cascade=%s',
      async (cascade) => {
        const [hash, pod] = [await firstBlock('v'), await uidOf('pod/v-0')];
        const options = { input: JSON.stringify(node('v')), timeoutMs: 200_000 };
        await Promise.all([
          cluster.kubectl(['replace', '--force', `--cascade=${cascade}`, '-f', '-'], options),
          reports('v', 'RemovalNeedsConfirmation')
            .then(() => sealsAlone('v'))
            .then(() => annotate('v', 'confirm-removal=force')),
        ]);
        await waitForNodesReady(cluster, NETWORK, ['v']);
        await expect.poll(() => firstBlock('v'), POLL).toBe(hash);
        await sealsAlone('v');
        if (cascade === 'orphan') expect(await uidOf('pod/v-0')).toBe(pod);
      },
    );

    test('a validator that was deleted in the foreground returns, and hands the chain to its replacement', async () => {
      const [hash, pod] = [await firstBlock('v'), await uidOf('pod/v-0')];
      // With this finalizer, a deletion that names no cascade runs in the foreground.
      await kubectl(
        'patch',
        'quorumnode',
        'v',
        '--type=json',
        '-p',
        '[{"op":"add","path":"/metadata/finalizers/-","value":"foregroundDeletion"}]',
      );
      await kubectl('delete', '--raw', `/apis/quorum-operator.io/v1alpha1/namespaces/${namespace}/quorumnodes/v`);
      await expect.poll(async () => [pod, ''].includes(await uidOf('pod/v-0')), POLL).toBe(false);
      await reports('v', 'RemovalNeedsConfirmation');

      await applyManifests(cluster, [node('w')]);
      await waitForNodesReady(cluster, NETWORK, ['w']);
      await annotate('w', 'confirm-joining=w');
      await applyManifests(cluster, [declaring('w')]);
      await annotate('v', 'confirm-removal=v');
      await disappear('quorumnode/v', 'secret/v-nodekey', 'service/v-p2p', 'pvc/data-v-0');
      await sealsAlone('w');
      expect(await firstBlock('w')).toBe(hash);
    });

    test('memory above a quota is rolled back at the deadline, and frees the lock', async () => {
      const {
        apiVersion,
        spec: { consortiumRef, organization, environment },
      } = node('m');
      const signer = {
        apiVersion,
        kind: 'HsmSigner',
        metadata: { name: 'signer', namespace },
        spec: {
          consortiumRef,
          organization,
          environment,
          issuers: [
            {
              issuer: 'https://kubernetes.default.svc.cluster.local',
              kubernetes: {},
              grants: [{ subjects: [`system:serviceaccount:${namespace}:default`], scopes: ['rpc://eth_*'] }],
            },
          ],
        },
      };
      const rollout = { onFailure: 'RollBack', progressDeadlineSeconds: 60 };
      await applyManifests(cluster, [signer, node('m', { role: 'Member', signerRef: { name: 'signer' }, rollout })]);
      await waitForNodesReady(cluster, NETWORK, ['m']);
      await kubectl('create', 'quota', 'memory', '--hard=limits.memory=32Gi');
      await patch('m', { resources: { limits: { memory: '64Gi' } } });
      await reports('m', 'RolledBack', 'progressDeadlineSeconds');
      await expect.poll(() => lease('.spec.holderIdentity'), POLL).toBe('');
      await expect.poll(() => blockNumber(cluster, NETWORK, 'm'), POLL).toBeGreaterThan(0);
    });

    test('a deleted StatefulSet comes back with its claim despite deletionPolicy Delete', async () => {
      const claim = await uidOf('pvc/data-m-0');
      await kubectl('delete', 'statefulset', 'm', '--cascade=foreground');
      await reports('m', 'RolledBack', 'StatefulSet with');
      await patch('m', { resources: null });
      await waitForNodesReady(cluster, NETWORK, ['m']);
      expect(await uidOf('pvc/data-m-0')).toBe(claim);
    });

    test('deletionPolicy Delete removes all that a member has', async () => {
      const objects = ['secret/m-nodekey', 'service/m-p2p', 'pvc/data-m-0', 'pvc/m-signer-database'];
      await kubectl('get', ...objects);
      await kubectl('delete', 'quorumnode', 'm');
      await disappear(...objects);
    });

    testClosingCheck(() => closingCheck(cluster, NETWORK));

    test('a Terminating claim holds a rollout, and after a manual restart the lower head is reported and nothing is sealed', async () => {
      const pod = await uidOf('pod/w-0');
      await annotate('w', 'allow-halt=true');
      await kubectl('delete', 'pvc', 'data-w-0', '--wait=false');
      await patch('w', { logging: { verbosity: 4 } });
      await reports('w', 'RolloutWaiting', 'data-w-0');
      expect((await quorum(cluster, 'status')).stdout).toContain('VolumeTerminating');
      await sealsAlone('w');
      expect(await uidOf('pod/w-0')).toBe(pod);

      await kubectl('delete', 'pod', 'w-0');
      await expect
        .poll(async () => (await statusOf('w'))?.lastStop, POLL)
        .toMatchObject({ graceful: true, headVerified: false });
      await expect
        .poll(
          () => kubectl('get', 'events', '--field-selector=reason=HeadLost,involvedObject.name=w', '-o', 'name'),
          POLL,
        )
        .not.toBe('');
      await reports('w', 'SealingHeld', 'confirm-lost-blocks');
      expect(await blockNumber(cluster, NETWORK, 'w')).toBe(0);
    });

    test('the rollout Lease is deleted with its Consortium', async () => {
      expect(await lease('.metadata.name')).not.toBe('');
      await kubectl('delete', 'consortium', NETWORK.name);
      await expect.poll(() => lease('.metadata.name'), POLL).toBe('');
    });
  },
);

describe.skipIf(!runsSlowScenarios() || !hasGoQuorum())(
  'mistakes in the Consortium of four validators (nightly, GOQUORUM_BIN)',
  { timeout: 480_000 },
  () => {
    const validators = ['a', 'b', 'c', 'd'];
    let cluster: Cluster;

    const kubectl = async (...args: string[]): Promise<string> =>
      (await cluster.kubectl([...args, '-n', namespace], { timeoutMs: 200_000 })).stdout;
    const patch = (spec: object) =>
      kubectl('patch', 'consortium', NETWORK.name, '--type=merge', '-p', JSON.stringify({ spec }));
    const statusOf = async () =>
      (JSON.parse(await kubectl('get', 'consortium', NETWORK.name, '-o', 'json')) as Consortium).status;
    const reasonOf = (object: string) =>
      kubectl('get', object, '-o', 'jsonpath={.status.conditions[?(@.type=="Ready")].reason}');
    const watch = () => quorum(cluster, 'rollout', 'status', NETWORK.name, '--watch', '--timeout=4m');

    beforeAll(async () => {
      ({ cluster } = await openSharedCluster());
      await removeNetworks(cluster);
      await createNamespace(cluster, NETWORK);
      await applyManifests(cluster, [declaring(...validators), ...validators.map((name) => validator(NETWORK, name))]);
      await waitForNodesReady(cluster, NETWORK, validators);
    });
    afterAll(() => cluster && removeNetworks(cluster));

    test('a validator that loses only its entry goes on sealing, and is counted and reported', async () => {
      await applyManifests(cluster, [declaring('a', 'b', 'c')]);
      await expect.poll(() => reasonOf(`consortium/${NETWORK.name}`), POLL).toBe('ValidatorUndeclared');
      const address = (await kubectl('get', 'quorumnode/d', '-o', 'jsonpath={.status.address}')).toLowerCase();
      const latest = () =>
        callNode<{ miner: string }>(cluster, NETWORK, 'a', 'eth_getBlockByNumber', ['latest', false]);
      await expect.poll(async () => (await latest()).miner, POLL).toBe(address);
      const set = await callNode<string[]>(cluster, NETWORK, 'a', 'istanbul_getValidators', ['latest']);
      expect(await statusOf()).toMatchObject({
        validatorSet: set.sort(),
        summary: '1 organizations, 4/4 validators ready, 1 undeclared',
      });
      const { code, stdout } = await quorum(cluster, 'status', NETWORK.name, '--exit-code');
      expect([code, stdout]).toEqual([1, expect.stringMatching(/4 of 4 sealing, 3 needed.*ValidatorUndeclared/s)]);
      expect((await quorum(cluster, 'validators')).stdout).toMatch(/\/d .* no +yes +yes +ValidatorUndeclared/);
    });

    // The three declared validators would tolerate no failure, and need allow-halt.
    test("a restart and a drain count the chain's four validators", async () => {
      const pod = () => kubectl('get', 'pod/a-0', '-o', 'jsonpath={.metadata.uid}');
      const before = await pod();
      await quorum(cluster, 'restart', `${namespace}/a`);
      expect(await watch()).toMatchObject({ code: 0, stdout: expect.stringContaining('4 of 4 nodes are up to date') });
      expect(await pod()).not.toBe(before);

      const host = await kubectl('get', 'pod/d-0', '-o', 'jsonpath={.spec.nodeName}');
      await kubectl('cordon', host);
      try {
        await expect
          .poll(async () => (await quorum(cluster, 'rollout', 'status')).stdout, POLL)
          .toMatch(/Draining .*each of the 4 validators/);
        const limits = await kubectl('get', 'pdb', '-o', 'jsonpath={.items[*].spec.maxUnavailable}');
        expect(limits.split(' ').sort()).toEqual(['0', '0', '0', '1']);
      } finally {
        await kubectl('uncordon', host);
      }
      await applyManifests(cluster, [declaring(...validators)]);
      await expect.poll(() => reasonOf(`consortium/${NETWORK.name}`), POLL).toBe('Running');
    });

    test('another network ID is refused, and a pod that gets one during a pause names it and can go back', async () => {
      await expect(patch({ networkId: 7 })).rejects.toThrow(/spec\.networkId/);
      await patch({ networkId: 83247 });
      await patch({ networkId: 7, rollout: { paused: true } });
      await expect.poll(() => reasonOf('quorumnode/d'), POLL).toBe('RolloutPaused');
      await kubectl('delete', 'pod/d-0');
      await expect.poll(() => reasonOf('quorumnode/d'), POLL).toBe('NetworkIdMismatch');
      expect(await callNode(cluster, NETWORK, 'd', 'net_peerCount')).toBe('0x0');
      expect(await reasonOf(`consortium/${NETWORK.name}`)).toBe('NetworkIdMismatch');
      await expect(patch({ rollout: { paused: false } })).rejects.toThrow(/spec\.networkId/);

      await patch({ networkId: null, rollout: { paused: false } });
      const { code, stdout, stderr } = await watch();
      expect(code, stdout + stderr).toBe(0);
      expect(await statusOf()).toMatchObject({ networkId: 83247 });
    });

    test("the runbook's steps change the network ID of all nodes", async () => {
      await patch({ networkId: 7, rollout: { paused: true } });
      for (const name of validators)
        await expect.poll(() => reasonOf(`quorumnode/${name}`), POLL).toBe('RolloutPaused');
      await kubectl('delete', 'pods', ...validators.map((name) => `${name}-0`));
      await expect.poll(async () => (await statusOf())?.networkId, POLL).toBe(7);
      expect(await quorum(cluster, 'rollout', 'resume', NETWORK.name)).toMatchObject({ code: 0 });
      await waitForNodesReady(cluster, NETWORK, validators);
      const head = () => blockNumber(cluster, NETWORK, 'a');
      const from = await head();
      await expect.poll(head, POLL).toBeGreaterThan(from + 2);
      expect(await callNode(cluster, NETWORK, 'a', 'net_version')).toBe('7');
    });
  },
);
