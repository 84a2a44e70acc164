import { beforeEach, expect, test } from 'vitest';
import { FORGET_MS, PoolShares } from './pool-shares.ts';

const blockGasLimit = 60_000_000;
let now: number;
let shares: PoolShares;
const chain = (sender: string, mined: number) => ({ blockGasLimit, nextNonces: new Map([[sender, mined]]) });

/** Counts the admitted ones of `count` consecutive nonces. */
function send(
  tenant: string,
  count: number,
  { sender = tenant, mined = 0, from = 0, gas = 60_000, limit = 2_048 } = {},
) {
  const take = (_: unknown, at: number) =>
    shares.take(tenant, limit, { sender, nonce: mined + from + at, gas }, chain(sender, mined));
  return Array.from({ length: count }, take).filter(Boolean).length;
}

beforeEach(() => {
  now = 0;
  shares = new PoolShares(() => now);
});

test('leaves room for each further tenant, and a quarter of the pool for the host', () => {
  expect([...'abcdefghij'].map((tenant) => send(tenant, 4_000))).toEqual([2_048, 682, 228, 76, 25, 8, 3, 1, 1, 1]);
});

test('admits six transactions that each fill a block', () => {
  expect(send('a', 100, { gas: blockGasLimit })).toBe(6);
});

test('gives a tenant with many accounts only the reserved slots in addition', () => {
  const admitted = Array.from({ length: 100 }, (_, at) => send('a', 100, { sender: `${at}`, limit: 100 }));
  expect(admitted.reduce((sum, count) => sum + count)).toBe(115);
});

test('counts the transactions that an account sent through another node', () => {
  expect(send('a', 100, { from: 90, limit: 100 })).toBe(10);
});

test('admits a resend and a nonce that is already used while the share is full', () => {
  send('a', 16, { mined: 5, limit: 16 });
  expect(send('a', 100, { mined: 5, from: -5, limit: 16 })).toBe(21);
});

test('refuses a replacement with more gas than the share has room for', () => {
  send('a', 16, { limit: 16 });
  expect(send('a', 15, { from: 1, limit: 16, gas: blockGasLimit })).toBe(0);
});

test('admits next nonces while transactions behind gaps fill the share, and forgets those later', () => {
  for (const sender of 'xy') send('a', 8, { sender, from: 1, limit: 16 });
  expect(send('a', 10, { limit: 16 })).toBe(1);
  now = FORGET_MS;
  shares.release(chain('a', 1));
  expect(shares.senders()).toEqual([]);
  expect(send('a', 10, { mined: 1, limit: 16 })).toBe(10);
});

test('frees the slots of mined and of refused transactions', () => {
  send('a', 16, { limit: 16 });
  shares.release(chain('a', 10));
  shares.take('a', 16, { sender: 'x', nonce: 0, gas: 1 }, chain('x', 0))!();
  expect(send('a', 16, { sender: 'y', limit: 16 })).toBe(10);
});
