import { toBeHex } from 'ethers';
import { expect, test } from 'vitest';
import { APPROVAL_TOPIC, TRANSFER_TOPIC } from '../../adapters/geth/transfer-events.ts';
import { BlockEvents } from './block-events.ts';

const word = (value: number) => `0x${value.toString(16).padStart(64, '0')}`;

/** Returns the events of a transaction with many counterparties, and of a later one with the amount 7. */
function flooded(topic: string, count: number): BlockEvents {
  const events = new BlockEvents([{ address: toBeHex(1, 20), token: '0xcc' }]);
  for (let at = 0; at <= count; at += 1) {
    const [transactionHash, data] = at < count ? ['0x01', word(1)] : ['0x02', word(7)];
    events.add({
      address: '0xcc',
      topics: [topic, word(1), word(2 + at)],
      data,
      transactionHash,
      blockNumber: '0x1',
      logIndex: `${at}`,
    });
  }
  return events;
}

test('adds up the transfers beyond the limit, and keeps that of another transaction apart', () => {
  expect(flooded(TRANSFER_TOPIC, 65_600).transfers.slice(65_536)).toMatchObject([
    { amount: 64n, count: 64 },
    { amount: 7n, count: 1, index: 65_600 },
  ]);
});

test('keeps one approval of each transaction beyond the limit', () => {
  expect([...flooded(APPROVAL_TOPIC, 10_100).approvals.values()].slice(10_000)).toMatchObject([
    { hash: '0x01' },
    { amount: 7n },
  ]);
});
