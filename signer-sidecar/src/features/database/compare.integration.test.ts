/** The comparison's edge cases, on a chain that mines on demand. e2e/src/payments/database.integration.test.ts has the whole story. */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { SignerConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { keccak256, Wallet } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { MemoryHsm } from '../../../test/accounts/memory-hsm-fixture.ts';
import { CHAIN_ID, TestChain, testSigner } from '../../../test/gateway/gateway-fixture.ts';
import { withSignerFiles } from '../../../test/gateway/signer-files.ts';
import { Upstream } from '../../adapters/geth/upstream.ts';
import { Signer } from '../../server/signer/signer.ts';
import { readFreezes } from '../freezes/rows.ts';
import { ChainComparison } from './compare.ts';
import { listMissing } from './missing.ts';
import { markLoaded } from './rows.ts';
import { SignerDatabase } from './signer-database.ts';

const log = pino({ level: 'silent' });
const PAYEE = `0x${'5a'.repeat(20)}`;
const hsm = new MemoryHsm(1);
const folder = mkdtempSync(join(tmpdir(), 'quorum-compare-'));
const config = withSignerFiles(testSigner(hsm.account), folder) as SignerConfig;
const database = new SignerDatabase(config, log, 20);
const { store } = database;
let chain: TestChain;
let node: Upstream;
let comparison: ChainComparison;
let wallets = 0;

beforeAll(async () => {
  chain = await TestChain.start('istanbul', ['--no-mining']);
  node = new Upstream(chain.url);
  const { context } = new Signer({
    config,
    chainConfig: { chainId: CHAIN_ID, genesisSha256: 'a', configHash: 'b' },
    node: 'n1',
    organization: 'alpha',
    hsm,
    store,
    chain: node,
    log,
  });
  comparison = new ChainComparison(database, context);
  comparison.start();
  await store.whenReady();
});
afterAll(async () => {
  await comparison.stop();
  await store.close();
  await chain.stop();
  rmSync(folder, { recursive: true });
});

/** An account whose backup has the next nonce `next`, or no nonce at all. */
async function account(next?: number) {
  const wallet = new Wallet(`0x${String(++wallets).padStart(64, '7')}`);
  const address = wallet.address.toLowerCase();
  await chain.rpc('anvil_setBalance', [address, '0xffff']);
  await store.query("INSERT INTO accounts VALUES ($1, $1, '01', 1, 'a', 'b')", [address]);
  if (next !== undefined)
    await store.query('INSERT INTO nonces (address, next, compared) VALUES ($1, $2, $2)', [address, next]);
  const sign = (nonce: number, value: number) =>
    wallet.signTransaction({ type: 0, chainId: CHAIN_ID, to: PAYEE, gasLimit: 21_000, gasPrice: 0, nonce, value });
  return {
    send: async (nonce: number, value: number) => chain.rpc('eth_sendRawTransaction', [await sign(nonce, value)]),
    record: async (nonce: number, value: number, status: string) =>
      store.query("INSERT INTO transactions VALUES ($1, $2, $3, $4, 'request', '', '', $5, '', '', '')", [
        randomUUID(),
        address,
        nonce,
        status,
        keccak256(await sign(nonce, value)),
      ]),
    missing: async () => (await readFreezes(store)).get(address)?.missingTransactions,
    // restore() mines while it waits, so the chain's length depends on the host's load.
    list: (from?: number, blocks = Number.POSITIVE_INFINITY) =>
      listMissing(store, node, [address], from, { blocks, transactions: 9, ms: 1e6 }),
    address,
  };
}

/** Marks the database as loaded, and waits for the comparison. Transactions in the pool stay there. */
async function restore(): Promise<void> {
  await chain.rpc('evm_setBlockGasLimit', ['0x5000']);
  const { id } = database.identity() as { id: string };
  await markLoaded(store, id);
  await until(() => (database.identity() as { id: string }).id !== id);
  await until(async () => {
    await chain.rpc('evm_mine');
    return store.ready();
  });
  await chain.rpc('evm_setBlockGasLimit', ['0x1000000']);
}

test('freezes exactly the accounts that lack a transaction', async () => {
  const [current, reused, unused, pending] = [await account(2), await account(2), await account(), await account(0)];
  for (const nonce of [0, 1]) await current.record(nonce, 1, 'sent');
  await current.record(2, 1, 'failed');
  for (const nonce of [0, 1, 2]) await current.send(nonce, 1);
  // The node refused the recorded transaction, and a later payment got its nonce.
  await reused.record(0, 1, 'signed');
  await reused.record(1, 1, 'signed');
  await reused.send(0, 2);
  await reused.send(1, 1);
  for (const nonce of [0, 1, 2]) {
    await unused.send(nonce, nonce + 1);
    await chain.rpc('evm_mine');
  }
  await pending.send(0, 5);
  await restore();

  const accounts = [current, reused, unused, pending];
  expect(await Promise.all(accounts.map(({ missing }) => missing()))).toEqual([undefined, 1, 3, 1]);
  expect(await reused.list()).toMatchObject({ transactions: [{ nonce: 0, recipient: PAYEE, amount: '2' }] });
  expect(await pending.list()).toEqual({ count: 1, pending: 1, transactions: [] });
  await chain.rpc('evm_mine');
  expect(await pending.list()).toMatchObject({ pending: 0, transactions: [{ amount: '5' }] });

  const pages = [await unused.list(undefined, 1)];
  while (pages.at(-1)!.next !== undefined) pages.push(await unused.list(pages.at(-1)!.next, 1));
  expect(pages.slice(-3).map(({ transactions }) => transactions.map(({ amount }) => amount))).toEqual([
    ['3'],
    ['2'],
    ['1'],
  ]);
});

test('freezes when a payment took the nonce of a transaction that had failed before the backup', async () => {
  const { record, send, missing } = await account(2);
  await record(0, 1, 'failed');
  await record(1, 1, 'signed');
  await send(0, 2);
  await chain.rpc('evm_mine');
  await restore();
  expect(await missing()).toBe(1);
});

test('does not freeze again for transactions that an earlier restore has shown', async () => {
  const { send, missing, address } = await account(0);
  await send(0, 1);
  await chain.rpc('evm_mine');
  await restore();
  expect(await missing()).toBe(1);
  await store.query('DELETE FROM freezes WHERE address = $1', [address]);
  await restore();
  expect(await missing()).toBeUndefined();
  await send(1, 1);
  await restore();
  expect(await missing()).toBe(2);
});
