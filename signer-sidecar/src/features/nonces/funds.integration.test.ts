import { randomUUID } from 'node:crypto';
import fc from 'fast-check';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { reserveAtLeast } from '../replacements/rows.ts';
import { insertTransactions, markMined } from '../transactions/rows.ts';
import { Funds } from './funds.ts';
import { lockNonce } from './rows.ts';

const address = `0x${'a1'.repeat(20)}`;
const token = `0x${'70'.repeat(20)}`;
let store: EmbeddedStore;

beforeAll(async () => {
  store = new EmbeddedStore('memory://', pino({ level: 'silent' }));
  await store.whenReady();
  await store.query(
    "INSERT INTO accounts (address, name, key_id, chain_id, genesis_sha256, config_hash) VALUES ($1, 'a', '01', 1, 'a', 'b')",
    [address],
  );
  await lockNonce(store, address, 0);
});
afterAll(() => store.close());

/** A node that reports this transaction count and balance for the account. */
const nodeAt = (transactions: number, balance: number): ChainClient => ({
  call: async (method) => {
    if (method === 'eth_getTransactionCount') return `0x${transactions.toString(16)}`;
    if (method === 'eth_blockNumber') return '0x10';
    return `0x${balance.toString(16).padStart(64, '0')}`;
  },
  batch: async () => [],
});

test('counts a mined transaction as pending for a node that is a block behind', async () => {
  const id = randomUUID();
  const funds = new Funds(store, address);
  funds.take(id, { native: 10n, token: { address: token, amount: 60n } });
  const common = {
    address,
    purpose: 'request' as const,
    requestHash: '',
    raw: '0x',
    issuer: '',
    subject: '',
    node: '',
  };
  await insertTransactions(store, [{ ...common, id, nonce: 0, hash: '0x01' }]);
  await funds.save(new Map([[id, 0]]));
  await markMined(store, [{ id, blockNumber: 16, receiptStatus: 1, gasUsed: 21_000 }]);

  const outflow = (amount: bigint) => ({ native: 0n, token: { address: token, amount } });
  const behind = new Funds(store, address);
  await expect(behind.check(nodeAt(0, 100), outflow(41n))).rejects.toMatchObject({
    data: { reason: 'insufficient_funds', balance: '100', pending: '60' },
  });
  await behind.check(nodeAt(0, 100), outflow(40n));
  await expect(behind.check(nodeAt(0, 100), { native: 91n })).rejects.toMatchObject({ data: { pending: '10' } });
  // A node with the block already includes the amount in its balance, so it must not count twice.
  await new Funds(store, address).check(nodeAt(1, 40), outflow(40n));
});

test('every 250th transfer removes the oldest amounts, and a bounded number of them', async () => {
  const other = `0x${'b2'.repeat(20)}`;
  await store.query(
    "INSERT INTO transaction_amounts SELECT gen_random_uuid(), $1, n, 1, '', 0 FROM generate_series(0, 2499) AS n",
    [other],
  );
  const transfer = async (nonce: number) => {
    const [id, funds] = [randomUUID(), new Funds(store, other)];
    await funds.check(nodeAt(nonce, 100), { native: 1n });
    funds.take(id, { native: 1n });
    await funds.save(new Map([[id, nonce]]));
    return store.query('SELECT min(nonce)::int AS oldest FROM transaction_amounts WHERE address = $1', [other]);
  };
  expect(await transfer(2_500)).toEqual([{ oldest: 1_000 }]);
  expect(await transfer(2_501)).toEqual([{ oldest: 1_000 }]);
  expect(await transfer(2_750)).toEqual([{ oldest: 1_750 }]);
});

test('allows exactly the balance less the live outflows, after any changes to their rows', async () => {
  const row = fc.record({
    nonce: fc.nat(5),
    wei: fc.bigInt(1n, 50n),
    change: fc.constantFrom('none', 'abandoned', 'repriced', 'deleted'),
  });
  const rows = fc.uniqueArray(row, { selector: ({ nonce }) => nonce });
  const common = {
    address,
    purpose: 'request' as const,
    requestHash: '',
    raw: '0x',
    issuer: '',
    subject: '',
    node: '',
  };
  const property = fc.asyncProperty(rows, fc.nat(5), async (stored, mined) => {
    for (const table of ['transactions', 'transaction_amounts']) await store.query(`DELETE FROM ${table}`);
    let left = 1_000n;
    for (const { nonce, wei, change } of stored) {
      const id = randomUUID();
      await insertTransactions(store, [{ ...common, id, nonce, hash: id }], change === 'abandoned' ? 'failed' : 'sent');
      const reserved = change === 'repriced' ? [1n, wei] : [wei];
      for (const each of reserved) await reserveAtLeast(store, { id, address, nonce } as never, each);
      if (change === 'deleted') await store.query('DELETE FROM transaction_amounts WHERE transaction_id = $1', [id]);
      else if (change !== 'abandoned' && nonce >= mined) left -= wei;
    }
    const check = (native: bigint) => new Funds(store, address).check(nodeAt(mined, 1_000), { native });
    await check(left);
    await expect(check(left + 1n)).rejects.toMatchObject({ data: { pending: String(1_000n - left) } });
  });
  await fc.assert(property, { numRuns: 40 });
});
