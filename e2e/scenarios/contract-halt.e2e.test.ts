import { hex } from '@quorum-operator/common/base/hex.ts';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import { getField, getItems, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import { CHAIN_ID } from '@quorum-operator/tools/goquorum/local-network.ts';
import { expect, onTestFinished, test } from 'vitest';
import { contractGenesis, selectWhileMinersAreBusy } from '../src/goquorum/validator-contract.ts';
import { closingCheck } from '../src/scenario/closing-check.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { hasGoQuorum, isLocal, openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';
import {
  blockNumber,
  callNode,
  consortium,
  createNamespace,
  importNodeKey,
  namespaceOf,
  validator,
  waitForNodesReady,
} from '../src/scenario/small-network.ts';

const NETWORK = { name: 'governed', organization: 'acme' };
const namespace = namespaceOf(NETWORK);
const FORMER = 'former';
const SUCCESSORS = ['successor-a', 'successor-b'];
const NODES = [FORMER, ...SUCCESSORS];
const POLL = { timeout: 300_000, interval: 1_000 };

const entries = (nodes: readonly string[]) => nodes.map((node) => ({ organization: NETWORK.organization, node }));

test.skipIf(!runsSlowScenarios() || !isLocal() || !hasGoQuorum())(
  'the operator resumes a chain that halts when its contract changes the validators (nightly, GOQUORUM_BIN)',
  async () => {
    const { cluster } = await openSharedCluster();
    const keys = new Map(NODES.map((node) => [node, generateNodeKey()]));
    const addressOf = (node: string) => keys.get(node)!.address;
    // The former validator is never restarted, so it always responds.
    const ask = <T>(method: string, ...params: unknown[]) => callNode<T>(cluster, NETWORK, FORMER, method, params);
    const head = () => blockNumber(cluster, NETWORK, FORMER);
    const progress = () =>
      getField(cluster, ['consortium', NETWORK.name], '{.status.conditions[?(@.type=="ChainProgressing")].reason}');
    await removeNetworks(cluster);
    onTestFinished(() => removeNetworks(cluster), 300_000);

    // 1. The contract selects one of three hosted validators.
    const configMapRef = { name: 'network-genesis', namespace };
    const data = { 'genesis.json': contractGenesis({ selected: [addressOf(FORMER)] }) };
    await createNamespace(cluster, NETWORK);
    for (const [node, { nodekey }] of keys) await importNodeKey(cluster, NETWORK, node, nodekey);
    await applyManifests(cluster, [
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: configMapRef, data },
      consortium(NETWORK, {
        chainId: CHAIN_ID,
        genesis: { import: { configMapRef } },
        validators: entries([FORMER]),
        organizations: [{ name: NETWORK.organization }],
      }),
      ...NODES.map((node) => validator(NETWORK, node)),
    ]);
    await waitForNodesReady(cluster, NETWORK, NODES);
    for (const node of NODES)
      await expect.poll(() => callNode(cluster, NETWORK, node, 'net_peerCount'), POLL).toBe('0x2');

    // 2. The contract replaces the whole set, and the user follows in spec.validators. The chain halts at that block.
    const change = await selectWhileMinersAreBusy(SUCCESSORS.map(addressOf), addressOf(FORMER));
    const hash = await callNode(cluster, NETWORK, SUCCESSORS[0]!, 'eth_sendRawTransaction', [change]);
    await mergePatch(cluster, ['consortium', NETWORK.name], { spec: { validators: entries(SUCCESSORS) } });
    const receipt = () => ask<{ blockNumber: string }>('eth_getTransactionReceipt', hash);
    await expect.poll(receipt, POLL).toMatchObject({ status: '0x1' });
    const changedAt = Number((await receipt()).blockNumber);
    const blockAt = (number: number) =>
      ask<{ miner: string; timestamp: string }>('eth_getBlockByNumber', hex(number), false);

    // 3. The chain resumes only after a restart by the operator, and both successors propose.
    await expect.poll(head, POLL).toBeGreaterThan(changedAt);
    const restarts = await getItems<{ eventTime: string }>(cluster, [
      ...['events', '-A', '--field-selector'],
      `reason=RecoveryRestart,involvedObject.uid=${await getField(cluster, ['consortium', NETWORK.name], '{.metadata.uid}')}`,
    ]);
    expect(restarts, 'the change halts the chain').not.toEqual([]);
    const firstRestart = Math.min(...restarts.map(({ eventTime }) => Date.parse(eventTime)));
    expect(firstRestart / 1000).toBeGreaterThan(Number((await blockAt(changedAt)).timestamp));
    const proposers = async () => {
      const last = await head();
      return (await Promise.all([last - 1, last].map(blockAt))).map(({ miner }) => miner).sort();
    };
    await expect.poll(proposers, POLL).toEqual(SUCCESSORS.map(addressOf).sort());
    await expect.poll(progress, POLL).toBe('BlocksArrive');
    await waitForNodesReady(cluster, NETWORK, SUCCESSORS);
    await closingCheck(cluster, NETWORK);
  },
  1_200_000,
);
