import { hex } from '@quorum-operator/common/base/hex.ts';
import { extraData, ISTANBUL_MIX_HASH } from '@quorum-operator/common/ethereum/genesis.ts';
import { parseImportedGenesis } from '@quorum-operator/common/ethereum/import.ts';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import { rejectedBlocks } from '@quorum-operator/operator/controllers/quorum-node/health.ts';
import { demoConsortium, observeServing } from '@quorum-operator/operator/test/quorum-node/testing.ts';
import { Wallet } from 'ethers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { PlainNode } from './plain-node.ts';
import { runPod } from './pod-process.ts';

const binary = process.env.GOQUORUM_BIN;
const POLL_OPTIONS = { timeout: 90_000, interval: 250 };

const genesisOf = (validator: PlainNode, config: object = {}) =>
  JSON.stringify({
    config: {
      chainId: 1337,
      homesteadBlock: 0,
      eip150Block: 0,
      eip155Block: 0,
      eip158Block: 0,
      byzantiumBlock: 0,
      istanbul: { policy: 0 },
      ...config,
    },
    gasLimit: '0x47b760',
    difficulty: '0x1',
    mixHash: ISTANBUL_MIX_HASH,
    extraData: extraData('IBFT', [validator.key.address]),
    alloc: {},
  });

async function plainNode(): Promise<PlainNode> {
  const node = await PlainNode.create(binary!, generateNodeKey().nodekey);
  onTestFinished(() => node.remove());
  return node;
}

describe.skipIf(!binary)("the commands of a node's pod, with real GoQuorum (GOQUORUM_BIN)", () => {
  it('start on a compressed genesis and a key with a byte order mark, and apply spec.geth', async () => {
    const node = await plainNode();
    const files = { genesis: genesisOf(node), nodekey: `\uFEFF\n${node.key.nodekey.toUpperCase()} \r\n\r\n` };
    const settings = {
      blockPeriodSeconds: 1,
      gasLimit: '4698000',
      revertReasons: true,
      rpcGasCap: 60_000,
      allowedFutureBlockTimeSeconds: 1,
    };
    await runPod(node, files, { compressedGenesis: true, cleanNodeKey: true, networkId: 10, settings });
    await expect.poll(() => node.head(), POLL_OPTIONS).toBeGreaterThan(3);
    expect(await node.call('net_version')).toBe('10');
    expect(await node.call('eth_getBlockByNumber', 'latest', false)).toMatchObject({
      gasLimit: hex(4_698_000),
    });
    // This code returns the remaining gas.
    expect(Number(await node.call('eth_call', { data: '0x5a60005260206000f3' }, 'latest'))).toBeLessThan(60_000);
    // This code reverts with the byte 0x2a.
    const reverting = { data: '0x602a60005360016000fd', gasLimit: 100_000, gasPrice: 0, type: 0, chainId: 1337 };
    const hash = await node.call('eth_sendRawTransaction', await Wallet.createRandom().signTransaction(reverting));
    await expect
      .poll(() => node.call('eth_getTransactionReceipt', hash), POLL_OPTIONS)
      .toMatchObject({ revertReason: '0x2a' });
  });

  it('restart on a genesis with 2FPlus1Enabled, which geth init accepts only once', async () => {
    const node = await plainNode();
    const genesis = genesisOf(node, { transitions: [{ block: 1, '2FPlus1Enabled': true }] });
    const plan = { initializesOnce: true, settings: { blockPeriodSeconds: 1 } };
    const stop = await runPod(node, { genesis }, plan);
    await expect.poll(() => node.head(), POLL_OPTIONS).toBeGreaterThan(2);
    const head = await node.head();
    await stop();
    expect(await node.init(genesis)).toBe(false);
    await runPod(node, { genesis }, plan);
    await expect.poll(() => node.head(), POLL_OPTIONS).toBeGreaterThan(head + 1);
  });

  it("diagnose a member that lacks the network's block period, and sync once it is declared", async () => {
    const [validator, member] = [await plainNode(), await plainNode()];
    const genesis = genesisOf(validator);
    await validator.init(genesis);
    validator.start(['--networkid', '1337', '--istanbul.blockperiod', '1']);
    await expect.poll(() => validator.head(), POLL_OPTIONS).toBeGreaterThan(3);
    const files = { genesis, peers: [validator.enode()] };
    const stop = await runPod(member, files, {});
    await expect.poll(() => member.head(), POLL_OPTIONS).toBeGreaterThanOrEqual(0);
    const parsed = parseImportedGenesis(genesis);
    if (parsed.kind !== 'genesis') throw new Error(parsed.message);
    const consortium = {
      ...demoConsortium(),
      status: { genesis: { ...parsed, verdicts: [], consensus: [...parsed.consensus] } },
    };
    const diagnosis = async () => {
      const { number, timestamp } = await member.call<Record<string, string>>('eth_getBlockByNumber', 'latest', false);
      const [syncing, peers] = [
        (await member.call('eth_syncing')) !== false,
        Number(await member.call('net_peerCount')),
      ];
      const status = {
        time: new Date().toISOString(),
        blockNumber: Number(number),
        blockTime: Number(timestamp),
        syncing,
        peers,
      };
      return rejectedBlocks(observeServing({ consortium, genesis: parsed }, status)) ?? '';
    };
    await expect.poll(diagnosis, POLL_OPTIONS).toMatch(/after block 1,.*5 seconds.*spec\.geth\.blockPeriodSeconds/);
    await stop();
    await runPod(member, files, { settings: { blockPeriodSeconds: 1 } });
    await expect.poll(() => member.head(), POLL_OPTIONS).toBeGreaterThan(await validator.head());
  });
});
