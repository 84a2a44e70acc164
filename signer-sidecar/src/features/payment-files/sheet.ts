/** Reads the payments of a spreadsheet as text. No row that may be a payment is skipped. */
import { type FileProblem, MAX_FILE_ROWS } from '@quorum-operator/common/contracts/payment-file.ts';
import { type DecimalMark, MAX_AMOUNT_LENGTH, readingsOf } from '@quorum-operator/common/formats/decimal-mark.ts';
import { parseQuantity } from '../../base/amount.ts';
import { isChainColumn, otherChains } from '../../base/chain-column.ts';
import { fileRefused } from '../../base/errors.ts';
import { quoted, unreadable } from '../../base/file-problems.ts';
import { isNameOf, plainName, readHeader } from '../../base/header.ts';
import { mapPaced, paced } from '../../base/paced.ts';
import { FORMULA_ERROR } from '../../base/reference.ts';
import { MISREAD_UTF8, readTable, type Table, type TableRecord, tooManyRows } from '../../base/table.ts';
import { type AssetCell, assetColumnsOf } from './assets.ts';
import { type Column, PAYMENT_HEADER } from './columns.ts';
import { type NumberFormat, numberFormat } from './number-format.ts';

/** An absent recipient, amount or reference has an error already. `token` is absent if the file has no such column. */
export type TextRow = { line: number; assets?: readonly AssetCell[] | undefined } & Partial<
  Record<Column, string | undefined>
>;

export interface Sheet {
  readonly rows: readonly TextRow[];
  readonly errors: readonly FileProblem[];
  readonly warnings: readonly FileProblem[];
}

const REQUIRED = ['recipient', 'amount', 'reference'] as const;
type Cells = TextRow & Record<(typeof REQUIRED)[number], string>;

/** Columns of the plugin's exports of payments and approval requests, in which `amount` is in base units. */
const EXPORT_COLUMNS = ['amountdecimal', 'amounttext', 'decimals', 'policyversion', 'approverroles'];
const TOTAL = /^((grand |sub-?)?total(s|e|t)?|totaal|(gesamt)?summe|gesamt|sum(m?a)?|somme|合計|合计)( ?\(.*\))? ?:?$/i;

/** @throws RpcError file_refused if no row can be read */
export const readSheet = (bytes: Buffer, chainId: bigint, decimalMark?: DecimalMark): Promise<Sheet> =>
  readTable(bytes, PAYMENT_HEADER, (table) => paymentsIn(table, chainId, decimalMark));

async function paymentsIn(table: Table, chainId: bigint, decimalMark: DecimalMark | undefined): Promise<Sheet> {
  const columns = columnsOf(table);
  const assetColumns = await paced(() => assetColumnsOf(table, columns));
  const formatOf = (rows: readonly Cells[]): NumberFormat =>
    numberFormat(
      rows.map(({ amount }) => amount),
      decimalMark,
    );
  const cellsOf = ({ line, cells }: TableRecord): Cells => {
    const cell = (column: Column): string => cells[columns.indexOf(column)] ?? '';
    const token = columns.includes('token') ? cell('token') : undefined;
    const named = assetColumns.flatMap((column) => (cells[column.at] ? { column, text: cells[column.at]! } : []));
    const assets = named.length > 0 ? named : undefined;
    return { line, recipient: cell('recipient'), amount: cell('amount'), reference: cell('reference'), token, assets };
  };
  const errors = [...table.titles.map(cellsOf).flatMap(aboveHeader), ...otherChains(table, chainId)];
  const payments: Cells[] = [];
  const totals: Cells[] = [];
  await mapPaced(table.records, (record) => {
    const row = cellsOf(record);
    if (REQUIRED.every((column) => isNameOf(PAYMENT_HEADER[column], row[column]))) return;
    const damage = damageOf(table, record, columns.indexOf('amount'));
    const format = record === table.records.at(-1) ? formatOf(payments) : undefined;
    if (damage !== undefined) errors.push(damage);
    else (isTotal(row, record, payments, format) ? totals : payments).push(row);
  });
  if (payments.length > MAX_FILE_ROWS) throw tooManyRows();
  const read = await paced(() => formatOf(payments));
  const rows = await mapPaced(payments, (row) => {
    const taken = (column: Column, value: string | FileProblem): string | undefined => {
      if (typeof value === 'string') return value;
      errors.push({ line: row.line, column, ...value });
      return undefined;
    };
    return {
      ...row,
      amount: taken('amount', row.amount && read(row.amount)),
      reference: taken('reference', intact(row.reference)),
    };
  });
  const ignored = table.header.cells.filter(
    (name, at) => !columns[at] && !isChainColumn(name) && !assetColumns.some((each) => each.at === at),
  );
  return { rows, errors, warnings: [...ignoredColumns(ignored), ...wrongTotal(totals.at(-1), rows)] };
}

