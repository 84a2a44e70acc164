import { expect, test } from 'vitest';
import { dependenceOf } from './private-reads.ts';

const [one, two] = [`0x${'ab'.repeat(20)}`, `0x${'cd'.repeat(20)}`];
const account = (addresses: string[], plain = false) => ({ kind: 'account', addresses, plain });

test.each([
  ['eth_call', [{ to: one.toUpperCase() }], account([one])],
  ['eth_call', [{ to: one, TO: two }], account([one, two])],
  ['eth_call', [{ data: '0x00' }], { kind: 'none' }],
  ['eth_call', { to: one }, { kind: 'none' }],
  ['eth_createAccessList', [{ to: one }], account([one])],
  ['eth_estimateGas', [{ to: one, data: '0x' }], account([one], true)],
  ['eth_estimateGas', [{ to: one, Input: '0x01' }], account([one])],
  ['eth_getProof', [one, [], 'latest'], account([one])],
  ['eth_storageRoot', [one], account([one])],
  ['eth_getTransactionCount', [one, 'latest'], account([one], true)],
  ['eth_getTransactionCount', [one, 'pending'], { kind: 'none' }],
  ['eth_getLogs', [{ address: [one, two] }], { kind: 'logs', addresses: [one, two] }],
  ['eth_getLogs', [{ address: [] }], { kind: 'always' }],
  ['eth_getLogs', [{ address: one, Address: null }], { kind: 'always' }],
  ['eth_newFilter', [{}], { kind: 'always' }],
  ['eth_subscribe', ['logs'], { kind: 'always' }],
  ['eth_subscribe', ['newHeads'], { kind: 'none' }],
  ['eth_getPrivateTransactionReceipt', ['0x01'], { kind: 'always' }],
  ['eth_getBlockByNumber', ['latest', true], { kind: 'none' }],
])('classifies %s %j', (method, params, expected) => {
  expect(dependenceOf({ method, params })).toEqual(expected);
});
