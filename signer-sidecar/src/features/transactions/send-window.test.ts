import { expect, test } from 'vitest';
import { isLeftOut, nextWindow, type SendWindow } from './send-window.ts';
import { isStranded } from './stranded.ts';

const GAS_LIMIT = 1_000_000;

interface Block {
  latest: number;
  pending?: number;
  isFull?: boolean;
  gasUsed?: number;
  /** The gas limit of the stored transaction with nonce 1. */
  gas?: number;
  gasPrice?: bigint;
  /** Pending transactions of other senders. */
  others?: number;
  ageMs?: number;
}

/** Observes one block every two seconds. */
function observe(blocks: Block[], before?: SendWindow): SendWindow {
  return blocks.reduce((window, block) => {
    const { latest, pending = latest, isFull, gasUsed = 0, gas, gasPrice = 0n, others = 0, ageMs = 0 } = block;
    const number = (window?.observations.at(-1)?.head.number ?? 0) + 1;
    const head = { number, time: number * 2_000, gasLimit: GAS_LIMIT, gasUsed: isFull ? GAS_LIMIT : gasUsed };
    const stored = gas === undefined ? undefined : { nonce: 1, gas, gasPrice };
    return nextWindow(window, {
      latest,
      pending,
      at: head.time + ageMs,
      head,
      stored,
      poolSize: others + pending - latest,
    });
  }, before)!;
}

const sizeOf = ({ limit, latest }: SendWindow) => limit - latest;

test.each<[string, Block[], number]>([
  ['blocks have room', [{ latest: 10 }], 3_500],
  ['others use more than half of the blocks', [{ latest: 10, gasUsed: 500_001 }], 64],
  ['others fill the blocks', [{ latest: 10, isFull: true }], 64],
  ['the chain has halted', [{ latest: 10, ageMs: 11_000 }], 64],
  ['others hold a part of the pool', [{ latest: 10, pending: 510, others: 2_000 }], 1_500],
  ['others fill the pool', [{ latest: 10, others: 3_800 }], 64],
  ['the account has a part of full blocks', [0, 64].map((latest) => ({ latest, isFull: true })), 192],
  ['the account fills the blocks', [0, 1_000, 2_000].map((latest) => ({ latest, isFull: true })), 3_500],
  ['its progress is long ago', [{ latest: 0 }, ...Array(6).fill({ latest: 1_000, isFull: true })], 64],
])('sizes the window when %s', (_, blocks, size) => {
  expect(sizeOf(observe(blocks))).toBe(size);
});

test.each<[string, Block, boolean]>([
  ['busy blocks have room for the stored one', { latest: 1, pending: 2, gas: 21_000, gasUsed: 900_000 }, true],
  ['quiet blocks lack room for the stored one', { latest: 1, pending: 2, gas: GAS_LIMIT, gasUsed: 21_000 }, false],
  ['it is not stored, and blocks are half empty', { latest: 1, pending: 2, gasUsed: 500_000 }, true],
  [
    'only another nonce is stored, and blocks are busy',
    { latest: 0, pending: 2, gas: 21_000, gasUsed: 500_001 },
    false,
  ],
  ['the node lacks it', { latest: 1, gas: 21_000 }, false],
])('reports whether the next transaction is stranded when %s', (_, block, expected) => {
  expect(isStranded(observe(Array(5).fill(block)).wait)).toBe(expected);
});

test('stays small until all transactions that were sent before a stall are mined', () => {
  const stalled = observe(Array(5).fill({ latest: 100, pending: 1_000 }));
  const sizeAt = (latest: number) => sizeOf(observe([{ latest, pending: 1_000 }], stalled));
  expect([100, 999, 1_000].map(sizeAt)).toEqual([64, 64, 3_500]);
});

const QUEUE: Block = { latest: 1, pending: 4, gas: 21_000, gasPrice: 10n };
const STRANDED: Block[] = Array(5).fill(QUEUE);

test.each<[string, Block[], number, bigint, boolean]>([
  ['it has missed only three blocks', STRANDED.slice(1), 1, 10n, false],
  ['it is stranded', STRANDED, 1, 10n, true],
  ['it waits behind a stranded one', STRANDED, 3, 10n, true],
  ['the stranded one before it is mined', [...STRANDED, { latest: 2, pending: 4 }], 3, 10n, true],
  ['it was just repriced', [...STRANDED, { ...QUEUE, gasPrice: 11n }], 1, 11n, false],
  ['its replacement is stranded too', [...STRANDED, ...Array(5).fill({ ...QUEUE, gasPrice: 11n })], 1, 11n, true],
  ['it was sent after the stall', [...STRANDED, { latest: 2, pending: 5 }], 4, 10n, false],
])('reports whether a transaction is left out when %s', (_, blocks, nonce, gasPrice, expected) => {
  expect(isLeftOut(observe(blocks), nonce, gasPrice)).toBe(expected);
});
