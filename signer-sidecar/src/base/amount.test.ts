import { COIN, formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { expect, test } from 'vitest';
import { parseAmount } from './amount.ts';

const EURT = { decimals: 3, symbol: 'EURT' };
const refusal = (action = /./) =>
  expect.objectContaining({
    data: expect.objectContaining({ field: 'amount', action: expect.stringMatching(action) }),
  });

test.each<[string[], bigint]>([
  [['.5', '0.5', '00.500000', ' 0.5\r\n', '+0.5', '0,5', '0,500', '０．５', '0.50 EURT', '0.5 tokens'], 500n],
  [['1.250', '1,25'], 1_250n],
  [['1250', '1250.', '1,250.00', '1 250', '1.250,00'], 1_250_000n],
  [
    ['1,250,000.50', '1.250.000,50', '1\u202f250\u00a0000,5', "1'250'000.5", '1_250_000.5', '12,50,000.50'],
    1_250_000_500n,
  ],
])('reads %j in token units as %s', (texts, amount) => {
  for (const text of texts) expect(parseAmount(text, EURT), text).toBe(amount);
});

test.each(['1250000', '001250000', '1,250,000', '1.250.000', '1250000 wei'])('reads %j in base units', (text) => {
  expect(parseAmount(text)).toBe(1_250_000n);
});

test.each([
  ...[
    '',
    ' ',
    '.',
    '0',
    '0.000',
    '-1',
    '1e3',
    '0x10',
    '10²',
    '½',
    '1\n2',
    '1\u200b2',
    '1 2',
    '1,2,3',
    '1.2.3',
    '1,25.5',
  ],
  ...['1,250,00', '0,250,000', '1250,000', '1.0001', '5k', '5 k', '5 USDT', '5 base units', '5 wei', '9'.repeat(78)],
])('refuses %j in token units', (text) => {
  expect(() => parseAmount(text, EURT)).toThrow(refusal());
});

test.each([EURT, undefined])('offers both readings of 1,250 in the unit %j', (unit) => {
  expect(() => parseAmount('1,250', unit)).toThrow(refusal(/1250 or 1,25\./));
});

test.each(['1.5', '500.00', '1.000', '500 EURT'])('advises token units for %j, instead of paying dust', (text) => {
  expect(() => parseAmount(text)).toThrow(refusal(/amountUnits/));
});

test('reads every formatted amount back exactly', () => {
  for (const unit of [{}, COIN, EURT, ...[0, 1, 2, 6, 18, 77].map((decimals) => ({ decimals }))]) {
    for (let bits = 1n; bits <= 256n; bits += 1n) {
      for (const amount of [(1n << bits) - 1n, 10n ** (bits % 78n)]) {
        const text = formatAmount(amount, unit);
        expect(parseAmount(text, text.endsWith('wei') ? undefined : unit), text).toBe(amount);
      }
    }
  }
});
