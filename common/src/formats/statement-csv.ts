import { printable } from '../base/printable.ts';
import type { StatementBalance, StatementEntry, StatementFormat, StatementHead } from '../contracts/statement.ts';
import { decimalAmount } from '../ethereum/amounts.ts';
import { csvCell } from './csv.ts';
import { changeOf, notesOf, runningRows, type StatementRow } from './statement-rows.ts';
import { withTimes, zonedTimes } from './zoned-time.ts';

/** Scripts read the columns by position, so new columns go last. */
const COLUMNS = [
  ...['row', 'time', 'status', 'account', 'address', 'token', 'kind', 'direction', 'counterparty', 'reference'],
  ...['amount', 'change', 'balance', 'amount_decimal', 'change_decimal', 'balance_decimal', 'symbol', 'decimals'],
  ...['block', 'hash', 'log_index', 'id', 'note', 'counterparty_name'],
  ...['period_from', 'period_before', 'time_zone', 'authorization'],
] as const;

/** A bigint is an amount in base units, which also fills the matching `_decimal` column. */
type Row = Partial<Record<(typeof COLUMNS)[number], string | number | bigint | undefined>>;

/**
 * One table whose `row` column is, in this order: gap, opening, entry or unexplained, closing, difference, result. The
 * opening balance plus the `change` column is the closing balance, so unexplained rows leave theirs to the difference
 * row. A file without the result row was cut off. Every time has the offset of `timeZone`.
 */
export function statementCsv(head: StatementHead, timeZone = 'UTC'): StatementFormat {
  const { account, token = 'native', symbol, decimals, period = head } = head;
  const zoned = zonedTimes(timeZone);
  // In UTC, the column `time` has milliseconds.
  const timeCell = timeZone === 'UTC' ? String : zoned;
  const [period_from, period_before] = [period.since, period.until].map((time) => time && zoned(time));
  const shared: Row = { account, token, symbol, decimals, period_from, period_before, time_zone: timeZone };
  const sources = COLUMNS.map((column) => [column, column.replace(/_decimal$/, '') as keyof Row] as const);
  const defaults = COLUMNS.map((column) => csvCell(printable(String(shared[column] ?? ''))));
  const line = (row: Row): string => {
    const cells = sources.map(([column, source], at) => {
      const value = row[source];
      if (value === undefined) return defaults[at];
      if (column === 'time') return csvCell(printable(timeCell(String(value))));
      if (typeof value !== 'bigint') return csvCell(printable(String(value)));
      // csvCell would take the minus sign for a formula.
      if (column === source) return String(value);
      return decimals === undefined ? '' : decimalAmount(value, decimals);
    });
    return `${cells.join(',')}\n`;
  };
  const balanceLine = (row: string, { time, block, balance, source }: StatementBalance): string =>
    line({ row, time, block, status: source, balance: BigInt(balance) });
  const gaps = head.gaps.map(({ reason, message }) =>
    line({ row: 'gap', status: reason, note: withTimes(message, timeCell) }),
  );
  const rowsTo = runningRows(head);
  const linesTo = (entry?: StatementEntry): string =>
    rowsTo(entry)
      .map((row) => line(cellsOf(row, zoned)))
      .join('');
  return {
    start: `${COLUMNS.join(',')}\n${gaps.join('')}${balanceLine('opening', head.opening)}`,
    entry: linesTo,
    end: ({ closing, difference, reconciled, reconciledUpTo, unrecorded, hidden }) =>
      linesTo() +
      balanceLine('closing', closing) +
      line({ row: 'difference', change: BigInt(difference) }) +
      line({
        row: 'result',
        time: reconciledUpTo,
        status: reconciled ? 'reconciled' : reconciledUpTo ? 'reconciled_up_to' : 'not_reconciled',
        note: `Unrecorded debits: ${unrecorded}. Hidden zero-value transfers: ${hidden}.`,
      }),
  };
}

function cellsOf(row: StatementRow, timeText: (time: string) => string): Row {
  const { authorization, acknowledgement, unrecorded } = row;
  const isEntry = row.kind !== 'unexplained';
  return {
    row: isEntry ? 'entry' : 'unexplained',
    ...row,
    status: (unrecorded && 'unrecorded') ?? (acknowledgement && 'acknowledged') ?? (authorization && 'authorized'),
    amount: BigInt(row.amount),
    change: isEntry ? changeOf(row) : undefined,
    balance: BigInt(row.balance),
    log_index: row.logIndex,
    id: row.transactionId,
    note: notesOf(row, timeText).join(' '),
    counterparty_name: row.counterpartyName,
    authorization: authorization?.digest ?? authorization?.hash,
  };
}
