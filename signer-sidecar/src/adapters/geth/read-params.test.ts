import { ZeroHash } from 'ethers';
import { expect, test } from 'vitest';
import { normalizedParams } from './read-params.ts';

const ADDRESS = '0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed';
const MISTYPED = '0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAee';
const HASH = `0x${'ab'.repeat(32)}`;
const SIMULATIONS = ['eth_call', 'eth_estimateGas', 'eth_createAccessList'];

const normalized = (method: string, ...params: unknown[]) => normalizedParams({ method, params }, 10);

test.each([
  [{ input: '0x01' }, { data: '0x01' }],
  [{ INPUT: '0x01', data: null }, { data: '0x01' }],
  [{ input: '0xAB', data: '0xab' }, { data: '0xab' }],
  [{ input: null, Data: '0x01' }, { data: '0x01' }],
  [
    { data: '', gasLimit: 100 },
    { data: '0x', gas: '0x64' },
  ],
  [
    { to: ADDRESS, chainId: '0x0a', nonce: '0x1', type: '0x0', other: null },
    { to: ADDRESS, chainId: '0x0a', nonce: '0x1', type: '0x0' },
  ],
  [{ to: ADDRESS.toUpperCase(), networkId: '0xa', overwrite: false, accept: [] }, { to: ADDRESS.toUpperCase() }],
  [{ hash: HASH, blockNumber: '0x1', v: '0x25', input: '0x01' }, { data: '0x01' }],
  [{ privacyFlag: 0, privateFor: null, privateFrom: '', mandatoryFor: [], isPrivate: false }, {}],
  [{ privacyFlag: 1, privateFor: [], isPrivate: true }, {}],
  [
    { privatefor: [], privateFrom: 'x' },
    { privatefor: [], privateFrom: 'x' },
  ],
  ['no object', 'no object'],
])('normalizes the transaction %j to %j', (sent, passed) => {
  expect(normalized('eth_call', sent, 'latest')).toEqual([passed, 'latest']);
});

test.each<[unknown[], string]>([
  [[{ data: '0x01', input: '0x02' }], 'differ'],
  [[{ data: '0x', Input: '0x02' }], 'differ'],
  [[{ gas: '0x1', gasLimit: 2 }], 'differ'],
  [[{ to: ADDRESS, To: ZeroHash }], 'to: is given twice'],
  [[{ form: ADDRESS }], 'unknown transaction field: form'],
  [[{ privateFro: [] }], 'unknown transaction field: privateFro'],
  [[{ blockNumber: '0x1' }], 'unknown transaction field: blockNumber'],
  [[{ authorizationList: [{}] }], 'unknown transaction field'],
  [[{ chainId: '0x1' }], 'chainId is 1, but this chain is 10'],
  [[{ to: MISTYPED }], 'to: invalid EIP-55'],
  [[{ from: MISTYPED }], 'from: invalid EIP-55'],
  [[{ accessList: [{ address: MISTYPED }] }], 'accessList: invalid EIP-55'],
  [[{}, 'latest', { [ADDRESS]: { balance: '0x1' } }], 'overrides'],
  [[{}, 'latest', {}, { time: '0x1' }], 'overrides'],
  [[{}, { blockHash: HASH, canonical: true }], 'unknown block field'],
])('every simulation refuses %j', (params, message) => {
  for (const method of SIMULATIONS) expect(() => normalized(method, ...params), method).toThrow(message);
});

test.each<[string, unknown[], unknown[]]>([
  ['eth_estimateGas', [{}, 'pending', {}, null], [{}, 'pending']],
  ['eth_call', [{}, { blockNumber: 'safe' }], [{}, 'latest']],
  ['eth_getCode', [ADDRESS, { blockHash: HASH }], [ADDRESS, { blockHash: HASH }]],
  ['eth_getBlockByNumber', ['finalized', false], ['latest', false]],
  ['eth_getTransactionCount', [ADDRESS, 'pending'], [ADDRESS, 'pending']],
  ['eth_getStorageAt', [ADDRESS, '7', 'safe'], [ADDRESS, '7', 'latest']],
  ['istanbul_isValidator', ['pending'], ['latest']],
  ['eth_getLogs', [{ fromblock: '0x1', toBlock: 'pending', topics: null }], [{ fromBlock: '0x1', toBlock: 'latest' }]],
  ['eth_newFilter', [{ fromBlock: 'pending' }], [{ fromBlock: 'latest' }]],
  ['eth_subscribe', ['logs', { toBlock: 'pending' }], ['logs', { toBlock: 'latest' }]],
  ['web3_sha3', [{ input: '0x01' }, 'safe'], [{ input: '0x01' }, 'safe']],
])('%s with %j gets %j', (method, sent, passed) => {
  expect(normalized(method, ...sent)).toEqual(passed);
});

test.each<[object, string]>([
  [{ addresses: [ADDRESS] }, 'unknown filter field: addresses'],
  [{ from: '0x1' }, 'unknown filter field: from'],
  [{ address: [ADDRESS, MISTYPED] }, 'invalid EIP-55'],
  [{ topics: Array(5).fill(HASH) }, 'at most 4 topics'],
  [{ blockHash: ZeroHash }, 'no block has this hash'],
])('queries, filters and subscriptions refuse %j', (criteria, message) => {
  expect(() => normalized('eth_getLogs', criteria)).toThrow(message);
  expect(() => normalized('eth_newFilter', criteria)).toThrow(message);
  expect(() => normalized('eth_subscribe', 'logs', criteria)).toThrow(message);
});

test.each<[string, unknown[], string]>([
  ['eth_subscribe', ['logs', { blockHash: HASH }], 'only the logs of new blocks'],
  ['eth_getBalance', [MISTYPED, 'latest'], 'invalid EIP-55'],
  ['eth_getStorageAt', [ADDRESS, '10', 'latest'], 'storage slot'],
  ['eth_getStorageAt', [ADDRESS, `${HASH}00`, 'latest'], 'storage slot'],
  ['eth_getProof', [ADDRESS, ['0x1', '0xzz'], 'latest'], 'storage slot'],
])('%s refuses %j', (method, params, message) => {
  expect(() => normalized(method, ...params)).toThrow(message);
});
