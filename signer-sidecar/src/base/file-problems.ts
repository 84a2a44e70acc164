/** Reports the problems of an uploaded spreadsheet. */
import { inQuotes } from '@quorum-operator/common/base/printable.ts';
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { fileRefused, type RpcError } from './errors.ts';
import { shortened } from './schema-issues.ts';

export const quoted = (cell: string): string => inQuotes(shortened(cell, 80));

/** Refuses a file whose rows cannot be read at all. */
export function unreadable(reason: string, message: string, action: string, line?: number): RpcError {
  return fileRefused([{ line, reason, message, action }]);
}

/** Sorts by line, and drops repetitions. */
export function inOrder(problems: readonly FileProblem[]): FileProblem[] {
  const distinct = new Map(
    problems.map((problem) => [`${problem.line} ${problem.column} ${problem.message}`, problem]),
  );
  return [...distinct.values()].sort((a, b) => (a.line ?? 0) - (b.line ?? 0));
}
