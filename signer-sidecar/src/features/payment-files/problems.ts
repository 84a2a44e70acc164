import type { Doubt, DoubtReason } from '@quorum-operator/common/contracts/doubts.ts';
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { approvalClosed, doubtfulPayment, RpcError } from '../../base/errors.ts';
import { unaccepted } from '../payments/acceptance.ts';
import { forFile } from '../payments/file.ts';

export function problemOf(
  { message, data: { reason, action } }: RpcError,
  line?: number,
  column?: string,
): FileProblem {
  return { line, column, reason, message: forFile(message), action };
}

/** Returns the error of a file whose request was closed before every row was signed. */
export function closureOf({ id, state }: { id: string; state: string }): FileProblem[] {
  if (state === 'signed') return [];
  return [{ ...problemOf(approvalClosed(id, state)), action: 'To pay the unpaid rows, run the file again.' }];
}

export const isOutage = ({ data, httpStatus }: RpcError): boolean => data.retryable || httpStatus >= 500;

/** Returns a refusal, and rethrows an error that says nothing about the file, such as an outage. */
export function refusal(error: unknown): RpcError {
  if (error instanceof RpcError && !isOutage(error)) return error;
  throw error;
}

/** Returns the doubts that stop a run after it has begun, as its errors. */
export const doubtProblems = (doubts: readonly Doubt[], accept: readonly DoubtReason[] | undefined): FileProblem[] =>
  unaccepted(doubts, accept).map((doubt) => ({ ...doubt, action: doubtfulPayment([doubt]).data.action }));
