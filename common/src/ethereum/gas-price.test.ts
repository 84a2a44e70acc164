import { expect, test } from 'vitest';
import { gasHasPrice } from './gas-price.ts';

const from = (block: number, gasPriceEnabled = true) => ({ block, gasPriceEnabled });

test.each([
  [{}, false],
  [{ enableGasPriceBlock: 0 }, true],
  [{ enableGasPriceBlock: 11 }, false],
  [{ transitions: [from(10)] }, true],
  [{ transitions: [from(11)] }, false],
  [{ transitions: [from(1), from(11, false)] }, false],
  [{ enableGasPriceBlock: 0, transitions: [from(1, false)] }, true],
])('with %j, gas has a price from block 10 on: %s', (config, expected) => {
  expect(gasHasPrice(config, 10)).toBe(expected);
});
