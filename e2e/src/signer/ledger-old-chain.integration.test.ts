import type { ChainClient } from '@quorum-operator/signer-sidecar/adapters/geth/chain.ts';
import { Upstream } from '@quorum-operator/signer-sidecar/adapters/geth/upstream.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { PrivateOutcomes } from '@quorum-operator/signer-sidecar/features/ledger/private-outcomes.ts';
import { observe, silent } from '@quorum-operator/signer-sidecar/test/ledger/ledger-fixture.ts';
import { CHAIN_ID, LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { getCreateAddress, Wallet } from 'ethers';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';

const binary = process.env.GOQUORUM_BIN;
const wallet = new Wallet(`0x${'52'.repeat(32)}`);
const REVERTS = { data: '0x60006000fd' };
/** A transfer, a deployment and a failed deployment, and then a block with only a failure. */
const ROUNDS = [[{ to: `0x${'cc'.repeat(20)}` }, { data: '0x60016000f3' }, REVERTS], [REVERTS]];

describe.skipIf(binary === undefined)('the ledger beyond --txlookuplimit of real GoQuorum (GOQUORUM_BIN)', () => {
  let network: LocalNetwork;
  let chain: Upstream;

  beforeAll(async () => {
    const options = { validators: 1, graphql: true, gcMode: 'Full', extraArgs: ['--txlookuplimit', '2'] } as const;
    network = await LocalNetwork.start(binary as string, options);
    const node = network.nodes[0]!;
    chain = new Upstream(`http://127.0.0.1:${node.httpPort}`);
    await network.until('the node to respond', 60, async () => (await network.blockNumber(node)) >= 0);
    let nonce = 0;
    let hash = '';
    for (const round of ROUNDS) {
      for (const fields of round) {
        const raw = await wallet.signTransaction({ type: 0, chainId: CHAIN_ID, gasLimit: 100_000, nonce, ...fields });
        hash = await network.call(node, 'eth_sendRawTransaction', [raw]);
        nonce += 1;
      }
      const mined = async () => Number(await chain.call('eth_getTransactionCount', [wallet.address, 'latest']));
      await network.until('the transactions', 60, async () => (await mined()) === nonce);
    }
    const receipt = () => chain.call('eth_getTransactionReceipt', [hash]);
    await network.until('geth to drop the index', 60, async () => (await receipt()) === null);
  }, 240_000);

  afterAll(async () => {
    await chain?.close();
    await network?.remove();
  });

  async function ledgerOf(client: ChainClient): Promise<EmbeddedStore> {
    const store = new EmbeddedStore('memory://', silent);
    onTestFinished(() => store.close());
    await store.whenReady();
    await observe(client, store).settle();
    return store;
  }
  const outcomes = (store: EmbeddedStore) =>
    store.query('SELECT status, contract, gas > 0 AS gas FROM ledger_transactions ORDER BY block, index');
  const failed = { status: 0, contract: null, gas: true };
  const contract = getCreateAddress({ from: wallet.address, nonce: 1 }).toLowerCase();
  const known = [{ status: 1, contract: null, gas: true }, { status: 1, contract, gas: true }, failed, failed];

  test('reads the receipts through GraphQL', async () => {
    expect(await outcomes(await ledgerOf(chain))).toEqual(known);
  });

  test("stores the transactions without outcomes where it cannot reach the node's GraphQL", async () => {
    const store = await ledgerOf({ call: (...call) => chain.call(...call), batch: (calls) => chain.batch(calls) });
    expect(await outcomes(store)).toEqual(Array(4).fill({ status: null, contract: null, gas: null }));
    expect(await store.query('SELECT transactions, failed FROM ledger_accounts')).toEqual([
      { transactions: 4, failed: 0 },
    ]);
  });

  test('checks private outcomes past such blocks, and keeps the stored ones', async () => {
    const store = await ledgerOf(chain);
    // Without Tessera the transactions are public, but the check reads only these columns.
    await store.query(`UPDATE ledger_transactions SET kind = 'private'`);
    await store.query('UPDATE ledger_blocks SET private = transactions');
    const party = { tesseras: () => ['alpha'], batch: chain.batch.bind(chain) } as never;
    const context = { consortium: 'demo', organization: 'alpha', node: 'alpha', memberOf: () => undefined };
    const check = new PrivateOutcomes(store, party, { write: async () => {} }, context);
    const cursor = () => store.query('SELECT next_block FROM ledger_private_outcomes');
    await check.step(100);
    expect(await cursor()).toEqual([]);
    await check.step(5_000);
    expect([await cursor(), await outcomes(store)]).toEqual([[{ next_block: 5_000 }], known]);
  });
});
