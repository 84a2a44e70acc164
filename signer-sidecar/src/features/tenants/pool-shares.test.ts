import { beforeEach, expect, test } from 'vitest';
import type { PooledTransaction } from '../../adapters/geth/pool.ts';
import { PoolShares } from './pool-shares.ts';

const BLOCK = 60_000_000;
let now: number;
let shares: PoolShares;
/** A stand-in for the node's pool: each sender's mined nonce, and its transactions. */
let accounts: Map<string, { latest: number; held: Map<number, PooledTransaction> }>;

const accountOf = (sender: string) =>
  accounts.get(sender) ?? accounts.set(sender, { latest: 0, held: new Map() }).get(sender)!;

function noncesOf(sender: string) {
  const { latest, held } = accountOf(sender);
  let pending = latest;
  while (held.has(pending)) pending += 1;
  return { latest, pending };
}

function readPool(gasPrice = 0n, askedAt = ++now) {
  const pool = { pending: new Map(), queued: new Map() };
  for (const [sender, { held }] of accounts) {
    const { pending } = noncesOf(sender);
    const sorted = [...held.values()].sort((a, b) => a.nonce - b.nonce);
    for (const [state, list] of Map.groupBy(sorted, ({ nonce }) => (nonce < pending ? 'pending' : 'queued')))
      pool[state].set(sender, list);
  }
  return shares.update({ pool, askedAt, blockGasLimit: BLOCK, gasPrice });
}

function restartGateway(gasPrice = 0n) {
  shares = new PoolShares(() => now);
  readPool(gasPrice);
}

function mine(sender: string, count: number) {
  const account = accountOf(sender);
  for (const end = account.latest + count; account.latest < end; ) account.held.delete(account.latest++);
  readPool();
}

/** Sends `count` consecutive nonces in one batch, and counts the admitted ones. */
function send(
  tenant: string,
  count: number,
  { sender = tenant, from = 0, gas = 60_000, limit = 2_048, refused = false } = {},
) {
  const nonces = noncesOf(sender);
  const all = Array.from({ length: count }, (_, at) => ({ sender, nonce: from + at, gas, gasPrice: 0n }));
  const admitted = all.flatMap((each) => {
    const settle = shares.take(tenant, limit, each, nonces);
    return settle === undefined ? [] : { each, settle };
  });
  for (const { each, settle } of admitted) {
    if (!refused && each.nonce >= nonces.latest) accountOf(sender).held.set(each.nonce, each);
    settle();
  }
  return admitted.length;
}

beforeEach(() => {
  now = 0;
  accounts = new Map();
  restartGateway();
});

test('leaves room for each further tenant, and a quarter of the pool for the host', () => {
  expect([...'abcdefghij'].map((tenant) => send(tenant, 4_000))).toEqual([2_048, 682, 228, 76, 25, 8, 3, 1, 1, 1]);
});

test('admits six transactions that each fill a block', () => {
  expect(send('a', 100, { gas: BLOCK })).toBe(6);
});

test('gives a tenant with many accounts only the reserved slots in addition', () => {
  const admitted = Array.from({ length: 100 }, (_, at) => send('a', 100, { sender: `${at}`, limit: 100 }));
  expect(admitted.reduce((sum, count) => sum + count)).toBe(115);
});

test('counts the transactions that an account sent through another node', () => {
  expect(send('a', 100, { from: 90, limit: 100 })).toBe(10);
});

test('admits a resend and a nonce that is already used while the share is full', () => {
  mine('a', 5);
  send('a', 16, { from: 5, limit: 16 });
  expect(send('a', 100, { limit: 16 })).toBe(21);
});

test('refuses a replacement with more gas than the share has room for', () => {
  send('a', 16, { limit: 16 });
  expect(send('a', 15, { from: 1, limit: 16, gas: BLOCK })).toBe(0);
});

test('frees the slots of mined and of refused transactions', () => {
  send('a', 16, { limit: 16 });
  mine('a', 10);
  expect(send('a', 16, { sender: 'x', limit: 16, refused: true })).toBe(10);
  expect([readPool(), readPool()]).toEqual([true, false]);
  expect(send('a', 16, { sender: 'y', limit: 16 })).toBe(10);
});

test('counts a transaction although the node refused a copy with its nonce', () => {
  const copy = shares.take('a', 2_048, { sender: 'a', nonce: 0, gas: BLOCK }, noncesOf('a'))!;
  expect(send('a', 100, { gas: BLOCK })).toBe(6);
  copy();
  readPool();
  expect(send('a', 100, { sender: 'b', gas: BLOCK })).toBe(0);
});

test('keeps the slots of a transaction that was on its way while the pool was read', () => {
  const askedAt = ++now;
  const settle = shares.take('a', 300, { sender: 'a', nonce: 0, gas: BLOCK }, noncesOf('a'))!;
  expect(readPool()).toBe(false);
  settle();
  expect([readPool(0n, askedAt), readPool()]).toEqual([false, true]);
});

test('counts transactions behind gaps for as long as the node holds them, and admits their filler', () => {
  expect(send('a', 100, { sender: 'x', from: 1, gas: BLOCK })).toBe(6);
  now += 24 * 3_600_000;
  readPool();
  expect(send('a', 100, { sender: 'y', from: 1, gas: BLOCK })).toBe(0);
  expect(send('a', 1, { sender: 'x', gas: BLOCK })).toBe(1);
});

test('counts pending transactions after a restart, until they are mined', () => {
  send('a', 100, { gas: BLOCK });
  restartGateway();
  expect(send('a', 100, { sender: 'x', gas: BLOCK })).toBe(1);
  expect(send('a', 100, { sender: 'y', gas: BLOCK })).toBe(0);
  mine('a', 6);
  expect(send('a', 100, { sender: 'y', gas: BLOCK })).toBe(5);
});

test('admits no more transactions behind gaps after a restart, but those in order', () => {
  send('a', 100, { sender: 'x', from: 1, gas: BLOCK });
  restartGateway();
  expect(send('a', 100, { sender: 'y', from: 1, gas: BLOCK })).toBe(0);
  expect([0, 1, 2].map((from) => send('b', 1, { from, gas: BLOCK }))).toEqual([1, 1, 1]);
});

test('lets a tenant fill the gaps of earlier transactions only one share at a time', () => {
  for (const sender of 'xyz') {
    accountOf(sender).held = new Map([1, 2, 3, 4, 5, 6].map((nonce) => [nonce, { nonce, gas: BLOCK, gasPrice: 0n }]));
  }
  restartGateway();
  expect([...'xyz'].map((sender) => send('a', 1, { sender }))).toEqual([1, 0, 0]);
  mine('x', 7);
  expect([...'yz'].map((sender) => send('a', 1, { sender }))).toEqual([1, 0]);
});

test("does not count earlier transactions below the network's price against other tenants", () => {
  send('a', 2_048);
  restartGateway(1n);
  expect(send('b', 4_000)).toBe(1_452);
});

test("admits 64 transactions of an account while other senders fill the node's pool", () => {
  accountOf('host').held = new Map(
    Array.from({ length: 3_500 }, (_, nonce) => [nonce, { nonce, gas: BLOCK / 10, gasPrice: 0n }]),
  );
  readPool();
  expect(send('a', 100)).toBe(64);
});
