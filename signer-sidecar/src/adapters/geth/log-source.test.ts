import { expect, test } from 'vitest';
import { gethLogSource } from './log-source.ts';

test.each([
  [true, 0],
  [false, 3],
])('if private state is %s, a head is returned with %i of three pending headers unread', async (isPrivate, left) => {
  const pending = ['0x5', '0x5', '0x6'];
  const source = gethLogSource(async (request) => {
    const isHead = 'method' in request && request.method === 'eth_blockNumber';
    return JSON.stringify({ result: isHead ? '0x5' : { number: pending.shift() } });
  }, isPrivate);
  expect([await source.head(), pending.length]).toEqual([5, left]);
});
