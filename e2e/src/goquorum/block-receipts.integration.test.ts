import { Upstream } from '@quorum-operator/signer-sidecar/adapters/geth/upstream.ts';
import { CHAIN_ID, LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { Wallet } from 'ethers';
import { describe, expect, onTestFinished, test, vi } from 'vitest';

const binary = process.env.GOQUORUM_BIN;

/** A transfer, a deployment, and a deployment that reverts. */
const KINDS = [{ to: `0x${'cc'.repeat(20)}` }, { data: '0x60016000f3' }, { data: '0x60006000fd' }];

async function minedOnNewNode(graphql: boolean): Promise<{ chain: Upstream; hashes: string[] }> {
  const network = await LocalNetwork.start(binary as string, { validators: 1, graphql });
  const node = network.nodes[0]!;
  const chain = new Upstream(`http://127.0.0.1:${node.httpPort}`);
  onTestFinished(async () => {
    await chain.close();
    await network.remove();
  });
  await network.until('the node to respond', 60, async () => (await network.blockNumber(node)) >= 0);
  const wallet = new Wallet(`0x${'52'.repeat(32)}`);
  const hashes: string[] = [];
  // Send the lowest nonce last, so that all transactions land in one block.
  for (const [nonce, fields] of [...KINDS.entries()].reverse()) {
    const raw = await wallet.signTransaction({ type: 0, chainId: CHAIN_ID, gasLimit: 100_000, nonce, ...fields });
    hashes[nonce] = await network.call(node, 'eth_sendRawTransaction', [raw]);
  }
  await network.until(
    'a receipt',
    60,
    async () => (await chain.call('eth_getTransactionReceipt', [hashes[2]])) !== null,
  );
  return { chain, hashes };
}

describe.skipIf(binary === undefined)('the receipts of a whole block on real GoQuorum (GOQUORUM_BIN)', () => {
  test('match the results of eth_getTransactionReceipt', { timeout: 180_000 }, async () => {
    const { chain, hashes } = await minedOnNewNode(true);
    const singles = await Promise.all(hashes.map((hash) => chain.call('eth_getTransactionReceipt', [hash])));
    // GoQuorum's resolvers share the block without a lock, so a request may fail.
    const whole = await vi.waitUntil(() => chain.blockReceipts(hashes[1]!), { timeout: 30_000 });
    expect(whole.map(({ status }) => status)).toEqual(['0x1', '0x1', '0x0']);
    expect(singles).toMatchObject(whole);
    expect(await chain.blockReceipts(`0x${'00'.repeat(32)}`)).toBeUndefined();
  });

  test("cannot read a block's receipts from a node without --graphql", { timeout: 180_000 }, async () => {
    const { chain, hashes } = await minedOnNewNode(false);
    expect(await chain.blockReceipts(hashes[0]!)).toBeUndefined();
  });
});
