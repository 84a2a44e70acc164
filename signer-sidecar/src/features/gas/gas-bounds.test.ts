import { expect, test } from 'vitest';
import type { UpstreamResponse } from '../../adapters/geth/chain.ts';
import { mintData, transferData } from '../../adapters/geth/erc20.ts';
import { GasBounds } from './gas-bounds.ts';

const [from, to] = [`0x${'11'.repeat(20)}`, `0x${'22'.repeat(20)}`];
const request = { from, to, value: 0n, data: transferData(from, 1n) };
const TRUE = { result: `0x${'1'.padStart(64, '0')}` };

function remembered(response: UpstreamResponse, body = {}) {
  const node = { now: 0, sent: [] as unknown[] };
  const batch = async (calls: { params: unknown[] }[]) => {
    node.sent.push(...calls.map(({ params }) => params));
    return calls.map(() => response);
  };
  const bounds = new GasBounds({ batch } as never, () => node.now);
  bounds.remember(request, { ...request, type: 0, chainId: 1, gas: 65_536n, gasPrice: 0n, ...body });
  return { node, bounds };
}

test.each([
  [TRUE, 65_536n],
  [{ result: '0x' }, 65_536n],
  [{ result: `0x${'0'.repeat(64)}` }, undefined],
  [{ error: { code: -32000, message: 'out of gas' } }, undefined],
])('the response %j to a call within the bound proves %s', async (response, gas) => {
  const { node, bounds } = remembered(response);
  expect(await bounds.prove(request)).toBe(gas);
  expect(node.sent).toEqual([[{ from, to, data: request.data, gas: '0x10000' }, 'latest']]);
});

test.each([
  ['a gas price', {}, { gasPrice: 1n }],
  ['much gas', {}, { gas: 1_000_000n }],
  ['a private payload', { private: { privateFor: [] } }, {}],
  ['a mint', { data: mintData(from, 1n) }, {}],
  ['another token', { to: from }, {}],
])('sends no call for %s', async (_, fields, body) => {
  const { node, bounds } = remembered(TRUE, body);
  expect([await bounds.prove({ ...request, ...fields }), node.sent]).toEqual([undefined, []]);
});

test('leaves one transfer to an estimate when the bound is old', async () => {
  const { node, bounds } = remembered(TRUE);
  node.now = 2_001;
  expect(await Promise.all([bounds.prove(request), bounds.prove(request)])).toEqual([undefined, 65_536n]);
});
