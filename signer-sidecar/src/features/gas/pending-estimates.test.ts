import { toQuantity } from 'ethers';
import { describe, expect, test } from 'vitest';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import type { RpcCall, RpcResponse } from '../../base/jsonrpc.ts';
import { PendingEstimates } from './pending-estimates.ts';

const from = `0x${'aa'.repeat(20)}`;
const data = `0xa9059cbb${'00'.repeat(64)}`;
const revert = { code: 3, message: 'execution reverted', data: '0x12345678' };

interface Node {
  gasPrice?: number;
  /** Successive values of the mined nonce. The pending nonce is 2. */
  mined: number[];
  /** The blocks on which the estimate reverts. */
  revertsOn?: string[];
}

describe.each(['alone', 'in a batch'])('eth_estimateGas %s', (mode) => {
  async function estimate({ gasPrice = 0, mined, revertsOn = [] }: Node, ...params: unknown[]): Promise<unknown> {
    const chain: ChainClient = {
      async call(method, [, block]) {
        if (method === 'eth_getBlockByNumber') return { gasLimit: toQuantity(60_000_000) };
        if (method === 'eth_gasPrice') return toQuantity(gasPrice);
        if (method === 'eth_estimateGas') return toQuantity(0);
        return toQuantity(block === 'pending' ? 2 : mined.shift()!);
      },
      batch: async () => [],
    };
    const respond = ({ id, params: callParams }: RpcCall): RpcResponse =>
      revertsOn.includes((callParams as string[])[1] ?? 'pending')
        ? { jsonrpc: '2.0', id, error: revert }
        : { jsonrpc: '2.0', id, result: toQuantity(30_000) };
    const estimates = new PendingEstimates(
      { pass: async (call) => JSON.stringify(respond(call)), passBatch: async (calls) => calls.map(respond) },
      chain,
    );
    const call = { id: 7, method: 'eth_estimateGas', params } as RpcCall;
    const response = mode === 'alone' ? JSON.parse(await estimates.pass(call)) : (await estimates.passBatch([call]))[0];
    expect(response.id).toBe(7);
    return response.error ?? Number(response.result);
  }

  test.each<[string, Node, unknown[], unknown]>([
    ['is unchanged if nothing is unmined', { mined: [2] }, [{ from }], 30_000],
    ["allows for a token's payee with an emptied account", { mined: [2] }, [{ from, data }], 230_000],
    ['allows for one emptied balance where gas has a price', { mined: [2], gasPrice: 1 }, [{ from, data }], 50_000],
    ['keeps the revert of a token transfer', { mined: [2], revertsOn: ['pending'] }, [{ from, data }], revert],
    ['is unchanged without a sender', { mined: [1] }, [{}], 30_000],
    ['is unchanged for a named block', { mined: [1] }, [{ from }, 'latest'], 30_000],
    ['gets headroom behind an unmined transaction', { mined: [1] }, [{ from }, 'pending'], 6_030_000],
    ['gets less headroom where gas has a price', { mined: [1], gasPrice: 1 }, [{ from, data: '0x01' }], 130_000],
    ['gets none for a plain transfer that pays for gas', { mined: [1], gasPrice: 1 }, [{ from }], 30_000],
    ['is repeated after the block if it reverts', { mined: [1, 2], revertsOn: ['pending'] }, [{ from }], 6_030_000],
    ['keeps a lasting revert with its data', { mined: [1, 2], revertsOn: ['pending', 'latest'] }, [{ from }], revert],
    ['is not repeated if nothing is unmined', { mined: [2], revertsOn: ['pending'] }, [{ from }], revert],
  ])('%s', async (_, node, params, expected) => {
    expect(await estimate(structuredClone(node), ...params)).toEqual(expected);
  });
});
