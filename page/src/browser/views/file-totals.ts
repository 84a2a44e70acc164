import { COIN, formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import type { Schemas } from '../api/types.ts';

export type Row = NonNullable<Schemas['RequestedFile']['rows']>[number] & { received?: string };
type Amount = Pick<Row, 'token' | 'amount' | 'amountText'>;
export type PayeeTotal = Amount & Pick<Row, 'recipient' | 'recipientName' | 'formerPayee'> & { count: number };

/** Writes another amount in the unit that the gateway used for a row, whose amount is never zero. */
export function inUnitOf({ token, amount: given = '', amountText }: Amount, amount: bigint): Amount {
  const [, whole, fraction = '', symbol] = /^([\d,]+)(?:\.(\d+))? (\S+)$/.exec(amountText) ?? [];
  const digits = whole && String(BigInt(whole.replaceAll(',', '') + fraction));
  const unit = digits ? { decimals: given.length - digits.length + fraction.length, symbol } : {};
  return { token, amount: String(amount), amountText: formatAmount(amount, token === undefined ? COIN : unit) };
}

/** Returns the total per address and token, the largest first within each token. An erased row is in no total. */
export function payeeTotals(rows: readonly Row[]): PayeeTotal[] {
  const totals = new Map<string, { row: Row; sum: bigint; count: number }>();
  for (const row of rows) {
    if (row.recipient === undefined || row.amount === undefined) continue;
    const { sum = 0n, count = 0 } = totals.get(row.recipient + row.token) ?? {};
    totals.set(row.recipient + row.token, { row, sum: sum + BigInt(row.amount), count: count + 1 });
  }
  return [...totals.values()]
    .sort((one, other) => String(one.row.token).localeCompare(String(other.row.token)) || Number(other.sum - one.sum))
    .map(({ row, sum, count }) => ({
      ...inUnitOf(row, sum),
      recipient: row.recipient,
      recipientName: row.recipientName,
      formerPayee: row.formerPayee,
      count,
    }));
}
