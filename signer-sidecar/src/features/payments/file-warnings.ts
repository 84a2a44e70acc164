/** The warnings of a payment file, for its payer and its approvers. */
import type { Doubt } from '@quorum-operator/common/contracts/doubts.ts';
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { isDoubt, withAccepted } from './acceptance.ts';
import type { ViewContext } from './context.ts';
import type { FileRow } from './file.ts';
import { termsText } from './holder.ts';
import { review } from './readable.ts';

/** All rows, and the warnings about how their text was read. */
interface ReadFile {
  readonly rows: readonly FileRow[];
  readonly warnings: readonly FileProblem[];
}

/** Returns the warnings about the text of the unpaid rows, and of the file as a whole. That of a row begins with its amount and payee. */
function textWarnings(context: ViewContext, file: ReadFile, unpaid: readonly FileRow[]): FileProblem[] {
  if (file.warnings.length === 0) return [];
  const lines = new Set<number | undefined>(file.rows.map(({ line }) => line));
  const due = new Map<number | undefined, FileRow>(unpaid.map((row) => [row.line, row]));
  return file.warnings.flatMap((warning) => {
    const row = due.get(warning.line);
    return row ? aboutRow(context, row, warning) : lines.has(warning.line) ? [] : warning;
  });
}

const aboutRow = (
  context: ViewContext,
  { line, token, recipient, amount }: FileRow,
  warning: FileProblem,
): FileProblem => ({
  ...warning,
  line,
  message: `${termsText(context, { token, recipient, amount: String(amount) })}: ${warning.message}`,
});

const byLine = (a: FileProblem, b: FileProblem): number => (a.line ?? 0) - (b.line ?? 0);

/** Adds the doubts about the file's text to those about its unpaid rows. */
export function withTextDoubts(
  context: ViewContext,
  file: ReadFile,
  unpaid: readonly FileRow[],
  ofRows: readonly Doubt[],
): Doubt[] {
  const ofText = unpaid.length === 0 ? [] : textWarnings(context, file, unpaid).filter(isDoubt);
  return [...ofText.map(({ line, reason, message }) => ({ line, reason, message })), ...ofRows].sort(byLine);
}

/**
 * Returns the warnings by line. Call `totalViews` first.
 * @param unpaid the rows that would be paid. Other rows get no warning.
 * @param ofRows the doubts about those rows
 */
export async function fileWarnings(
  context: ViewContext,
  file: ReadFile,
  unpaid: readonly FileRow[],
  ofRows: readonly Doubt[],
  accept: readonly string[] | undefined,
): Promise<FileProblem[]> {
  const found = [...textWarnings(context, file, unpaid), ...ofRows];
  for (const row of unpaid) {
    const { account, token, amount } = row;
    const terms = { ...row, account: account.address, amount: String(amount), unit: context.units.known(token) ?? {} };
    for (const warning of (await review(context, terms)).warnings) found.push(aboutRow(context, row, warning));
  }
  return withAccepted(found, accept).sort(byLine);
}
