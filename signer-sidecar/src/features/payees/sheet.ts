/** Reads the payees of a spreadsheet. No row that may be a payee is skipped. */
import { MAX_PAYEES } from '@quorum-operator/common/api/payees.ts';
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { otherChains } from '../../base/chain-column.ts';
import { payeesRefused, RpcError } from '../../base/errors.ts';
import { quoted } from '../../base/file-problems.ts';
import { FORMULA_ERROR } from '../../base/reference.ts';
import { MISREAD_UTF8, plainName, readTable, type Table, type TableRecord } from '../../base/table.ts';
import type { RequestedPayee } from './edits.ts';

/** Leaves room to replace every payee. */
export const MAX_ROWS: number = 2 * MAX_PAYEES;

const COLUMNS = new Map([
  ...['name', 'payee', 'payeename'].map((header) => [header, 'name'] as const),
  ...['address', 'payeeaddress', 'walletaddress'].map((header) => [header, 'address'] as const),
  ['action', 'action'],
]);
const columnOf = (header: string): string | undefined => COLUMNS.get(plainName(header));
const ADDRESS = /0x[0-9a-f]{40}/i;

function tableOf(bytes: Buffer): Table {
  try {
    return readTable(bytes, { columnOf, required: 'name and address' });
  } catch (error) {
    throw error instanceof RpcError ? payeesRefused(error.data.errors as FileProblem[]) : error;
  }
}

/** @throws RpcError payees_refused if no row can be read */
export function readPayeeSheet(bytes: Buffer, chainId: bigint): { requested: RequestedPayee[]; errors: FileProblem[] } {
  const table = tableOf(bytes);
  const { titles, header, records } = table;
  // Beside a column of wallet addresses, "Address" is a postal address.
  const withoutAddress = header.cells.map((cell) => (plainName(cell) === 'address' ? undefined : columnOf(cell)));
  const columns = withoutAddress.includes('address') ? withoutAddress : header.cells.map(columnOf);
  const refusal = (reason: string, message: string, action: string, line?: number): RpcError =>
    payeesRefused([{ line, reason, message, action }]);
  for (const column of ['name', 'address', 'action']) {
    const count = columns.filter((each) => each === column).length;
    if (count === 1 || (count === 0 && column === 'action')) continue;
    const message = `the header has ${count === 0 ? 'no column' : `${count} columns`} for the ${column}`;
    throw refusal('invalid_header', message, `Name exactly one column ${column}.`, header.line);
  }
  // Sorting a sheet can move its header below the payees.
  const above = titles.find(({ cells }) => ADDRESS.test(cells[columns.indexOf('address')] ?? ''));
  if (above) throw refusal('malformed', 'a payee stands above the header', 'Move the header to the top.', above.line);
  const rows = records.filter(({ cells }) => columnOf(cells[columns.indexOf('address')] ?? '') !== 'address');
  if (rows.length === 0) throw refusal('no_rows', 'the file has no payees', 'Add a row below the header.');
  if (rows.length > MAX_ROWS)
    throw refusal('too_many_rows', `the file has more than ${MAX_ROWS.toLocaleString('en')} rows`, 'Split the file.');
  const foreign = new Map(otherChains(table, chainId).map((problem) => [problem.line, problem]));
  const read = rows.map((row) => foreign.get(row.line) ?? rowOf(row, columns));
  return { requested: read.filter((row) => 'name' in row), errors: read.filter((row) => 'reason' in row) };
}

function rowOf({ line, cells }: TableRecord, columns: readonly (string | undefined)[]): RequestedPayee | FileProblem {
  const cell = (column: string): string => cells[columns.indexOf(column)] ?? '';
  const [typed, action] = [cell('name'), cell('action').toLowerCase()];
  if (cells.slice(columns.length).some(Boolean) || cells.some((each) => each.includes('\n') && ADDRESS.test(each)))
    return {
      line,
      reason: 'malformed',
      message: "the row's cells do not match the header",
      action: 'Put quotation marks around a cell that contains the separator, and remove any others.',
    };
  if (typed.includes('\ufffd') || FORMULA_ERROR.test(typed) || MISREAD_UTF8.test(typed))
    return {
      line,
      column: 'name',
      reason: 'invalid_name',
      message: `${quoted(typed)} was damaged by a formula or an encoding`,
      action: 'Enter the name again, and save the sheet as "CSV UTF-8".',
    };
  // An export puts an apostrophe where a spreadsheet would begin a formula.
  const name = typed.replace(/(^|;)'(?=[\s"]*[-=+@－＝＋＠])/g, '$1');
  if (action === 'remove' || action === 'delete') return { line, name };
  if (['', 'add', 'change'].includes(action)) return { line, name, address: cell('address') };
  return {
    line,
    column: 'action',
    reason: 'invalid_action',
    message: `${quoted(cell('action'))} is not an action`,
    action: 'Write remove, or leave the cell empty.',
  };
}
