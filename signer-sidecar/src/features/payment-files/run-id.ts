/** Ties the requests of one run of a file together. The client holds this state, so no permission depends on it. */
import { z } from 'zod';

export interface RunId {
  /** The start of `digestOf` the rows, so that a changed payee cannot redirect rows that the user has confirmed. */
  readonly digest: string;
  /** Microseconds since 1970, by the database's clock. A row that fails after this time is not signed again. */
  readonly since: number;
  readonly approvalId?: string | undefined;
}

export const runField = z
  .string()
  .regex(/^[0-9a-f]{32}\.\d{16}(\.[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})?$/, 'must be `run` of an earlier response')
  .optional()
  .meta({
    description: '`run` of the dry run or the previous response. Without it, rows that failed are tried again.',
  });

export const formatRun = ({ digest, since, approvalId }: RunId): string =>
  [digest, since, approvalId].filter(Boolean).join('.');

export function parseRun(text: string): RunId {
  const [digest = '', since, approvalId] = text.split('.');
  return { digest, since: Number(since), approvalId };
}
