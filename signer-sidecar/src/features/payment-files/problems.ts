import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { RpcError } from '../../base/errors.ts';
import { forFile } from '../payments/file.ts';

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
