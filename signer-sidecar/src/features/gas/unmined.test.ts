import { expect, test } from 'vitest';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { ChainFactsCache } from './chain-facts.ts';
import { awaitMined, withHeadroom } from './unmined.ts';

test.each<[bigint, boolean, bigint, bigint]>([
  [30_000n, true, 60_000_000n, 6_030_000n],
  [30_000n, true, 700_000_000n, 10_030_000n],
  [30_000n, false, 60_000_000n, 130_000n],
  [7_500_000n, true, 8_000_000n, 8_000_000n],
])('gas %s (free: %s) in blocks of %s gets the limit %s', (gas, isFree, blockGasLimit, expected) => {
  expect(withHeadroom(gas, isFree, { gasPrice: 0n, minGasPrice: 0n, blockGasLimit })).toBe(expected);
});

test("a tenant's headroom is small although gas is free", async () => {
  const call = async (method: string) => (method === 'eth_gasPrice' ? '0x0' : { gasLimit: '60000000' });
  const facts = await new ChainFactsCache({ host: { organization: 'alpha' }, call, batch: async () => [] }).get();
  expect(withHeadroom(30_000n, true, facts)).toBe(130_000n);
});

const chainWith = (...nonces: number[]): ChainClient => ({ call: async () => nonces.shift(), batch: async () => [] });
const longAgo = { address: '0x01', mined: 3, next: 5, since: performance.now() - 60_000 };

test('a wait ends when the chain has made no progress for 20 seconds', async () => {
  expect(await awaitMined(chainWith(3, 5), longAgo)).toBe(false);
});

test('a wait continues while transactions of the account are mined', async () => {
  expect(await awaitMined(chainWith(4, 5), longAgo)).toBe(true);
});

test('a wait ends when the gateway drains', async () => {
  expect(await awaitMined(chainWith(4, 5), longAgo, AbortSignal.abort())).toBe(false);
});
