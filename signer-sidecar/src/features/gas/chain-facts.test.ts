import { expect, test } from 'vitest';
import { pricesOf } from './chain-facts.ts';

const GWEI = 10n ** 9n;

test.each([
  ['a first minimum', 0n, { declared: GWEI }, GWEI, GWEI],
  ['a raised minimum', GWEI, { declared: 2n * GWEI }, 2n * GWEI, 2n * GWEI],
  ['blocks above the minimum', 3n * GWEI, { declared: 7n }, 3n * GWEI, 7n],
  ['no minimum', 7n, {}, 7n, 0n],
  ['a signer on a validator', GWEI, { declared: 2n * GWEI, isValidator: true }, 2n * GWEI, 0n],
])('chooses the price and the minimum with %s', (_, suggested, settings, gasPrice, minGasPrice) => {
  expect(pricesOf(suggested, settings)).toEqual({ gasPrice, minGasPrice });
});
