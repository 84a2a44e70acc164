import { expect, test } from 'vitest';
import { isLagging } from './lagging.ts';

const peer = (difficulty: number) => ({ protocols: { eth: { difficulty } } });
const alone = { admin_peers: [], istanbul_isValidator: true, istanbul_getValidators: ['a'] };

test.each<[string, Record<string, unknown>, boolean]>([
  ['is syncing', { eth_syncing: { currentBlock: '0x1' } }, true],
  ['has a peer with a longer chain', { admin_peers: [peer(9), peer(11)] }, true],
  ['has only peers at its own height', { admin_peers: [peer(9), peer(10)] }, false],
  ['is the only validator', alone, false],
  ['is a member without peers', { ...alone, istanbul_isValidator: false }, true],
  ['is one of two validators, without peers', { ...alone, istanbul_getValidators: ['a', 'b'] }, true],
  ['does not show its peers', { eth_syncing: false }, false],
])('decides by the evidence for a node with an old head that %s', async (_, results, expected) => {
  const node = {
    call: async () => ({ timestamp: '0x64', totalDifficulty: '0xa' }),
    batch: async (calls: { method: string }[]) =>
      calls.map(({ method }) =>
        method in results ? { result: results[method] } : { error: { code: -32601, message: '' } },
      ),
  };
  expect([await isLagging(node, 101), await isLagging(node, 100)]).toEqual([expected, false]);
});
