import { expect, test } from 'vitest';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import type { TransactionBody } from '../../base/intent.ts';
import type { TransactionRequest } from '../transactions/fields.ts';
import { ChainFactsCache } from './chain-facts.ts';
import { chooseFees, costOf } from './prepare.ts';

const request: TransactionRequest = { from: `0x${'22'.repeat(20)}`, value: 0n, data: '0x' };

function factsOf(gasPrice: string, baseFeePerGas?: string) {
  const responses: Record<string, unknown> = {
    eth_gasPrice: gasPrice,
    eth_getBlockByNumber: { gasLimit: '0x1', baseFeePerGas },
  };
  return new ChainFactsCache({
    call: async (method) => responses[method],
  } as Partial<ChainClient> as ChainClient).get();
}

test.each<[gasPrice: string, baseFee: string | undefined, fees: object]>([
  ['0x0', undefined, { type: 0, gasPrice: 0n }],
  ['0x7', undefined, { type: 0, gasPrice: 7n }],
  ['0x7', '0x0', { type: 2, maxFeePerGas: 0n, maxPriorityFeePerGas: 0n, accessList: [] }],
  ['0x7', '0x5', { type: 2, maxFeePerGas: 12n, maxPriorityFeePerGas: 2n, accessList: [] }],
])('takes default fees from the chain for gas price %s and base fee %s', async (gasPrice, baseFee, fees) => {
  expect(chooseFees(request, await factsOf(gasPrice, baseFee))).toEqual(fees);
});

test('chooses the type that the given fields need, and refuses one that the chain lacks', async () => {
  const [before, since] = [await factsOf('0x0'), await factsOf('0x0', '0x0')];
  expect(chooseFees({ ...request, accessList: [] }, before).type).toBe(1);
  expect(chooseFees({ ...request, gasPrice: 1n }, since).type).toBe(0);
  expect(() => chooseFees({ ...request, maxFeePerGas: 1n }, before)).toThrow('EIP-1559');
  expect(() => chooseFees({ ...request, type: 2 }, before)).toThrow('EIP-1559');
});

test('costOf is the value plus the gas limit at the maximum price', () => {
  const common = { chainId: 1, gas: 21_000n, to: `0x${'11'.repeat(20)}`, value: 7n, data: '0x' };
  const bodies: TransactionBody[] = [
    { type: 0, ...common, gasPrice: 2n },
    { type: 1, ...common, gasPrice: 2n, accessList: [] },
    { type: 2, ...common, maxFeePerGas: 2n, maxPriorityFeePerGas: 1n, accessList: [] },
  ];
  expect(bodies.map(costOf)).toEqual([42_007n, 42_007n, 42_007n]);
  expect(costOf({ type: 0, ...common, gasPrice: 0n })).toBe(7n);
});
