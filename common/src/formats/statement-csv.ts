import { printable } from '../base/printable.ts';
import type { StatementBalance, StatementEntry, StatementFormat, StatementHead } from '../contracts/statement.ts';
import { decimalAmount } from '../ethereum/amounts.ts';
import { csvCell } from './csv.ts';

/** Scripts read the columns by position, so new columns go last. */
const COLUMNS = [
  ...['row', 'time', 'status', 'account', 'address', 'token', 'kind', 'direction', 'counterparty', 'reference'],
  ...['amount', 'change', 'balance', 'amount_decimal', 'change_decimal', 'balance_decimal', 'symbol', 'decimals'],
  ...['block', 'hash', 'log_index', 'id', 'note', 'counterparty_name'],
] as const;

/** A bigint is an amount in base units, which also fills the matching `_decimal` column. */
type Row = Partial<Record<(typeof COLUMNS)[number], string | number | bigint | undefined>>;

/** Returns the effect of an entry on the balance, in base units. */
export function changeOf({ direction, amount }: StatementEntry): bigint {
  return { credit: 1n, debit: -1n, internal: 0n }[direction] * BigInt(amount);
}

/**
 * One table whose `row` column is, in this order: gap, opening, entry, closing, difference, result. The opening balance
 * plus the `change` column is the closing balance. A file without the result row was cut off.
 */
export function statementCsv(head: StatementHead): StatementFormat {
  const { account, token = 'native', symbol, decimals } = head;
  const shared: Row = { account, token, symbol, decimals };
  const sources = COLUMNS.map((column) => [column, column.replace(/_decimal$/, '') as keyof Row] as const);
  const line = (row: Row): string => {
    const cells = sources.map(([column, source]) => {
      const value = row[source] ?? shared[source];
      if (value === undefined) return '';
      if (typeof value !== 'bigint') return csvCell(printable(String(value)));
      // csvCell would take the minus sign for a formula.
      if (column === source) return String(value);
      return decimals === undefined ? '' : decimalAmount(value, decimals);
    });
    return `${cells.join(',')}\n`;
  };
  const balanceLine = (row: string, { time, block, balance, source }: StatementBalance): string =>
    line({ row, time, block, status: source, balance: BigInt(balance) });
  const gaps = head.gaps.map(({ reason, message }) => line({ row: 'gap', status: reason, note: message }));
  return {
    start: `${COLUMNS.join(',')}\n${gaps.join('')}${balanceLine('opening', head.opening)}`,
    entry: (entry) =>
      line({
        ...entry,
        row: 'entry',
        status: entry.unrecorded && 'unrecorded',
        amount: BigInt(entry.amount),
        change: changeOf(entry),
        log_index: entry.logIndex,
        id: entry.transactionId,
        counterparty_name: entry.counterpartyName,
      }),
    end: ({ closing, difference, reconciled, unrecorded, hidden }) =>
      balanceLine('closing', closing) +
      line({ row: 'difference', change: BigInt(difference) }) +
      line({
        row: 'result',
        status: reconciled ? 'reconciled' : 'not_reconciled',
        note: `Unrecorded debits: ${unrecorded}. Hidden zero-value transfers: ${hidden}.`,
      }),
  };
}
