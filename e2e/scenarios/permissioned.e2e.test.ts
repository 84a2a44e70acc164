import { readdir, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { goQuorumSource } from '@quorum-operator/tools/goquorum/source.ts';
import { Wallet } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  deployPermissions,
  PERMISSIONED_FLAGS,
  permissionedGenesis,
  removeIpCheck,
  signTransfer,
  writePermissionFiles,
} from '../src/permissioning/contracts.ts';
import { ExistingNetwork } from '../src/scenario/existing-network.ts';
import { callGethBatch } from '../src/scenario/geth-rpc.ts';
import { createHostVolume } from '../src/scenario/old-node.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { OUTSIDE, type Outside, openOutside } from '../src/scenario/outside.ts';
import { hasGoQuorum, isLocal, openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';
import { callNode, importNodeKey, namespaceOf, waitForNodesReady } from '../src/scenario/small-network.ts';

const MOVED = { name: 'permissioned', organization: 'alpha' };
const namespace = namespaceOf(MOVED);
const CHAIN_ID = 4242;
const FLAGS = ['--networkid', String(CHAIN_ID)];
const POLL = { timeout: 180_000, interval: 1_000 };

describe.skipIf(!runsSlowScenarios() || !isLocal() || !hasGoQuorum() || !goQuorumSource()).each(['v1', 'v2'] as const)(
  'a network with %s contract permissioning (nightly, GOQUORUM_BIN, GOQUORUM_SOURCE, a local cluster)',
  (model) => {
    const [sender, outsider] = [Wallet.createRandom(), Wallet.createRandom()];
    const banned = generateNodeKey().publicKey;
    let cluster: Cluster;
    let outside: Outside;
    let old: ExistingNetwork;
    let nodes: { name: string; address: string; claimName: string; manifest: string }[] = [];

    const call = async <T>(method: string, ...params: unknown[]) => (await old.ask<T>([{ method, params }]))[0]!;
    const guardian = { wallet: Wallet.createRandom(), chainId: CHAIN_ID, call };
    const volumeOf = (name: string) => `${MOVED.name}-${name}`;
    const apply = (file: string) => cluster.kubectl(['apply', '--server-side', '-f', file]);
    const blocksPass = async (count: number) => {
      const from = Math.max(await old.head(), 0);
      await expect.poll(() => old.head(), POLL).toBeGreaterThan(from + count);
    };

    const plan = (out: string) =>
      old.plan(MOVED, out, '--disallowed-nodes', join(old.validators[0]!.dataDirectory, 'disallowed-nodes.json'));

    /** Waits until the node serves, refuses the unpermitted account and seals a block. */
    async function rejoins({ name, address }: (typeof nodes)[number]): Promise<void> {
      await waitForNodesReady(cluster, MOVED, [name]);
      await cluster.kubectl(['wait', `quorumnode/${name}`, '-n', namespace, '--for=condition=PermissioningActive']);
      const sent = callNode(cluster, MOVED, name, 'eth_sendRawTransaction', [await signTransfer(outsider, CHAIN_ID)]);
      await expect(sent).rejects.toThrow('Error: account does not have permission');
      const author = async () => (await call<{ Author: string }>('istanbul_getSignersFromBlock')).Author;
      await expect.poll(author, { ...POLL, interval: 300 }).toBe(address);
    }

    beforeAll(async () => {
      ({ cluster } = await openSharedCluster());
      await removeNetworks(cluster);
      outside = await openOutside(cluster, []);
      const genesis = (validators: readonly string[]) => permissionedGenesis(CHAIN_ID, validators);
      old = await ExistingNetwork.start(process.env.GOQUORUM_BIN!, outside, {
        chainId: CHAIN_ID,
        flags: FLAGS,
        genesis,
      });
    });
    afterAll(async () => {
      if (cluster) await removeNetworks(cluster);
      if (nodes.length > 0)
        await cluster.kubectl(['delete', 'pv', '--ignore-not-found', ...nodes.map(({ name }) => volumeOf(name))]);
      await old?.remove();
      await outside?.close();
    });

    test('moves under load, loses a volume, and never accepts an unpermitted account', async () => {
      await blocksPass(1);
      const enodes = [old.member, ...old.validators].map((node) => node.enode(OUTSIDE.member));
      const config = await deployPermissions(guardian, model, { enodes, accounts: [sender.address] });
      await blocksPass(2);
      for (const node of [old.member, ...old.validators]) {
        writePermissionFiles(node, enodes, config);
        await writeFile(join(node.dataDirectory, 'disallowed-nodes.json'), `["enode://${banned}@192.0.2.11:30303"]`);
      }
      await old.restart([...FLAGS, ...PERMISSIONED_FLAGS]);
      for (const node of [old.member, ...old.validators])
        await expect.poll(() => old.ask([{ method: 'eth_mining' }], node), POLL).toEqual([true]);
      // The validators resume in different rounds, and under load the default interval keeps restarting their timers.
      for (const node of old.validators)
        await old.ask([{ method: 'miner_setRecommitInterval', params: [600_000] }], node);
      await blocksPass(4);
      // A light load, because every node calls the v2 contracts several times per transaction.
      const stopLoad = old.load(CHAIN_ID, sender, 2);
      await blocksPass(12);

      const out = join(old.folder, 'plan');
      const planned = await plan(out);
      expect(planned.code, planned.stdout + planned.stderr).toBe(0);
      const report = JSON.parse(planned.stdout);
      if (model === 'v2') {
        expect(JSON.stringify(report.steps[0])).toContain('permissioning.md');
        await removeIpCheck(guardian, config);
      }
      nodes = report.nodes;
      expect(nodes).toHaveLength(4);

      for (const file of (await readdir(out)).filter((name) => name.startsWith('00-')).sort())
        await apply(join(out, file));
      await kubectlWithin(cluster, 90, ['wait', `consortium/${MOVED.name}`, '--for=jsonpath={.status.genesis.sha256}']);

      const oldNode = (address: string) => old.validators.find(({ key }) => key.address === address)!;
      for (const planned of nodes) {
        const { name, address, claimName, manifest } = planned;
        await importNodeKey(cluster, MOVED, name, oldNode(address).key.nodekey);
        await oldNode(address).stop();
        await createHostVolume(cluster, MOVED, { volume: volumeOf(name), claimName }, oldNode(address).dataDirectory);
        await apply(resolve(out, manifest));
        await rejoins(planned);
      }

      const lost = nodes[0]!;
      const { dataDirectory } = oldNode(lost.address);
      for (const entry of await readdir(dataDirectory)) await rm(join(dataDirectory, entry), { recursive: true });
      await cluster.kubectl(['delete', 'pod', `${lost.name}-0`, '-n', namespace], { timeoutMs: 240_000 });
      await cluster.kubectl(['wait', `quorumnode/${lost.name}`, '-n', namespace, '--for=condition=Ready=false']);
      await rejoins(lost);
      expect(await readdir(dataDirectory)).toEqual(
        expect.arrayContaining(['permission-config.json', 'disallowed-nodes.json']),
      );
      const lists = await cluster.kubectl(['get', 'configmap', `${lost.name}-peers`, '-n', namespace, '-o', 'json']);
      expect(JSON.parse(lists.stdout).data['disallowed-nodes.json']).toContain(banned);

      const sent = await stopLoad();
      await expect.poll(() => call('eth_getTransactionReceipt', sent.at(-1)), POLL).not.toBeNull();
      const head = await call<{ number: string; hash: string }>('eth_getBlockByNumber', 'latest', false);
      const calls = [
        { method: 'eth_getBlockByNumber', params: [head.number, false] },
        ...[sender, outsider].map(({ address }) => ({
          method: 'eth_getTransactionCount',
          params: [address, 'pending'],
        })),
      ];
      for (const { name } of nodes) {
        const expected = [{ hash: head.hash }, hex(sent.length), '0x0'];
        await expect.poll(() => callGethBatch(cluster, namespace, `${name}-0`, calls), POLL).toMatchObject(expected);
      }
      expect(old.member.log).not.toContain('BAD BLOCK');
      consoleOutput().line(`${sent.length} transactions in ${Number(head.number)} blocks`);
    }, 1_200_000);
  },
);
