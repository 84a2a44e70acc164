import { toBeHex, ZeroAddress } from 'ethers';
import { expect, test } from 'vitest';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { UpstreamRpcError } from '../../adapters/geth/node-errors.ts';
import type { Log } from '../../adapters/geth/rpc-types.ts';
import { TRANSFER_TOPIC } from '../../adapters/geth/transfer-events.ts';
import { readBlockEvidence } from './block-evidence.ts';
import { type BlockEvidence, type Claim, provenByBalances, provenByReceipt } from './proof.ts';

const address = (byte: string): string => `0x${byte.repeat(20)}`;
const [token, from, to, other] = [address('cc'), address('aa'), address('11'), address('dd')];
const claim: Claim = { token, from, to, amount: 100n, isPrivate: false };
const mint = { from: ZeroAddress };
const undisclosed = { to: undefined, amount: undefined, isPrivate: true };
const moved = (received?: string) => ({ outcome: 'moved', received });
const notMoved = { outcome: 'not_moved' };

function log(values: (string | number)[], emitter = token): Log {
  const words = values.map((value) => toBeHex(value, 32));
  return { address: emitter, topics: [TRANSFER_TOPIC, ...words.slice(0, 2)], data: words[2] ?? '0x' };
}

test.each<[string, Partial<Claim>, Log[], object | undefined]>([
  [
    'a fee and another asset',
    {},
    [log([from, to, 97]), log([from, other, 3]), log([from, to, 100], other)],
    moved('97'),
  ],
  ['an emitter in upper case', {}, [log([from, to, 100], address('CC'))], moved('100')],
  ['no event', {}, [], undefined],
  ['an event of zero', {}, [log([from, to, 0])], undefined],
  ['a truncated event', {}, [log([from, to])], undefined],
  ['the opposite direction', {}, [log([to, from, 100])], undefined],
  ['only a fee in another asset', {}, [log([from, other, 100], other)], undefined],
  ['an undisclosed private transfer', undisclosed, [log([from, to, 100])], moved()],
  ['an undisclosed transfer and another emitter', undisclosed, [log([from, to, 100], other)], undefined],
  ['the native coin', { token: undefined }, [], moved()],
])('judges a successful receipt with %s', (_, fields, logs, expected) => {
  expect(provenByReceipt({ ...claim, ...fields }, { ok: true, logs })).toEqual(expected);
});

const alone = { isAlone: true };
const twice = { otherCalls: [claim] };
const withEvent = { emitsEvents: true, events: [{ emitter: token, from, to, amount: 100n }] };

test.each<[string, Partial<Claim & BlockEvidence & { logs: Log[] }>, number, number, object | undefined]>([
  ['unchanged, alone in the block', alone, 0, 0, notMoved],
  ['unchanged, of a token that emits events', { emitsEvents: true }, 0, 0, notMoved],
  ['changed by an equal transfer that has its event', { ...twice, ...withEvent }, -100, 100, notMoved],
  ['unchanged, where the payee may have paid back', {}, 0, 0, undefined],
  ['unchanged, with an unknown event', { ...alone, logs: [log([])] }, 0, 0, undefined],
  ['unchanged, at a node that may have missed the payload', { ...alone, isPrivate: true }, 0, 0, undefined],
  ['unchanged after a mint that may have been burnt', { ...mint, emitsEvents: true }, 0, 0, undefined],
  ['changed by the amount', {}, -100, 100, moved('100')],
  ['changed by both of two transfers', twice, -200, 200, moved('100')],
  ['changed by one of two transfers', twice, -100, 100, undefined],
  ['changed beside an unreadable call', { otherCalls: [{ from, ...undisclosed }] }, -100, 100, undefined],
  ['changed less a fee, alone in the block', alone, -100, 90, moved('90')],
  ['changed less a fee, in a shared block', {}, -100, 90, undefined],
  ['changed by interest', alone, 1, 1, undefined],
  ['debited but not credited', alone, -100, 0, undefined],
  ['changed by a mint', mint, 0, 100, moved('100')],
])('judges balances that are %s', (_, fields, sender, recipient, expected) => {
  const changes = new Map([[to, BigInt(recipient)]]);
  if (fields.from === undefined) changes.set(from, BigInt(sender));
  const all = {
    ...claim,
    ok: true,
    logs: [],
    changes,
    isAlone: false,
    otherCalls: [],
    events: [],
    emitsEvents: false,
    ...fields,
  };
  expect(provenByBalances(all, all, all)).toEqual(expected);
});

test('finds no evidence in pruned state, and fails at a node that lags', async () => {
  const failing = (message: string): ChainClient => ({
    call: (method) => Promise.reject(new UpstreamRpcError(method, { code: -32000, message })),
    batch: async () => [],
  });
  expect(await readBlockEvidence(failing('missing trie node 12ab (path )'), claim, '0x', 9)).toBeUndefined();
  await expect(readBlockEvidence(failing('header not found'), claim, '0x', 9)).rejects.toThrow('header not found');
});
