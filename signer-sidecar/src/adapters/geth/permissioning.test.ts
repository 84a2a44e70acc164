import { expect, it } from 'vitest';
import type { UpstreamResponse } from './chain.ts';
import { Permissioning } from './permissioning.ts';

const NO_API = { error: { code: -32601, message: 'the method does not exist/is not available' } };

it.each<[string, boolean, UpstreamResponse, boolean, boolean]>([
  ['holds back a node before its first sync', false, { result: true }, true, false],
  ['admits a node that enforces the contracts while a sync pauses its mining', false, { result: false }, true, true],
  ['admits a node whose contracts restrict nobody yet', true, { result: true }, true, true],
  ['holds back a node that lacks the declared configuration', true, NO_API, true, false],
  ['admits an adopted node without a configuration', false, NO_API, false, true],
  ['holds back an adopted node that loads an undeclared configuration', false, { result: true }, false, false],
])('%s', async (_, mining, allowed, declared, admitted) => {
  const standIn = { call: async () => null, batch: async () => [{ result: mining }, allowed, { result: false }] };
  expect(await new Permissioning(standIn, { declared }).admits()).toBe(admitted);
});

it('holds back a node that is still syncing the blocks from before the contracts applied', async () => {
  const responses = [{ result: true }, { result: true }, { result: { currentBlock: '0x5', highestBlock: '0x500' } }];
  const standIn = { call: async () => null, batch: async () => responses };
  expect(await new Permissioning(standIn, { declared: true }).admits()).toBe(false);
});