function columnsOf({ header: { line, cells }, records }: Table): (Column | undefined)[] {
  const unit = cells.findIndex((cell) => /^(amount)?units?$/.test(plainName(cell)));
  const hasBaseUnit = records.some((record) =>
    /^(base|g?wei|cents?|minor|smallest|atomic)\b/i.test(record.cells[unit] ?? ''),
  );
  const sign = hasBaseUnit ? cells[unit] : cells.find((cell) => EXPORT_COLUMNS.includes(plainName(cell)));
  if (sign !== undefined) {
    const action =
      'Save a file with only recipient, amount, reference and token, and amounts in token units. An export has those in amount_decimal.';
    throw unreadable(
      'base_units',
      `the column ${quoted(sign)} marks a file whose amounts are not in token units`,
      action,
      line,
    );
  }
  const { columns, errors } = readHeader(PAYMENT_HEADER, { line, cells });
  if (errors.length > 0) throw fileRefused(errors);
  return columns;
}

function ignoredColumns(headers: readonly string[]): FileProblem[] {
  const names = [...new Set(headers.filter(Boolean))];
  return names.length === 0
    ? []
    : [{ reason: 'ignored_columns', message: `Ignored columns: ${names.map(quoted).join(', ')}.` }];
}

/** Sorting a sheet can move its header below the payments. */
function aboveHeader({ line, recipient, amount, reference }: Cells): FileProblem[] {
  const isPayment = recipient !== '' && reference !== '' && Object.values(readingsOf(amount)).some(Boolean);
  return isPayment
    ? [
        {
          line,
          reason: 'malformed',
          message: 'a payment stands above the header',
          action: 'Move the header to the top.',
        },
      ]
    : [];
}

/** Finds an unquoted separator, which would read 12,50 as 12, and a stray quotation mark that encloses later rows. */
function damageOf(
  { header, delimiter }: Table,
  { line, cells }: TableRecord,
  amountAt: number,
): FileProblem | undefined {
  const problem = (message: string, action: string): FileProblem => ({ line, reason: 'malformed', message, action });
  const width = header.cells.length;
  const isRow = (text: string): boolean => text.split(delimiter).length >= width;
  if (cells.some((cell) => cell.split('\n').slice(1).some(isRow)))
    return problem('a quoted cell contains what looks like further rows', 'Remove its quotation marks or line breaks.');
  const maySplitAmount = delimiter === ',' && /^[\d.]+,[\d.]+$/.test(`${cells[amountAt]},${cells[amountAt + 1]}`);
  const isShifted = cells.length > width || cells.findLastIndex(Boolean) > header.cells.findLastIndex(Boolean);
  if (!cells.slice(width).some(Boolean) && !(maySplitAmount && isShifted)) return undefined;
  return problem(
    'the row has more cells than the header has names',
    `Put quotation marks around a cell that contains ${quoted(delimiter)}.`,
  );
}

/**
 * Without a label, only a last row that has the sum counts. Any other is a payment that lacks its recipient.
 * @param format set for the last row
 */
function isTotal(
  row: Cells,
  { cells }: TableRecord,
  above: readonly Cells[],
  format: NumberFormat | undefined,
): boolean {
  if (![row.recipient, row.reference].every((cell) => cell === '' || TOTAL.test(cell))) return false;
  if (cells.some((cell) => TOTAL.test(cell))) return true;
  return (
    format !== undefined &&
    isSum(
      row.amount,
      above.map(({ amount }) => format(amount)),
    )
  );
}

function isSum(total: string, amounts: readonly unknown[]): boolean {
  const quantityOf = (amount: unknown): bigint =>
    typeof amount === 'string' && amount !== ''
      ? parseQuantity(amount.split(' ')[0]!, { decimals: MAX_AMOUNT_LENGTH })
      : 0n;
  const sum = amounts.reduce<bigint>((partial, amount) => partial + quantityOf(amount), 0n);
  return Object.values(readingsOf(total)).some((reading) => quantityOf(reading) === sum);
}

function wrongTotal(total: Cells | undefined, rows: readonly TextRow[]): FileProblem[] {
  if (
    !total?.amount ||
    isSum(
      total.amount,
      rows.map(({ amount }) => amount),
    )
  )
    return [];
  const message = `The total ${quoted(total.amount)} is not the sum of the rows. Check that no row is missing.`;
  return [{ line: total.line, column: 'amount', reason: 'wrong_total', message }];
}

/** A reference that a spreadsheet has changed would not match its earlier payment, and be paid again. */
function intact(reference: string): string | FileProblem {
  const isChanged =
    /^\d([.,]\d+)?E\+\d+$|\ufffd/.test(reference) || FORMULA_ERROR.test(reference) || MISREAD_UTF8.test(reference);
  if (!isChanged) return /^="(.*)"$/.exec(reference)?.[1] ?? reference;
  return {
    reason: 'damaged_reference',
    message: `${quoted(reference)} was damaged by a number format, a formula or an encoding`,
    action: 'Format the column as text, enter the reference again, and save the sheet as "CSV UTF-8".',
  };
}
