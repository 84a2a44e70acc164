import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { Contract, Interface, JsonRpcProvider } from 'ethers';
import { type BaseError, ContractFunctionRevertedError, createPublicClient, http, parseAbi } from 'viem';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { Web3 } from 'web3';
import { textWithAdvice, withAdvice } from './node-advice.ts';

const errorResponse = (error: object) => ({
  jsonrpc: '2.0' as const,
  id: 1,
  error: error as { code: number; message: string },
});
const adviceFor = (method: string, code: number, message: string) =>
  (withAdvice(method, errorResponse({ code, message })) as { error: { data: { action: string; retryable: boolean } } })
    .error.data;

test.each([
  ['eth_getProof', -32601, 'the method eth_getProof does not exist/is not available', 'web3_clientVersion', false],
  ['eth_subscribe', -32601, 'no "blocks" subscription in eth namespace', 'web3_clientVersion', false],
  ['eth_call', -32000, 'missing trie node 6a (path )', 'gcMode', false],
  ['eth_call', -32000, 'required historical state unavailable (reexec=128)', 'gcMode', false],
  ['eth_call', -32000, 'header not found', 'number or hash', true],
  ['eth_call', -32000, 'execution reverted', 'contract rejected', false],
  ['eth_call', -32000, 'execution aborted (timeout = 5s)', 'less at a time', true],
  ['eth_getLogs', -32603, 'the node did not answer this call', 'less at a time', true],
  ['eth_getLogs', -32000, 'invalid from and to block combination: from > to', 'block range', false],
  ['eth_getFilterChanges', -32000, 'filter not found', 'Create a new filter', false],
  ['eth_call', -32602, 'missing value for required argument 0', 'rejected this eth_call call', false],
  ['eth_call', -32602, 'invalid argument 0: json: cannot unmarshal hex string', 'rejected this eth_call call', false],
  ['eth_estimateGas', -32000, 'gas required exceeds allowance (1)', 'Change the gas limit', false],
  ['eth_sendRawTransaction', -32000, 'already known', 'receipt', false],
  ['eth_sendRawTransaction', -32000, 'nonce too low', 'eth_getTransactionCount', false],
  ['eth_sendRawTransaction', -32000, 'insufficient funds for gas * price + value', 'Fund', false],
  ['eth_sendRawTransaction', -32000, 'Gas price not 0', 'eth_gasPrice', false],
  ['eth_sendRawTransaction', -32000, 'txpool is full', 'Retry', true],
  ['eth_getProof', -32000, 'words of a later version', 'rejected this eth_getProof call', false],
])('%s error %i "%s" gets advice containing "%s"', (method, code, message, action, retryable) => {
  expect(adviceFor(method, code, message)).toMatchObject({
    reason: 'node',
    method,
    action: expect.stringContaining(action),
    retryable,
  });
});

test.each([
  '{"jsonrpc":"2.0","id":1,"error":{"code":3,"message":"execution reverted: no","data":"0x08c379a0"}}\n',
  '{"jsonrpc":"2.0","id":1,"error":{"message":"by another door","code":-32000,"data":{"action":"Wait."}}}',
  '{"jsonrpc":"2.0","id":"\\"error\\":","result":{"error":{"code":1,"message":"of a traced call"}}}',
  '{"jsonrpc":"2.0","id":1,"error":null,"result":12345678901234567890}',
  '{"jsonrpc":"2.0","id":1,"error":"no object"}',
  '{"error": no JSON',
])('leaves %s unchanged', (text) => {
  expect(textWithAdvice('eth_call', text)).toBe(text);
});

test('neither parses nor scans a long result', async ({ signal }) => {
  const text = `{"jsonrpc":"2.0","id":1,"result":"0x${'00'.repeat(20_000_000)}"}`;
  const parse = vi.spyOn(JSON, 'parse');
  textWithAdvice('eth_getLogs', text);
  const parsedForResult = parse.mock.calls.length;
  textWithAdvice('eth_getLogs', JSON.stringify(errorResponse({ code: -32000, message: 'filter not found' })));
  const parsedInAll = parse.mock.calls.length;
  parse.mockRestore();
  expect([parsedForResult, parsedInAll]).toEqual([0, 1]);
  // Merely scanning the text each time would read 40 TB, and the test would time out.
  for (let time = 0; time < 1_000_000 && !signal.aborted; time += 1) {
    textWithAdvice('eth_getLogs', text);
    if (time % 100 === 0) await setImmediate();
  }
});

