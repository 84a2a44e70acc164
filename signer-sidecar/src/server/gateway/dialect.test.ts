import { reasonOf } from '@quorum-operator/common/contracts/gateway-paths.ts';
import { id, keccak256, Wallet } from 'ethers';
import { expect, test } from 'vitest';
import { accessDenied, methodNotExposed, missingToken, parseError, transactionRejected } from '../../base/errors.ts';
import { failure, type RpcResponse, success } from '../../base/jsonrpc.ts';
import { inDialect, refusalStatus } from './dialect.ts';

const errorOf = (response: RpcResponse) => ('error' in response ? response.error : undefined)!;
const fromNode = (error: { code: number; message: string; data?: unknown }): RpcResponse => ({
  jsonrpc: '2.0',
  id: 1,
  error,
});
const advice = { reason: 'node', action: 'Do this.', retryable: false };

test.each([
  ['revert bytes are kept', { code: 3, message: 'execution reverted: no', data: '0x08c379a0' }, undefined],
  ["a node's message is kept", { code: -32000, message: 'nonce too low', data: advice }, 'nonce too low'],
  ['null data is dropped', { code: -32000, message: 'x', data: null }, 'x'],
  ['unknown data is dropped', { code: -32000, message: 'x', data: { a: 1 } }, 'x'],
  [
    'essential advice is appended',
    { code: -32000, message: 'invalid opcode', data: { ...advice, essential: true } },
    'invalid opcode. Do this. [node]',
  ],
])('at /geth, %s', (_, error, message) => {
  const expected = message === undefined ? error : { code: error.code, message };
  expect(errorOf(inDialect('geth', fromNode(error)))).toStrictEqual(expected);
  expect(errorOf(inDialect('gateway', fromNode(error)))).toStrictEqual(error);
});

test("at /geth, the gateway's errors carry action and reason in the message", () => {
  const denied = failure(1, accessDenied('eth_call', 'rpc://eth_call'));
  const error = errorOf(inDialect('geth', denied));
  expect(Object.keys(error)).toEqual(['code', 'message']);
  expect(error.message).toMatch(/^access denied: token needs scope rpc:\/\/eth_call\. Request the scope/);
  expect([reasonOf(error), reasonOf(errorOf(denied))]).toEqual(['missing_scope', 'missing_scope']);
  expect(errorOf(inDialect('geth', failure(1, methodNotExposed('a_b', 'why', 'Act.')))).message).toBe(
    'the method a_b does not exist/is not available: why. Act. [method_not_exposed]',
  );
  expect(errorOf(inDialect('geth', failure(1, transactionRejected('already known', 'Wait.')))).message).toBe(
    'already known',
  );
});

test('does not mistake a revert reason for a gateway error reason', () => {
  expect(reasonOf({ code: 3, message: 'execution reverted: x. [session_invalid]', data: '0x00' })).toBeUndefined();
});

test('at /geth, an unreadable request gets 200 and a missing token still gets 401', () => {
  const errors = [parseError('x'), missingToken()];
  expect(errors.map((error) => refusalStatus('geth', error))).toEqual([200, 401]);
  expect(errors.map((error) => refusalStatus('gateway', error))).toEqual([400, 401]);
});

const to = '0xAb5801a7D398351b8bE11C439e05C5B3259aeC9B';
test.each([
  [
    'a deployment',
    { type: 0, gasPrice: 0, data: '0x00' },
    { type: '0x0', to: null, gasPrice: '0x0', v: expect.stringMatching(/^0x3[78]$/) },
  ],
  [
    'a private transaction',
    { type: 0, gasPrice: 0, chainId: 1, to },
    { v: expect.stringMatching(/^0x2[56]$/), to: to.toLowerCase() },
  ],
  [
    'an access list',
    { type: 1, gasPrice: 1, accessList: [{ address: to, storageKeys: [] }] },
    {
      type: '0x1',
      chainId: '0xa',
      v: expect.stringMatching(/^0x[01]$/),
      accessList: [{ address: to.toLowerCase(), storageKeys: [] }],
    },
  ],
  [
    'fee caps',
    { type: 2, maxFeePerGas: 2, maxPriorityFeePerGas: 1 },
    { gasPrice: null, maxFeePerGas: '0x2', maxPriorityFeePerGas: '0x1' },
  ],
])('at /geth, eth_signTransaction gives raw and tx for %s', async (_, fields, expected) => {
  const raw = await new Wallet(id('a key')).signTransaction({ chainId: 10, nonce: 0, gasLimit: 21_000, ...fields });
  expect(inDialect('geth', success(1, raw), 'eth_signTransaction')).toMatchObject({
    result: { raw, tx: { nonce: '0x0', gas: '0x5208', value: '0x0', hash: keccak256(raw), ...expected } },
  });
  expect(inDialect('gateway', success(1, raw), 'eth_signTransaction')).toEqual(success(1, raw));
});
