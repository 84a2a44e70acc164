import { AbiCoder, encodeBytes32String, MaxUint256, toBeHex } from 'ethers';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { ChainClient } from './chain.ts';
import { UpstreamRpcError } from './node-errors.ts';
import { readUnit, TokenUnits } from './token-units.ts';

const TOKEN = `0x${'11'.repeat(20)}`;
const string = (text: string) => AbiCoder.defaultAbiCoder().encode(['string'], [text]);
const failure = (message: string) => new UpstreamRpcError('eth_call', { code: -32000, message });

function node(results: { decimals: unknown; symbol: unknown }): ChainClient {
  const call = async (_: string, [request]: unknown[]) => {
    const result = (request as { data: string }).data === '0x313ce567' ? results.decimals : results.symbol;
    if (result instanceof Error) throw result;
    return result;
  };
  return { call: vi.fn(call), batch: vi.fn() };
}

const symbolOf = async (symbol: unknown) => (await readUnit(node({ decimals: '0x', symbol }), TOKEN)).symbol;

test.each(['EURT', 'USDC.e', 'UNI-V2', 'USD₮0', '€'])(
  'reads the symbol %s from a string and from bytes32',
  async (text) => {
    expect([await symbolOf(string(text)), await symbolOf(encodeBytes32String(text))]).toEqual([text, text]);
  },
);

test.each([
  ...['', '000', '000 EURT', ',000', '$1000', 'EURT to 0x1', '=1+1', '@A1', '-A', 'wei', 'Coins', 'A'.repeat(100)],
  ...['EURT\n', '\u001b[2K', 'EUR\u202eT', 'EUR\u200bT', 'שקל', '\u0415URT', 'EU\0RT'],
])('omits the symbol %j', async (text) => {
  expect(await symbolOf(string(text))).toBeUndefined();
});

test.each([
  ['nothing', '0x'],
  ['a huge number', toBeHex(MaxUint256)],
  ['a revert', failure('execution reverted')],
  ['an invalid opcode', failure('invalid opcode: opcode 0xfe not defined')],
  ['an endless loop', failure('out of gas')],
])('finds no unit in a token that answers with %s', async (_, result) => {
  expect(await readUnit(node({ decimals: result, symbol: result }), TOKEN)).toEqual({});
});

test('omits a symbol whose length exceeds the result', async () => {
  expect(await symbolOf(`${toBeHex(32, 32)}${'ff'.repeat(32)}${'41'.repeat(32)}`)).toBeUndefined();
});

test('shares one read, retries after a failure, follows an upgrade, and keeps the unit while the node fails', async () => {
  const results = { decimals: failure('missing trie node') as unknown, symbol: string('EURT') };
  const chain = node(results);
  let now = 0;
  const units = new TokenUnits(chain, () => now);
  const after = async (seconds: number, decimals: unknown) => {
    now += seconds * 1000;
    results.decimals = decimals;
    return (await units.read(TOKEN))?.decimals;
  };
  expect(await Promise.all([units.read(TOKEN), units.read(TOKEN)])).toEqual([undefined, undefined]);
  expect(chain.call).toHaveBeenCalledTimes(2);
  expect(await after(5, toBeHex(6, 32))).toBe(6);
  expect(await after(59, toBeHex(18, 32))).toBe(6);
  expect(await after(1, toBeHex(18, 32))).toBe(18);
  expect(await after(60, new Error('connection refused'))).toBe(18);
});

test('stops waiting for a node that hangs', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const reading = new TokenUnits(node({ decimals: new Promise(() => {}), symbol: '0x' })).read(TOKEN);
  await vi.advanceTimersByTimeAsync(3_000);
  expect(await reading).toBeUndefined();
});
