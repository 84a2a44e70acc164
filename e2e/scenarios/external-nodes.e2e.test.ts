import { basename } from 'node:path';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { getField, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import { CHAIN_ID, LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { closingCheck, runsClosingCheck } from '../src/scenario/closing-check.ts';
import { importNodeData } from '../src/scenario/old-node.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { hasCluster, hasGoQuorum, isLocal, openSharedCluster } from '../src/scenario/shared-cluster.ts';
import {
  blockNumber,
  callNode,
  consortium,
  createNamespace,
  importNodeKey,
  namespaceOf,
  type SmallNetwork,
  validator,
  waitForNodesReady,
} from '../src/scenario/small-network.ts';

const idOf = (enode: string) => /^enode:\/\/([0-9a-f]{128})@/.exec(enode)?.[1];

describe.skipIf(!hasCluster() || !isLocal() || !hasGoQuorum())(
  'real GoQuorum (GOQUORUM_BIN): networks with nodes outside the cluster',
  () => {
    let cluster: Cluster;

    beforeAll(async () => {
      ({ cluster } = await openSharedCluster());
      await removeNetworks(cluster);
    });
    afterAll(async () => {
      if (cluster) await removeNetworks(cluster);
    });

    test('moves four validators from a host into the cluster with their keys, blocks and enodes', async () => {
      const moved: SmallNetwork = { name: 'moved', organization: 'alpha' };
      const names = ['first', 'second', 'third', 'fourth'];
      const old = await LocalNetwork.start(process.env.GOQUORUM_BIN!, { validators: 4 });
      const nodeOf = new Map(names.map((name, index) => [name, old.nodes[index] as LocalNode]));
      try {
        await old.until('block 8 at every validator', 120, async () => {
          const heads = await Promise.all(old.nodes.map((node) => old.blockNumber(node)));
          return heads.every((head) => head >= 8);
        });
        // Keep the fourth running, to test DataInUse.
        for (const node of old.nodes.slice(0, 3)) expect(await old.stop(node, 'SIGTERM')).toBe(0);
        const last = await old.blockNumber(old.nodes[3]!);
        const { hash } = await old.call<{ hash: string }>(old.nodes[3]!, 'eth_getBlockByNumber', [hex(last), false]);

        await createNamespace(cluster, moved);
        for (const [name, node] of nodeOf) await importNodeData(cluster, moved, name, node);
        await applyManifests(cluster, [
          {
            apiVersion: 'v1',
            kind: 'ConfigMap',
            metadata: { name: 'genesis-of-before', namespace: namespaceOf(moved) },
            data: { 'genesis.json': old.genesis(old.nodes[0]!) },
          },
          consortium(moved, {
            chainId: CHAIN_ID,
            genesis: { import: { configMapRef: { namespace: namespaceOf(moved), name: 'genesis-of-before' } } },
            organizations: [{ name: moved.organization }],
            validators: names.map((node) => ({ organization: moved.organization, node })),
          }),
          ...[...nodeOf].map(([name, { folder }], index) => {
            const mode = index === 0 ? 'Copy' : 'InPlace';
            return validator(moved, name, { adopt: { claimName: `old-${name}`, path: basename(folder), mode } });
          }),
        ]);

        await waitForNodesReady(cluster, moved, names.slice(0, 3));
        await expect
          .poll(() => adopted(cluster, moved, 'fourth'), { timeout: 60_000, interval: 1_000 })
          .toMatchObject({ status: 'False', reason: 'DataInUse' });
        expect(await old.stop(old.nodes[3]!, 'SIGTERM')).toBe(0);
        await waitForNodesReady(cluster, moved, ['fourth']);

        await expect
          .poll(() => blockNumber(cluster, moved, 'fourth'), { timeout: 120_000, interval: 1_000 })
          .toBeGreaterThan(last + 3);
        for (const [name, node] of nodeOf) {
          const block = await callNode<{ hash: string }>(cluster, moved, name, 'eth_getBlockByNumber', [
            hex(last),
            false,
          ]);
          expect(block.hash, name).toBe(hash);
          const { enode } = await callNode<{ enode: string }>(cluster, moved, name, 'admin_nodeInfo');
          expect(idOf(enode), name).toBe(node.key.publicKey);
        }
        if (runsClosingCheck()) await closingCheck(cluster, moved);
      } finally {
        await removeNetworks(cluster);
        await cluster.kubectl(['delete', 'pv', ...names.map((name) => `${moved.name}-${name}`), '--ignore-not-found']);
        await old.remove();
      }
    }, 900_000);

    test('two Consortiums in separate namespaces form one chain', async () => {
      const west: SmallNetwork = { name: 'west', organization: 'alpha' };
      const east: SmallNetwork = { name: 'east', organization: 'bravo' };
      const nodes = ['one', 'two'];
      const hostedValidators = ({ organization }: SmallNetwork) => nodes.map((node) => ({ organization, node }));
      // Each half declares the other's validators, enodes and source addresses (here the pod CIDR).
      const half = (
        network: SmallNetwork,
        other: SmallNetwork,
        genesis: object,
        remoteValidators: { enode: string }[],
      ) =>
        consortium(network, {
          chainId: CHAIN_ID,
          genesis,
          validators: [...hostedValidators(network), ...remoteValidators],
          organizations: [
            { name: network.organization },
            {
              name: other.organization,
              hosted: false,
              remote: { enodes: remoteValidators.map(({ enode }) => enode), cidrs: ['10.244.0.0/16'] },
            },
          ],
        });

      const keys = new Map(nodes.map((node) => [node, generateNodeKey()]));
      const eastern = [...keys.values()].map(({ address, publicKey }, index) => ({
        organization: east.organization,
        address,
        // The eastern half is not exposed and only dials out, so this address is a placeholder.
        enode: `enode://${publicKey}@192.0.2.${index + 1}:30303`,
      }));
      await applyManifests(cluster, [half(west, east, { create: {} }, eastern)]);
      const western = [];
      for (const node of nodes) {
        const host = await waitForField(cluster, west, `service/${node}-p2p`, '{.spec.clusterIP}');
        await applyManifests(cluster, [
          validator(west, node, { exposure: { type: 'Address', address: `${host}:30303` } }),
        ]);
        const enode = await waitForField(cluster, west, `quorumnode/${node}`, '{.status.externalEnode}');
        const address = await waitForField(cluster, west, `quorumnode/${node}`, '{.status.address}');
        western.push({ organization: west.organization, address, enode });
      }
      const genesis = await waitForField(cluster, west, 'configmap/west-genesis', '{.data.genesis\\.json}');

      await createNamespace(cluster, east);
      for (const [node, { nodekey }] of keys) await importNodeKey(cluster, east, node, nodekey);
      await applyManifests(cluster, [
        half(east, west, { import: { genesis } }, western),
        ...nodes.map((node) => validator(east, node)),
      ]);
      await waitForNodesReady(cluster, west, nodes);
      await waitForNodesReady(cluster, east, nodes);

      // A block needs three of four validators, so both halves must take part.
      await expect
        .poll(() => blockNumber(cluster, east, 'two'), { timeout: 180_000, interval: 1_000 })
        .toBeGreaterThan(8);
      const blocks = [];
      for (const [network, node] of [
        [west, 'one'],
        [east, 'two'],
      ] as const) {
        const chain = [];
        for (let number = 1; number <= 8; number++) {
          chain.push(
            await callNode<{ hash: string; miner: string }>(cluster, network, node, 'eth_getBlockByNumber', [
              hex(number),
              false,
            ]),
          );
        }
        blocks.push(chain.map(({ hash, miner }) => ({ hash, miner })));
      }
      expect(blocks[0]).toEqual(blocks[1]);
      const miners = blocks[0]!.map(({ miner }) => miner);
      for (const remoteValidators of [western, eastern]) {
        expect(remoteValidators.some(({ address }) => miners.includes(address))).toBe(true);
      }

      // Each half has its own rollout lock. Trigger a validator restart in both at once.
      const first = await Promise.all([west, east].map((network) => podOf(cluster, network, 'one')));
      for (const network of [west, east]) {
        await mergePatch(cluster, ['quorumnode', 'one', '-n', namespaceOf(network)], {
          spec: { logging: { verbosity: 2 } },
        });
      }
      let [mostDown, waited] = [0, false];
      await poll(
        async () => {
          const pods = await Promise.all([west, east].map((network) => podOf(cluster, network, 'one')));
          mostDown = Math.max(mostDown, pods.filter(({ ready }) => !ready).length);
          waited ||= pods.some(({ says }) => /turn.* UTC/.test(says));
          return pods.every(
            ({ uid, ready, phase }, index) => ready && phase === 'Complete' && uid !== first[index]!.uid,
          );
        },
        { timeoutMs: 900_000, everyMs: 1_000, what: 'a validator of each half to be restarted' },
      );
      expect({ mostDown, waited }).toEqual({ mostDown: 1, waited: true });
    }, 1_800_000);
  },
);

async function adopted(cluster: Cluster, network: SmallNetwork, node: string): Promise<object | undefined> {
  const path = '{.status.conditions[?(@.type=="DataAdopted")]}';
  const stdout = await getField(cluster, ['quorumnode', node, '-n', namespaceOf(network)], path);
  return stdout === '' ? undefined : (JSON.parse(stdout) as object);
}

async function podOf(cluster: Cluster, network: SmallNetwork, node: string) {
  const get = (object: string, path: string) =>
    cluster.kubectl(['get', object, '-n', namespaceOf(network), '--ignore-not-found', '-o', `jsonpath=${path}`]);
  const conditions = '{.status.conditions[?(@.type=="Ready")].status}';
  const [pod, rollout] = await Promise.all([
    get(`pod/${node}-0`, `{.metadata.uid} ${conditions}`),
    get(`quorumnode/${node}`, '{.status.rollout.phase} {.status.conditions[*].message}'),
  ]);
  const [uid, ready] = pod.stdout.split(' ');
  const [phase, ...says] = rollout.stdout.split(' ');
  return { uid, ready: ready === 'True', phase, says: says.join(' ') };
}

async function waitForField(cluster: Cluster, network: SmallNetwork, object: string, path: string): Promise<string> {
  let text = '';
  const arrived = async () => {
    text = await getField(cluster, [object, '-n', namespaceOf(network)], path);
    return text !== '';
  };
  await poll(arrived, { timeoutMs: 120_000, everyMs: 1_000, what: `${object} to have ${path}` });
  return text;
}
