import { expect, test } from 'vitest';
import type { PooledTransaction } from '../../adapters/geth/pool.ts';
import { isStranded, nextWait, type Wait } from './stranded.ts';

const GAS_LIMIT = 1_000_000;
const payment = { nonce: 7, gas: 50_000, gasPrice: 10n };

type Step = Partial<PooledTransaction> & { gasUsed?: number; number?: number };
const times = (count: number, step: Step = {}): Step[] => Array(count).fill(step);

// The first step only finds the transaction in the pool.
test.each<[string, Step[], boolean]>([
  ['four empty blocks leave it out', times(5), true],
  ['three empty blocks leave it out', times(4), false],
  ['nearly full blocks have just enough gas left', times(5, { gasUsed: 950_000 }), true],
  ['nearly full blocks lack one unit of gas', times(20, { gasUsed: 950_001 }), false],
  ['nearly empty blocks are too small for its gas limit', times(20, { gas: GAS_LIMIT, gasUsed: 21_000 }), false],
  ['full blocks come between four with room', [...times(3), ...times(5, { gasUsed: GAS_LIMIT }), ...times(2)], true],
  ['one block is observed many times', times(20, { number: 1 }), false],
  ['the nonce has advanced', [...times(5), ...times(4, { nonce: 8 })], false],
  ['it was just repriced', [...times(5), ...times(4, { gasPrice: 11n })], false],
  ['four blocks leave out the repriced one too', [...times(5), ...times(5, { gasPrice: 11n })], true],
])('decides whether a transaction is stranded when %s', (_, steps, expected) => {
  let wait: Wait | undefined;
  for (const [index, { gasUsed = 0, number = index, ...changes }] of steps.entries())
    wait = nextWait(wait, { ...payment, ...changes }, { number, gasLimit: GAS_LIMIT, gasUsed });
  expect(isStranded(wait)).toBe(expected);
});
