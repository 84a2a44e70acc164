import { COIN, formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { expect, test } from 'vitest';
import { inUnitOf, payeeTotals } from './file-totals.ts';

test.each([{}, COIN, ...[0, 1, 2, 6, 18].map((decimals) => ({ decimals, symbol: 'EURT' }))])(
  'finds the unit %j in any amount',
  (unit) => {
    for (const amount of [1n, 50n, 1_000n, 1_234_500n, 10n ** 24n]) {
      const row = {
        token: unit === COIN ? undefined : '0xcc',
        amount: String(amount),
        amountText: formatAmount(amount, unit),
      };
      expect(inUnitOf(row, 123_456_789n).amountText).toBe(formatAmount(123_456_789n, unit));
    }
  },
);

test('adds up by address and token, the largest first', () => {
  const rows = ['a x 3', 'b x 2', 'b y 9', 'b x 2'].map((text, line) => {
    const [recipient = '', token, amount = ''] = text.split(' ');
    return { line, recipient, token, amount, amountText: `${amount} ${token}`, reference: '' };
  });
  expect(payeeTotals(rows).map((total) => `${total.recipient} ${total.count}: ${total.amountText}`)).toEqual([
    'b 2: 4 x',
    'a 1: 3 x',
    'b 1: 9 y',
  ]);
});
