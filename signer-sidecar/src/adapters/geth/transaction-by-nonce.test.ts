import { expect, test } from 'vitest';
import type { ChainClient } from './chain.ts';
import { UpstreamRpcError } from './node-errors.ts';
import { transactionByNonce } from './transaction-by-nonce.ts';

/** Stand-in for a node at block 1000 that keeps the state of 128 blocks. */
const nodeWithNonceIn = (mined: number): ChainClient => ({
  batch: async () => [],
  async call(method, [first, second]) {
    if (method === 'eth_blockNumber') return 1_000;
    if (method === 'eth_getBlockByNumber')
      return {
        transactions:
          Number(first) === mined
            ? [
                { from: '0xb', nonce: '0x7' },
                { from: '0xA', nonce: '0x7', hash: '0x1' },
              ]
            : [],
      };
    if (Number(second) < 873) throw new UpstreamRpcError(method, { code: -32000, message: 'missing trie node' });
    return Number(second) < mined ? 7 : 8;
  },
});

test.each([
  [1_000, '0x1'],
  [873, '0x1'],
  [872, undefined],
])('a nonce in block %i gives %s', async (block, hash) => {
  expect((await transactionByNonce(nodeWithNonceIn(block), '0xa', 7, []))?.hash).toBe(hash);
});

test('a node that lags gives no verdict', async () => {
  await expect(transactionByNonce(nodeWithNonceIn(1_001), '0xa', 7, [])).rejects.toThrow('nonce 7');
});
