import { expect, it } from 'vitest';
import { sustainedRate } from './sustained-rate.ts';

const blocks = (...pairs: [timestamp: number, transactions: number][]) =>
  pairs.map(([timestamp, transactions]) => ({ timestamp, transactions }));

it.each([
  ['leaves out the first and the last block', blocks([10, 5], [12, 800], [14, 600], [16, 9]), 350],
  ['counts a late block and an empty one', blocks([10, 5], [16, 800], [18, 0], [20, 9]), 100],
])('the sustained rate %s', (_, input, rate) => {
  expect(sustainedRate(input)).toBe(rate);
});

it('fewer than three blocks give no rate', () => {
  expect(() => sustainedRate(blocks([10, 5], [12, 5]))).toThrow('at least 3');
});
