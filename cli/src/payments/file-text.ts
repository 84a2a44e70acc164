import type {
  FileProblem,
  FileTotal,
  PaymentFile,
  RequestedFile,
  RowResult,
} from '@quorum-operator/common/contracts/payment-file.ts';
import { withToken } from '@quorum-operator/common/ethereum/amounts.ts';
import { payeeLabel } from '@quorum-operator/common/formats/former-payee.ts';
import { linesText } from '@quorum-operator/common/formats/line-ranges.ts';
import { printable } from '../base/printable.ts';
import { ACCEPTED } from './amounts.ts';
import { type Columns, renderList } from './rows.ts';

type Row = Partial<RowResult>;

export const rowsText = (count: number): string => `${count} ${count === 1 ? 'row' : 'rows'}`;

export const countOf = ({ rows = [] }: PaymentFile, state: RowResult['state']): number =>
  rows.filter((row) => row.state === state).length;

/** Prints a problem that several lines have only once. */
export function renderProblems(label: 'Error' | 'Warning' | 'Doubt', problems: readonly FileProblem[] = []): string {
  const groups = [...Map.groupBy(problems, ({ column, message }) => `${column} ${message}`).values()];
  return groups
    .map((same) => {
      const { column, message, action, accepted } = same[0]!;
      const lines = same.flatMap(({ line }) => line ?? []);
      const where = `${linesText(lines)}${column ? `, column ${column}` : ''}: `;
      return `${accepted ? ACCEPTED : label}: ${printable(`${lines.length > 0 ? where : ''}${message}${action ? `. ${action}` : ''}`)}\n`;
    })
    .join('');
}

export function renderRows(rows: readonly Row[] = []): string {
  const hasOneToken = new Set(rows.map(({ token }) => token)).size === 1;
  const columns: Columns<Row> = {
    line: ({ line }) => line,
    state: ({ state }) => state,
    amount: ({ amountText }) => amountText,
    token: ({ token }) => (hasOneToken ? undefined : (token ?? 'native')),
    recipient: ({ recipient }) => recipient,
    payee: (row) => payeeLabel(row),
    reference: ({ reference }) => reference,
    received: ({ received }) => received && `${received} base units`,
    hash: ({ hash }) => hash,
  };
  return renderList({ name: 'rows', columns, brief: [], occasional: Object.keys(columns) }, rows, 'text');
}

const renderTotals = (label: string, totals: readonly FileTotal[]): string =>
  totals
    .map(
      ({ amountText, token, count }) => `${label}: ${printable(withToken(amountText, token))} in ${rowsText(count)}\n`,
    )
    .join('');

function approvalText({ approval }: PaymentFile): string {
  const { count, approvals, roles } = approval!;
  return printable(`The file has ${approvals} of ${count} approvals by users with the role ${roles.join(' or ')}.`);
}

/** Says what has become of a file that was sent before. */
function renderRepetition(file: PaymentFile): string {
  if (countOf(file, 'paid') === file.count) return 'This file is already paid.\n';
  if (file.approval?.id === undefined) return '';
  const state = file.state === 'needs_approval' ? 'already waits for approval' : 'is already approved';
  return `This file ${state}: kubectl quorum approvals show ${printable(file.approval.id)}\n`;
}

/** Describes a checked file before it is paid. */
export function renderSummary(file: PaymentFile): string {
  const { count, signed, account, totals, unpaid, approval } = file;
  const head = `${rowsText(count)} from account ${printable(account)}${signed > 0 ? `, of which ${signed} will not be sent again` : ''}.\n`;
  return (
    renderRepetition(file) +
    head +
    renderTotals('Total', totals) +
    (signed > 0 ? renderTotals('Left to pay', unpaid) : '') +
    (approval ? `${approvalText(file)}\n` : '')
  );
}

export function renderResult(file: PaymentFile): string {
  if (file.state === 'awaiting_approval')
    return `${approvalText(file)} An approver can run: kubectl quorum approvals approve ${printable(file.approval!.id!)}\n`;
  const others = (['sent', 'unknown', 'unpaid'] as const).filter((state) => countOf(file, state) > 0);
  const rest = others
    .map((state) => `, ${countOf(file, state)} ${state === 'sent' ? 'not mined yet' : state}`)
    .join('');
  const advice = file.unattended ? ' The gateway keeps paying.' : ' Running the file again pays only the unpaid rows.';
  return `${renderRows(file.rows)}\n${countOf(file, 'paid')} of ${rowsText(file.count)} paid${rest}.${rest && advice}\n${file.nextStep ? `${printable(file.nextStep)}\n` : ''}`;
}

export const renderRequestedFile = ({ rows, totals, warnings }: RequestedFile): string =>
  `${renderRows(rows)}\n${renderProblems('Warning', warnings)}${renderTotals('Total', totals)}\n`;
