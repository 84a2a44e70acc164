import { until } from '@quorum-operator/common/test/until.ts';
import { isLagging } from '@quorum-operator/signer-sidecar/adapters/geth/lagging.ts';
import { queuedNonces } from '@quorum-operator/signer-sidecar/adapters/geth/pool.ts';
import { Upstream } from '@quorum-operator/signer-sidecar/adapters/geth/upstream.ts';
import { CHAIN_ID, LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { Wallet } from 'ethers';
import { expect, onTestFinished, test } from 'vitest';

const binary = process.env.GOQUORUM_BIN;

test.skipIf(binary === undefined)(
  'a member that restarts on a halted chain is lagging exactly until it has every block (GOQUORUM_BIN)',
  { timeout: 300_000 },
  async () => {
    const network = await LocalNetwork.start(binary!, { validators: 2, members: 1 });
    onTestFinished(() => network.remove());
    const [validator, stopped, member] = network.nodes as [LocalNode, LocalNode, LocalNode];
    const node = new Upstream(`http://127.0.0.1:${member.httpPort}`);
    onTestFinished(() => node.close());
    await network.until('the first block', 120, async () => (await network.blockNumber(member)) >= 1);
    await network.stop(member, 'SIGTERM');
    const before = await network.blockNumber(validator);
    await network.until('more blocks', 120, async () => (await network.blockNumber(validator)) >= before + 5);
    await network.stop(stopped, 'SIGTERM');
    const height = await network.blockNumber(validator);

    const lags = () => isLagging(node, Date.now() / 1000 + 60).catch(() => true);
    await network.run(member);
    await until(async () => !(await lags()), 'the member to catch up', 120_000);
    expect(await network.blockNumber(member)).toBeGreaterThanOrEqual(height);

    const wallet = Wallet.createRandom();
    const fields = { type: 0, chainId: CHAIN_ID, to: wallet.address, gasLimit: 21_000, gasPrice: 0, nonce: 3 };
    await network.call(member, 'eth_sendRawTransaction', [await wallet.signTransaction(fields)]);
    expect(await queuedNonces(node, wallet.address.toLowerCase())).toEqual([3]);

    await network.stop(validator, 'SIGTERM');
    await until(lags, 'the member to lose its peer');
  },
);
