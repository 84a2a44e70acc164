/** Reads the payees of a spreadsheet. No row that may be a payee is skipped. */
import { MAX_NAME_LENGTH, MAX_PAYEES } from '@quorum-operator/common/api/payees.ts';
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { otherChains } from '../../base/chain-column.ts';
import { payeesRefused, RpcError } from '../../base/errors.ts';
import { quoted } from '../../base/file-problems.ts';
import { type Header, isNameOf, readHeader } from '../../base/header.ts';
import { mapPaced } from '../../base/paced.ts';
import { FORMULA_ERROR } from '../../base/reference.ts';
import { MISREAD_UTF8, readTable, type Table, type TableRecord } from '../../base/table.ts';
import type { RequestedPayee } from './edits.ts';
import { MAX_TEXT_LENGTH } from './names.ts';

/** Leaves room to replace every payee. */
export const MAX_ROWS: number = 2 * MAX_PAYEES;

const PARTY = '(supplier|vendor|beneficiary|recipient|receiver|creditor|company|counterparty)';
const HEADER: Header<'name' | 'address' | 'action'> = {
  name: {
    names: [/^(name|payee(name)?)$/],
    // Beside "Supplier name", "Supplier" is a number.
    synonyms: [new RegExp(`^${PARTY}name$`), new RegExp(`^${PARTY}$`)],
  },
  address: {
    // Beside a column of wallet addresses, "Address" is a postal address.
    names: [/^(payee|wallet)address$/, /^(eth(ereum)?|blockchain)address$/, /^address$/],
    synonyms: [new RegExp(`^(payee|${PARTY})?wallet(address)?$`), new RegExp(`^${PARTY}address$`)],
  },
  action: { names: [/^action$/], isOptional: true },
};
const ADDRESS = /0x[0-9a-f]{40}/i;

export interface PayeeSheet {
  readonly requested: RequestedPayee[];
  readonly errors: FileProblem[];
}

/** @throws RpcError payees_refused if no row can be read */
export const readPayeeSheet = (bytes: Buffer, chainId: bigint): Promise<PayeeSheet> =>
  readTable(bytes, HEADER, (table) => payeesIn(table, chainId)).catch((error: unknown) => {
    const isOfTable = error instanceof RpcError && error.data.reason === 'file_refused';
    throw isOfTable ? payeesRefused(error.data.errors as FileProblem[]) : error;
  });

async function payeesIn(table: Table, chainId: bigint): Promise<PayeeSheet> {
  const { titles, header, records } = table;
  const { columns, errors } = readHeader(HEADER, header);
  if (errors.length > 0) throw payeesRefused(errors);
  const refusal = (reason: string, message: string, action: string, line?: number): RpcError =>
    payeesRefused([{ line, reason, message, action }]);
  // Sorting a sheet can move its header below the payees.
  const above = titles.find(({ cells }) => ADDRESS.test(cells[columns.indexOf('address')] ?? ''));
  if (above) throw refusal('malformed', 'a payee stands above the header', 'Move the header to the top.', above.line);
  const rows = records.filter(({ cells }) => !isNameOf(HEADER.address, cells[columns.indexOf('address')] ?? ''));
  if (rows.length === 0) throw refusal('no_rows', 'the file has no payees', 'Add a row below the header.');
  if (rows.length > MAX_ROWS)
    throw refusal('too_many_rows', `the file has more than ${MAX_ROWS.toLocaleString('en')} rows`, 'Split the file.');
  const foreign = new Map(otherChains(table, chainId).map((problem) => [problem.line, problem]));
  if (foreign.has(header.line)) throw payeesRefused([...foreign.values()]);
  const read = await mapPaced(rows, (row) => foreign.get(row.line) ?? rowOf(row, columns));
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
  if (typed.length > MAX_TEXT_LENGTH)
    return {
      line,
      column: 'name',
      reason: 'invalid_name',
      message: `the name must have 1 to ${MAX_NAME_LENGTH} characters`,
      action: 'Type the name again.',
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
