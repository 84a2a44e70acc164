import { expect, test } from 'vitest';
import type { PooledTransaction } from '../../adapters/geth/pool.ts';
import { peerToReconnect, ReconnectionSchedule } from './reconnections.ts';

const PRICE = 10n;
const payment = { nonce: 7, gas: 50_000, gasPrice: PRICE };
const blockAt = (second: number, unusedGas = 1e6) => ({ number: second, gasLimit: 1e6, gasUsed: 1e6 - unusedGas });

/** Returns the seconds at which a reconnection is due, with a block every two seconds. */
function reconnections(
  seconds: number,
  poolAt: (second: number) => Record<string, PooledTransaction>,
  unusedGas?: number,
) {
  const schedule = new ReconnectionSchedule();
  const due = [];
  for (let second = 0; second <= seconds; second += 2) {
    const pending = new Map(Object.entries(poolAt(second)).map(([sender, next]) => [sender, [next]]));
    schedule.observe(pending, blockAt(second, unusedGas), second * 1000);
    if (schedule.due(PRICE, second * 1000).length === 0) continue;
    schedule.reconnected(second * 1000);
    due.push(second);
  }
  return due;
}

test('doubles the pause while reconnections do not help, up to ten minutes', () => {
  expect(reconnections(1_900, () => ({ a: payment }))).toEqual([10, 30, 70, 150, 310, 630, 1_230, 1_830]);
});

test('never reconnects while the nonce advances, or while blocks have no room', () => {
  expect(reconnections(1_000, (second) => ({ a: { ...payment, nonce: Math.floor(second / 8) } }))).toEqual([]);
  expect(reconnections(1_000, () => ({ a: payment }), 49_999)).toEqual([]);
});

test("reconnects once in ten minutes for any number of transactions below the network's price", () => {
  const cheap = (second: number) =>
    Object.fromEntries(Array.from({ length: 1 + second / 20 }, (_, at) => [at, { ...payment, gasPrice: PRICE - 1n }]));
  expect(reconnections(1_300, cheap)).toEqual([600, 1_200]);
});

test('does not delay a payment that others have outbid since', () => {
  const schedule = new ReconnectionSchedule();
  const due = [0, 2, 4, 6, 8, 10].map((second) => {
    schedule.observe(new Map([['a', [payment]]]), blockAt(second), second * 1000);
    return schedule.due(PRICE + BigInt(second), second * 1000);
  });
  expect(due.at(-1)).toEqual(['a']);
});

test("does not delay a payment for another account's hopeless transaction", () => {
  expect(reconnections(720, (second) => ({ a: payment, ...(second >= 700 && { b: payment }) })).at(-1)).toBe(710);
});

test.each<[string, string[], string | undefined]>([
  ['the oldest connection to a validator', ['old', 'older', 'young'], 'older'],
  ['none while geth would not dial the validator again', ['young'], undefined],
  ['another peer if no validator is connected', ['elsewhere'], 'oldest'],
])('chooses %s', (_, validators, chosen) => {
  const peers = Object.entries({ young: 70, old: 30, older: 20, oldest: 10 });
  const connections = peers.map(([address, second]) => ({ address, since: second * 1000 }));
  expect(peerToReconnect(connections, validators, 100_000)?.address).toBe(chosen);
});
