import { expect, test } from 'vitest';
import { nextWindow, type SendWindow } from './send-window.ts';

interface Block {
  latest: number;
  pending?: number;
  isFull?: boolean;
  /** Pending transactions of other senders. */
  others?: number;
  ageMs?: number;
}

/** Observes one block every two seconds. */
function observe(blocks: Block[], before?: SendWindow): SendWindow {
  return blocks.reduce((window, { latest, pending = latest, isFull, others = 0, ageMs = 0 }) => {
    const number = (window?.observations.at(-1)?.head.number ?? 0) + 1;
    const head = { number, time: number * 2_000, hasRoom: !isFull };
    return nextWindow(window, { latest, pending, at: head.time + ageMs, head, poolSize: others + pending - latest });
  }, before)!;
}

const sizeOf = ({ limit, latest }: SendWindow) => limit - latest;

test.each<[string, Block[], number]>([
  ['blocks have room', [{ latest: 10 }], 3_500],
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

test.each<[string, Block[], boolean]>([
  ['four blocks with room leave it out', Array(5).fill({ latest: 1, pending: 2 }), true],
  ['three blocks with room leave it out', Array(4).fill({ latest: 1, pending: 2 }), false],
  ['the blocks are full', Array(20).fill({ latest: 1, pending: 2, isFull: true }), false],
  ['the node lacks it', Array(20).fill({ latest: 1 }), false],
  ['the nonce advances', [...Array(5).fill({ latest: 1, pending: 3 }), { latest: 2, pending: 3 }], false],
])('reports whether the next transaction is stranded when %s', (_, blocks, isStranded) => {
  expect(observe(blocks).isStranded).toBe(isStranded);
});

test('counts a block once, however often it is observed', () => {
  let window = observe([{ latest: 1, pending: 2 }]);
  for (let time = 0; time < 10; time += 1) window = nextWindow(window, window.observations.at(-1)!);
  expect(window.missedBlocks).toBe(0);
});

test('stays small until all transactions that were sent before a stall are mined', () => {
  const stalled = observe(Array(5).fill({ latest: 100, pending: 1_000 }));
  const sizeAt = (latest: number) => sizeOf(observe([{ latest, pending: 1_000 }], stalled));
  expect([100, 999, 1_000].map(sizeAt)).toEqual([64, 64, 3_500]);
});
