import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import type { Condition } from '@quorum-operator/common/kube/types.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { kubectlWithin, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, type Images, namespace as namespaceManifest } from '@quorum-operator/tools/demo/install.ts';
import { CLIENT_NAMESPACE, CONSORTIUM, jwksConfigMap } from '@quorum-operator/tools/demo/network.ts';
import { sendTransactions } from '@quorum-operator/tools/demo/transact.ts';
import { createIssuer, createLoginKey, type Issuer } from '@quorum-operator/tools/demo/users.ts';
import { CHAIN_ID } from '@quorum-operator/tools/goquorum/local-network.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { PlainNode } from '../src/goquorum/plain-node.ts';
import { contractGenesis, selectValidators } from '../src/goquorum/validator-contract.ts';
import { closingCheck, type FirstPayment, payFirstReference, testClosingCheck } from '../src/scenario/closing-check.ts';
import { callGethInNetwork } from '../src/scenario/geth-rpc.ts';
import { failingOf, liveReport, unmetRows } from '../src/scenario/live-checklist.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { OUTSIDE, type Outside, openOutside } from '../src/scenario/outside.ts';
import { hasGoQuorum, isLocal, openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';
import { blockNumber, callNode, namespaceOf, waitForNodesReady } from '../src/scenario/small-network.ts';

const LONE = { name: CONSORTIUM, organization: 'acme' };
const namespace = namespaceOf(LONE);
const POLL = { timeout: 180_000, interval: 2_000 };

describe.skipIf(!runsSlowScenarios() || !isLocal() || !hasGoQuorum())(
  'a lone member of a contract-governed network (nightly, GOQUORUM_BIN, a local cluster)',
  () => {
    let cluster: Cluster;
    let images: Images;
    let outside: Outside;
    let issuer: Issuer;
    let folder: string;
    let bridge: PlainNode;
    let firstPayment: FirstPayment | undefined;
    /** The contract starts with three, and adds the fourth before the member joins. */
    const validators: PlainNode[] = [];

    const addresses = (count: number) => validators.slice(0, count).map(({ key }) => key.address);
    const askBridge = async <T>(method: string, ...params: unknown[]) =>
      (await callGethInNetwork<T>(outside.pid, bridge.httpPort, [{ method, params }]))[0]!;
    const get = async <T>(...args: string[]) =>
      JSON.parse((await cluster.kubectl(['get', ...args, '-n', namespace, '-o', 'json'])).stdout) as T;
    const validatorSet = async () => (await get<Consortium>('consortium', LONE.name)).status?.validatorSet;
    const ledger = async () => {
      const { stdout } = await cluster.kubectl(['logs', 'member-0', '-c', 'door', '-n', namespace]);
      return stdout.split('\n').flatMap((line) => (line.includes('"program":"ledger"') ? JSON.parse(line) : []));
    };

    async function falseConditions(): Promise<string[]> {
      type Item = { kind: string; status: { conditions: Condition[] } };
      const { items } = await get<{ items: Item[] }>('consortiums,quorumnodes,hsmsigners');
      return items.flatMap(({ kind, status }) =>
        status.conditions
          // Secure is False in Development. The checklist is checked separately.
          .filter(({ type }) => type !== 'Secure')
          .filter(({ type, status }) => (status === 'True') === ['Stalled', 'Reconciling'].includes(type))
          .map(({ type, reason }) => `${kind} ${type} ${reason}`),
      );
    }

    async function send(user: string): Promise<void> {
      const [receipt] = await sendTransactions(cluster, images, issuer, [
        { user, node: 'member', signer: 'signer', count: 1 },
      ]);
      const signer = await get<{ status: { accounts: { address: string }[] } }>('hsmsigner', 'signer');
      const from = signer.status.accounts[0]!.address.toLowerCase();
      await expect
        .poll(() => askBridge('eth_getTransactionReceipt', receipt!.hash), POLL)
        .toMatchObject({ status: '0x1', from });
    }

    beforeAll(async () => {
      ({ cluster, images } = await openSharedCluster());
      await removeNetworks(cluster);
      outside = await openOutside(cluster, []);
      folder = await mkdtemp(join(tmpdir(), 'goquorum-outside-'));
      const geth = join(folder, 'geth');
      const script = `#!/bin/sh\nexec nsenter --net --target ${outside.pid} -- ${process.env.GOQUORUM_BIN} "$@"\n`;
      await writeFile(geth, script, { mode: 0o755 });
      bridge = await PlainNode.create(geth, generateNodeKey().nodekey);
      while (validators.length < 5) validators.push(await PlainNode.create(geth, generateNodeKey().nodekey));
      const nodes = [bridge, ...validators];
      for (const [index, node] of nodes.entries()) {
        expect(await node.init(contractGenesis({ selected: addresses(3) }))).toBe(true);
        const peers = nodes.slice(0, index).map((peer) => peer.enode());
        node.start(['--networkid', String(CHAIN_ID), '--miner.gasprice', '0', '--miner.recommit', '10m'], peers);
      }
      const proposed = async (address: string) => {
        const range = ['0x1', await askBridge('eth_blockNumber')];
        const status = await askBridge<{ sealerActivity: Record<string, number> }>('istanbul_status', ...range);
        expect(status.sealerActivity[address]).toBeGreaterThan(0);
      };
      await vi.waitFor(() => proposed(validators[0]!.key.address), POLL);
      await askBridge('eth_sendRawTransaction', await selectValidators(addresses(4)));
      await vi.waitFor(() => proposed(validators[3]!.key.address), POLL);
    }, 900_000);

    afterAll(async () => {
      if (cluster) await removeNetworks(cluster);
      await Promise.all([bridge, ...validators].map((node) => node?.remove()));
      await outside?.close();
      if (folder) await rm(folder, { recursive: true });
    });

    test('joins through one bridge node with the example manifest, and signs in the HSM', async () => {
      const example = (await readFile(join(repository, 'examples/lone-member.yaml'), 'utf8'))
        .replaceAll('partner', LONE.name)
        .replace('chainId: 4242', `chainId: ${CHAIN_ID}`)
        .replace(/enode:\/\/.*/, bridge.enode(OUTSIDE.member));
      issuer = await createIssuer(LONE.name, LONE.organization, await createLoginKey());
      await applyManifests(
        cluster,
        parseAllDocuments(example).map((document) => document.toJS()),
      );
      await applyManifests(cluster, [namespaceManifest(CLIENT_NAMESPACE), jwksConfigMap(issuer)]);
      const genesis = `--from-file=genesis.json=${bridge.genesisFile}`;
      await cluster.kubectl(['create', 'configmap', 'network-genesis', '-n', namespace, genesis]);

      await waitForNodesReady(cluster, LONE, ['member']);
      const peers = await callNode<{ enode: string }[]>(cluster, LONE, 'member', 'admin_peers');
      expect(peers.map(({ enode }) => enode.slice(8, 136))).toEqual([bridge.key.publicKey]);
      await expect.poll(falseConditions, POLL).toEqual(['QuorumNode InValidatorSet NotInSet']);
      await send('alice');
      firstPayment = await payFirstReference(cluster, images, issuer, 'member', 'signer');
      await expect.poll(validatorSet, POLL).toEqual(addresses(4).sort());
    }, 900_000);

    test('follows the contract when it adds a validator, also after a restart', async () => {
      const added = validators[4]!.key.address;
      await askBridge('eth_sendRawTransaction', await selectValidators(addresses(5)));
      await expect
        .poll(ledger, POLL)
        .toContainEqual(expect.objectContaining({ event: 'validator_added', subject: added }));
      await expect.poll(ledger, POLL).toContainEqual(expect.objectContaining({ proposer: added, validators: 5 }));
      await expect.poll(validatorSet, POLL).toEqual(addresses(5).sort());

      const podUid = async () => (await get<{ metadata: { uid: string } }>('pod', 'member-0')).metadata.uid;
      const before = await podUid();
      await mergePatch(cluster, ['quorumnode', 'member', '-n', namespace], { spec: { logging: { verbosity: 2 } } });
      await expect.poll(() => podUid().catch(() => before), POLL).not.toBe(before);
      await kubectlWithin(cluster, 180, ['wait', 'pod/member-0', '-n', namespace, '--for=condition=Ready']);
      await waitForNodesReady(cluster, LONE, ['member']);
      const head = Number(await askBridge('eth_blockNumber'));
      await expect.poll(() => blockNumber(cluster, LONE, 'member'), POLL).toBeGreaterThan(head);
      await send('bob');
    }, 900_000);

    test('reports no fault in its conditions or in the checklist', async () => {
      const passing = ['consortium.bft', 'client.no-raft', 'client.discovery'].map((id) => ({
        id,
        verdict: 'Pass' as const,
      }));
      const faults = async () => {
        const report = await liveReport(cluster, LONE.name);
        const observed = { id: 'logs.consensus', name: LONE.organization, verdict: 'Pass' } as const;
        return [...unmetRows(report, [...passing, observed]), ...failingOf(report, { relaxed: false })];
      };
      await expect.poll(faults, POLL).toEqual([]);
      expect(await falseConditions()).toEqual(['QuorumNode InValidatorSet NotInSet']);
    }, 300_000);

    testClosingCheck(() => closingCheck(cluster, LONE, firstPayment));
  },
);
