import { randomUUID } from 'node:crypto';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { markSent } from '../repair/rows.ts';
import { endTransaction, insertTransactions, markMined } from '../transactions/rows.ts';
import { insertSignedTransfer } from '../transactions/signed-transfer-rows.ts';
import { listTransactions, transactionById } from './history-rows.ts';

const store = new EmbeddedStore('memory://', pino({ level: 'silent' }));
const address = `0x${'ab'.repeat(20)}`;
const alice = { issuer: 'i', subject: 'alice' };

beforeAll(async () => {
  await store.whenReady();
  await store.query(
    `INSERT INTO accounts (address, name, key_id, chain_id, genesis_sha256, config_hash) VALUES ($1, 'a', '01', 1, 'g', 'c')`,
    [address],
  );
});
afterAll(() => store.close());

let nonce = 0;
async function insert(
  subject = 'alice',
  more: object = {},
  queries: Queries = store,
): Promise<{ id: string; hash: string }> {
  const id = randomUUID();
  const hash = `0x${nonce.toString(16).padStart(64, '0')}`;
  const common = { address, nonce, requestHash: 'h', raw: '0x01', issuer: 'i', subject, node: 'n1' };
  const acceptedAt = '2026-01-01T00:00:00.000Z';
  await insertTransactions(queries, [{ id, hash, purpose: 'request', acceptedAt, ...common, ...more }]);
  nonce += 1;
  return { id, hash };
}
const stateOf = (id: string) => transactionById(store, id);

test('shows each state with its time, and the receipt once mined', async () => {
  const { id, hash } = await insert();
  expect(await stateOf(id)).toMatchObject({ id, hash, from: address, state: 'signed', node: 'n1', private: false });
  await markSent(store, [id]);
  expect((await stateOf(hash))?.state).toBe('sent');
  await markMined(store, [{ id, blockNumber: 7, receiptStatus: 0, gasUsed: 21_000 }]);
  const view = await stateOf(id);
  expect(view?.receipt).toEqual({ blockNumber: 7, status: 'reverted', gasUsed: 21_000 });
  expect(view?.history.map(({ state }) => state)).toEqual(['accepted', 'signed', 'sent', 'mined']);
  expect(view?.history[0]?.at).toBe('2026-01-01T00:00:00.000Z');
});

test('includes the sent state when a transaction is mined before it is marked as sent', async () => {
  const { id } = await insert();
  await markMined(store, [{ id, blockNumber: 7, receiptStatus: 1, gasUsed: 21_000 }]);
  await markSent(store, [id]);
  const view = await stateOf(id);
  expect(view?.history.map(({ state }) => state)).toEqual(['accepted', 'signed', 'sent', 'mined']);
});

test('shows the reason for failed and replaced transactions', async () => {
  const [failed, replaced] = [await insert(), await insert()];
  await endTransaction(store, failed.id, 'failed', 'Gas price not 0');
  await endTransaction(store, replaced.id, 'replaced', 'nonce too low');
  expect(await stateOf(failed.id)).toMatchObject({ state: 'failed', reason: 'Gas price not 0' });
  expect(await stateOf(replaced.id)).toMatchObject({ state: 'replaced', reason: 'nonce too low' });
});

test('returns the owner and private flag, and hides fillers and unknown ids', async () => {
  const privateSend = { args: { privateFor: [] }, manager: 't' };
  const { id } = await insert('bob', { privateSend });
  expect(await transactionById(store, id)).toMatchObject({
    user: { issuer: 'i', subject: 'bob' },
    private: true,
  });
  const filler = await insert('', { purpose: 'filler' });
  for (const unknown of [filler.id, randomUUID(), `0x${'ff'.repeat(32)}`, "'; DROP TABLE transactions", '']) {
    expect(await transactionById(store, unknown)).toBeUndefined();
  }
});

test('prefers the live transaction when deterministic signatures give two the same hash', async () => {
  const refused = await insert('bob');
  await endTransaction(store, refused.id, 'failed', 'insufficient funds');
  nonce -= 1;
  const { id, hash } = await insert('alice');
  expect(hash).toBe(refused.hash);
  await markMined(store, [{ id, blockNumber: 7, receiptStatus: 1, gasUsed: 21_000 }]);
  expect(await transactionById(store, hash)).toMatchObject({ user: alice, id, state: 'mined' });
});

test("pages through a user's own transactions, newest first", async () => {
  const carol = { issuer: 'i', subject: 'carol' };
  const created: string[] = [];
  for (let index = 0; index < 5; index += 1) created.unshift((await insert('carol')).id);
  const first = await listTransactions(store, carol, { limit: 2 });
  const second = await listTransactions(store, carol, { limit: 2, before: first[1]!.id });
  const rest = await listTransactions(store, carol, { limit: 200, before: second[1]!.id });
  expect([...first, ...second, ...rest].map(({ id }) => id)).toEqual(created);
  expect((await listTransactions(store, alice, { limit: 200 })).some(({ id }) => created.includes(id))).toBe(false);
});

test('orders the transactions of one commit by nonce across pages', async () => {
  const created: string[] = [];
  await store.transaction(async (queries) => {
    for (let index = 0; index < 9; index += 1) created.unshift((await insert('dave', {}, queries)).id);
  });
  const dave = { issuer: 'i', subject: 'dave' };
  const listed: string[] = [];
  for (let page = await listTransactions(store, dave, { limit: 2 }); page.length > 0; ) {
    listed.push(...page.map(({ id }) => id));
    page = await listTransactions(store, dave, { limit: 2, before: listed.at(-1) });
  }
  expect(listed).toEqual(created);
});

test('lists identical bytes once, however often they are signed or sent', async () => {
  const erin = { issuer: 'i', subject: 'erin' };
  const signed = { hash: `0x${'ee'.repeat(32)}`, payment: { recipient: address, amount: '5' } };
  for (const id of [randomUUID(), randomUUID()])
    await insertSignedTransfer(store, { ...erin, ...signed, id, address, nonce, node: 'n1' });
  const list = () => listTransactions(store, erin, { limit: 9, payments: true });
  expect(await list()).toMatchObject([{ state: 'signed', signedOnly: true, amount: '5' }]);
  const { id } = await insert('erin', signed);
  expect(await list()).toMatchObject([{ id }]);
});
