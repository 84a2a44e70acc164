import pg from 'pg';

/** Raised by the client when a query gets no response. */
export class SilenceError extends Error {
  override name = 'SilenceError';
}

/** The SQLSTATE of an error that the server sent. A socket error such as EPIPE also has a code of five letters. */
export function sqlState(error: unknown): string | undefined {
  return error instanceof pg.DatabaseError ? error.code : undefined;
}

/** Whether the server is gone, starting or read-only, or the error is not an SQL error. */
export function isConnectionLoss(error: unknown): boolean {
  const code = sqlState(error);
  if (code === undefined) return error instanceof Error;
  return code.startsWith('08') || code.startsWith('57P') || code === '53300' || code === '25P03' || code === '25006';
}

/** Whether the server is read-only or unresponsive, like a former primary after a failover. */
export function suggestsFailover(error: unknown): boolean {
  return error instanceof SilenceError || sqlState(error) === '25006';
}

/** Whether a login was refused. For a wrong password, Postgres returns 28P01 and PgBouncer 08P01. */
export function isLoginRefusal(error: unknown): boolean {
  const code = sqlState(error);
  return code === '28P01' || code === '28000' || code === '08P01';
}

/** Whether a prepared statement is missing or belongs to another client. */
export function isUnprepared(error: unknown): boolean {
  const code = sqlState(error);
  return code === '26000' || code === '42P05';
}

export function describeError(error: Error): string {
  const { code } = error as NodeJS.ErrnoException;
  const first = error instanceof AggregateError ? (error.errors[0] as Error | undefined)?.message : error.message;
  return code === undefined ? (first ?? error.name) : `${code}: ${first}`;
}
