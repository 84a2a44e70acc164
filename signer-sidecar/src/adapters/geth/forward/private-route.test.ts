import { encodeRlp, keccak256 } from 'ethers';
import { expect, test } from 'vitest';
import { payloadsUnavailable, upstreamUnavailable } from '../../../base/errors.ts';
import { UpstreamRpcError } from '../node-errors.ts';
import type { Upstream } from '../upstream.ts';
import { hashIfKnown, KnownNode, type Nodes } from './nodes.ts';
import { PrivateRoute } from './private-route.ts';

const word = `0x${'11'.repeat(32)}`;
const raw = encodeRlp(['0x', '0x', '0x5208', `0x${'22'.repeat(20)}`, '0x', `0x${'33'.repeat(64)}`, '0x25', word, word]);
const hash = keccak256(raw);
const send = 'eth_sendRawPrivateTransaction';

/** Builds the route of a gateway without Tessera, with two member nodes. The second refuses the transaction. */
function route(first: () => unknown, known: boolean): PrivateRoute {
  const member = (name: string, call: (method: string) => unknown) =>
    new KnownNode(name, false, { call: async (method: string) => call(method) } as unknown as Upstream, '', name);
  const members = [
    member('a', first),
    member('b', (method) => {
      if (method === 'eth_getTransactionByHash') return known ? { hash } : null;
      throw new UpstreamRpcError(method, { code: -32000, message: 'nonce too low' });
    }),
  ];
  return new PrivateRoute({ all: () => members, own: undefined } as unknown as Nodes, undefined);
}

const sendPrivate = (one: PrivateRoute) =>
  one.handle(send, [raw, { privateFor: [Buffer.alloc(32, 1).toString('base64')] }], { isNode: false } as never);

test('returns the hash of a private transaction that a member accepted before dying without a response', async () => {
  const dies = () => {
    throw upstreamUnavailable(new Error('gone'));
  };
  expect(await sendPrivate(route(dies, true))).toBe(hash);
  await expect(sendPrivate(route(dies, false))).rejects.toThrow('nonce too low');
});

test("passes on the first member's refusal", async () => {
  const refuses = () => {
    throw new UpstreamRpcError(send, { code: -32000, message: 'nonce too low' });
  };
  await expect(sendPrivate(route(refuses, true))).rejects.toThrow('nonce too low');
});

test('hashIfKnown makes no request for a value that is not a raw transaction', async () => {
  expect(await hashIfKnown({} as never, undefined)).toBeUndefined();
});

test('does not hand a stored private transaction to geth while Tessera is down', async () => {
  const batches: unknown[] = [];
  const own = new KnownNode('own', true, { batch: async (calls: unknown) => batches.push(calls) } as never, '', 'box');
  const tessera = { name: 'box', lookUp: () => Promise.reject(payloadsUnavailable(new Error('down'))) };
  const privates = new PrivateRoute({ all: () => [own], own } as unknown as Nodes, tessera as never);
  const sent = privates.send(raw, { args: { privateFor: [] }, manager: 'box' } as never);
  await expect(sent).rejects.toMatchObject({ data: { reason: 'privacy_unavailable' } });
  expect(batches).toEqual([]);
});
