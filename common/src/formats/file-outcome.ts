import type { FileTotal, RequestedFile } from '../contracts/payment-file.ts';

/** Returns text such as "3,220.00 EURT paid in 322 of 2000 rows", or undefined if paying has not begun. */
export function paidText({ count, paid, unconfirmed = [] }: RequestedFile): string | undefined {
  if (paid === undefined) return undefined;
  const sum = (totals: readonly FileTotal[]): string => totals.map(({ amountText }) => amountText).join(' + ');
  const rows = paid.reduce((all, total) => all + total.count, 0);
  const parts = [
    rows > 0 && `${sum(paid)} paid in ${rows} of ${count} ${count === 1 ? 'row' : 'rows'}`,
    unconfirmed.length > 0 && `${sum(unconfirmed)} sent but not confirmed`,
  ];
  return parts.filter(Boolean).join(', and ') || 'nothing paid';
}