describe('client libraries', () => {
  const own = new Interface(['error Paused(uint256 until)']);
  const errors: Record<string, { code: number; message: string; data?: string }> = {
    'a reason': {
      code: 3,
      message: 'execution reverted: closed',
      data: new Interface(['error Error(string)']).encodeErrorResult('Error', ['closed']),
    },
    'an error of the contract': { code: 3, message: 'execution reverted', data: own.encodeErrorResult('Paused', [7]) },
    'no reason': { code: -32000, message: 'execution reverted' },
    'no state': { code: -32000, message: 'missing trie node 6a (path )' },
    'no funds': { code: -32000, message: 'insufficient funds for transfer' },
    'no method': { code: -32601, message: 'the method eth_call does not exist/is not available' },
    'no arguments': { code: -32602, message: 'missing value for required argument 0' },
  };
  const laterGeth = { code: 3, message: 'execution reverted', data: '0x' };
  const address = `0x${'11'.repeat(20)}` as const;
  const functions = ['function look() view returns (uint256)', 'error Paused(uint256 until)'] as const;
  /** Serves node errors unchanged at `/node`, and with advice at `/door`. */
  const server = createServer(async (request, response) => {
    let text = '';
    for await (const chunk of request) text += chunk;
    const call = JSON.parse(text) as { id: number; method: string };
    const [, endpoint, kind] = request.url!.split('/') as [string, string, string];
    const outcome =
      call.method === 'eth_chainId' ? { result: '0x1' } : { error: errors[decodeURIComponent(kind)] ?? laterGeth };
    const body = JSON.stringify({ jsonrpc: '2.0', id: call.id, ...outcome });
    response.writeHead(200, { 'content-type': 'application/json' });
    response.end(endpoint === 'door' ? textWithAdvice(call.method, body) : body);
  });
  let origin: string;

  beforeAll(async () => {
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  afterAll(() => {
    server.closeAllConnections();
    server.close();
  });

  const thrown = (work: Promise<unknown>) =>
    work.then(
      () => expect.unreachable('it was refused'),
      (error: Error) => error,
    );
  const summarize = (error: unknown): unknown => {
    // web3.js turns any object in `data` into a cause. For our advice, that cause is empty.
    if (!(error instanceof Error) || error.message === 'Error') return undefined;
    const { code, reason, revert, data, shortMessage, errorName, errorArgs } = error as Error & Record<string, unknown>;
    const decoded = typeof data === 'object' && data !== null && 'errorName' in data ? data.errorName : undefined;
    const bytes = typeof data === 'string' ? data : decoded;
    const fields = [code, reason, shortMessage ?? error.message, revert, bytes, errorName, errorArgs];
    const plain = JSON.parse(JSON.stringify(fields, (_, value) => (typeof value === 'bigint' ? `${value}` : value)));
    return [error.constructor.name, ...plain, summarize(error.cause)];
  };
  const callsByClient: Record<string, (url: string) => Promise<unknown>[]> = {
    ethers: (url) => {
      const provider = new JsonRpcProvider(url, 1, { staticNetwork: true, batchMaxCount: 1 });
      const call = { to: address, data: '0x01' };
      return [
        new Contract(address, functions, provider).getFunction('look')(),
        provider.call(call),
        provider.estimateGas(call),
        provider.getBalance(address),
        provider.broadcastTransaction('0x00'),
      ];
    },
    viem: (url) => {
      const client = createPublicClient({ transport: http(url, { retryCount: 0 }) });
      return [
        client.readContract({ address, abi: parseAbi(functions), functionName: 'look' }),
        client.call({ to: address, data: '0x01' }),
        client.estimateGas({ account: address, to: address, data: '0x01' }),
        client.getBalance({ address }),
        client.sendRawTransaction({ serializedTransaction: '0x00' }),
      ];
    },
    'web3.js': (url) => {
      const { eth } = new Web3(url);
      const abi = [
        { type: 'function', name: 'look', stateMutability: 'view', inputs: [], outputs: [{ type: 'uint256' }] },
        { type: 'error', name: 'Paused', inputs: [{ name: 'until', type: 'uint256' }] },
      ] as const;
      return [
        new eth.Contract(abi, address).methods.look!().call(),
        eth.call({ to: address, data: '0x01' }),
        eth.estimateGas({ to: address, data: '0x01' }),
        eth.getBalance(address),
      ];
    },
  };

  const errorsFrom = (client: string, path: string) =>
    Promise.all(callsByClient[client]!(`${origin}/${path}`).map(thrown));

  describe.each(Object.keys(callsByClient))('%s', (client) => {
    const same = Object.keys(errors).filter((kind) => client !== 'viem' || kind !== 'no reason');
    test.each(same)('throws the same error with and without advice for %s', async (kind) => {
      const [node, gateway] = await Promise.all([
        errorsFrom(client, `node/${kind}`),
        errorsFrom(client, `door/${kind}`),
      ]);
      expect(gateway.map(summarize)).toEqual(node.map(summarize));
    });
  });

  test('viem classifies a revert without a reason as a contract revert, as with a later geth', async () => {
    const isFound = async (path: string) => {
      const [error] = (await errorsFrom('viem', path)) as [BaseError];
      return error.walk((one) => one instanceof ContractFunctionRevertedError) !== null;
    };
    expect(await isFound('node/no reason')).toBe(false);
    expect(await isFound('door/no reason')).toBe(true);
    expect(await isFound('node/later geth')).toBe(true);
  });
});
