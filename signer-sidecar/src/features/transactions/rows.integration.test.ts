import { randomUUID } from 'node:crypto';
import { tallyText } from '@quorum-operator/common/formats/tally.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { tallyOf, unminedGroups } from '../freezes/tally.ts';
import { listTransactions } from '../payments/history-rows.ts';
import { markFollowed, markSent } from '../repair/rows.ts';
import { endTransaction, insertTransactions, markAccepted, type NewTransaction, openTransactions } from './rows.ts';
import { insertSignedTransfer } from './signed-transfer-rows.ts';

const address = `0x${'a1'.repeat(20)}`;
const ids = Array.from({ length: 8 }, () => randomUUID());
let store: EmbeddedStore;

beforeAll(async () => {
  store = new EmbeddedStore('memory://', pino({ level: 'silent' }));
  await store.whenReady();
  await store.query("INSERT INTO accounts VALUES ($1, 'a', '01', 1, 'a', 'b')", [address]);
  await store.query(
    `INSERT INTO transactions (id, address, nonce, status, purpose, request_hash, raw, hash, issuer, subject, node, created_at)
     SELECT gen_random_uuid(), $1, n, 'mined', 'request', '', repeat('0', 400), '', '', '', '', to_timestamp(n)
     FROM generate_series(1, 2000) AS n`,
    [address],
  );
  await store.query('ANALYZE transactions');
});
afterAll(() => store.close());

async function scansOf(run: (queries: Queries) => Promise<unknown>): Promise<string[]> {
  let plan = '';
  await run({
    query: async (sql, parameters) => {
      plan += JSON.stringify(await store.query(`EXPLAIN ${sql}`, parameters));
      return [];
    },
  });
  return [...new Set(plan.match(/transactions_[a-z_]+|Seq Scan on transactions/g))];
}

test.each<[string, (queries: Queries) => Promise<unknown>]>([
  ['markAccepted', (queries) => markAccepted(queries, ids)],
  ['markSent', (queries) => markSent(queries, ids)],
  ['markFollowed', (queries) => markFollowed(queries, ids)],
  ['endTransaction', (queries) => endTransaction(queries, ids[0]!, 'failed', 'refused')],
])('%s finds its rows by the primary key, also when the statistics show no open transaction', async (_, run) => {
  expect(await scansOf(run)).toEqual(['transactions_pkey']);
});

/** Stores `count` transactions of a new account, with the size of token transfers. */
async function insertSigned(account: string, count: number): Promise<string[]> {
  await store.query("INSERT INTO accounts VALUES ($1, 'a', '01', 1, 'a', 'b')", [account]);
  await store.query('INSERT INTO nonces VALUES ($1, $2)', [account, count]);
  const fields = {
    address: account,
    requestHash: '',
    raw: '0'.repeat(600),
    hash: '',
    issuer: '',
    subject: '',
    node: '',
  };
  const rows = Array.from({ length: count }, (_, nonce) => ({
    ...fields,
    id: randomUUID(),
    nonce,
    purpose: 'request' as const,
  }));
  await insertTransactions(store, rows);
  return rows.map(({ id }) => id);
}

test('marks a full batch as accepted without an index entry', async () => {
  const batch = await insertSigned(`0x${'a2'.repeat(20)}`, 64);
  const updates = await store.transaction(async (queries) => {
    await markAccepted(queries, batch);
    return queries.query("SELECT pg_stat_get_xact_tuples_hot_updated('transactions'::regclass)::int AS hot");
  });
  expect(updates).toEqual([{ hot: 64 }]);
});

test('reads a transaction as sent whether its request or the repair loop marked it', async () => {
  const account = `0x${'a3'.repeat(20)}`;
  const [accepted, resent, unsent] = await insertSigned(account, 3);
  await markAccepted(store, [accepted!]);
  await markSent(store, [resent!]);
  const { open } = await openTransactions(store, account, 10);
  expect(open.map(({ status }) => status)).toEqual(['sent', 'sent', 'signed']);
  const list = (state: 'signed' | 'sent') => listTransactions(store, undefined, { account, state, limit: 10 });
  expect(await list('sent')).toMatchObject([resent, accepted].map((id) => ({ id, state: 'sent' })));
  expect(await list('signed')).toMatchObject([{ id: unsent, state: 'signed' }]);
});

test("adds up users' unmined transactions per asset, without the recorded terms of private ones", async () => {
  const account = `0x${'a4'.repeat(20)}`;
  await insertSigned(account, 0);
  await store.query('UPDATE nonces SET next = 8, held_from = 1 WHERE address = $1', [account]);
  const [token, secret] = ['0xe1', '0xe2'];
  const unit = { decimals: 2, symbol: 'EURT' };
  const row = (fields: Partial<NewTransaction>, nonce: number): NewTransaction => ({
    ...{ id: randomUUID(), address: account, nonce, purpose: 'request', requestHash: '', raw: '', hash: `0x${nonce}` },
    ...{ issuer: 'idp', subject: 'alice', node: '', ...fields },
  });
  const rows: Partial<NewTransaction>[] = [
    { payment: { token, amount: '100' }, unit },
    { payment: { token, amount: '250' }, unit },
    { payment: { token, amount: '300' }, unit },
    { payment: { token, amount: '900', operation: 'mint' }, unit },
    { payment: { amount: '7' } },
    { payment: { token: secret, amount: '666' }, privateSend: { manager: 't', args: { privateFor: ['k'] } } },
    {},
    { purpose: 'filler' },
  ];
  await insertTransactions(store, rows.map(row));
  await insertSignedTransfer(store, row({ payment: { token, amount: '11' }, unit }, 9));
  const { held, sent } = Object.groupBy(await unminedGroups(store, account), ({ isHeld }) =>
    isHeld ? 'held' : 'sent',
  );
  expect(tallyText(tallyOf(sent!))).toBe('2 transactions (1.11 EURT)');
  expect(tallyText(tallyOf(held!))).toBe('6 transactions (minting 9.00 EURT; 5.50 EURT; 7 wei; 1 private; 1 other)');
  expect(JSON.stringify(held)).not.toMatch(/666|0xe2/);
});
