import { printable } from '@quorum-operator/common/base/printable.ts';
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { fileRefused, RpcError } from '../../base/errors.ts';
import { shortened } from '../../base/schema-issues.ts';
import { forFile } from '../payments/file.ts';

export const quoted = (cell: string): string => `"${printable(shortened(cell, 80))}"`;

/** Refuses a file whose rows cannot be read at all. */
export function unreadable(reason: string, message: string, action: string, line?: number): RpcError {
  return fileRefused([{ line, reason, message, action }]);
}

export function problemOf(
  { message, data: { reason, action } }: RpcError,
  line?: number,
  column?: string,
): FileProblem {
  return { line, column, reason, message: forFile(message), action };
}

export const isOutage = ({ data, httpStatus }: RpcError): boolean => data.retryable || httpStatus >= 500;

/** Returns a refusal, and rethrows an error that says nothing about the file, such as an outage. */
export function refusal(error: unknown): RpcError {
  if (error instanceof RpcError && !isOutage(error)) return error;
  throw error;
}

/** Sorts by line, and drops repetitions. */
export function inOrder(problems: readonly FileProblem[]): FileProblem[] {
  const distinct = new Map(
    problems.map((problem) => [`${problem.line} ${problem.column} ${problem.message}`, problem]),
  );
  return [...distinct.values()].sort((a, b) => (a.line ?? 0) - (b.line ?? 0));
}
