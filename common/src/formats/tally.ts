import type { Tally } from '../contracts/tally.ts';

/** Returns for example `236 transactions (23,400.00 EURT; 1 private; 1 other)`. */
export function tallyText({ count, private: privateCount, totals }: Tally): string {
  const other = totals.reduce((left, total) => left - total.count, count - privateCount);
  const parts = [
    ...totals.map(({ amountText, operation }) => (operation === 'mint' ? `minting ${amountText}` : amountText)),
    ...(privateCount > 0 ? [`${privateCount} private`] : []),
    ...(other > 0 ? [`${other} other`] : []),
  ];
  return `${count} ${count === 1 ? 'transaction' : 'transactions'}${count === 0 ? '' : ` (${parts.join('; ')})`}`;
}
