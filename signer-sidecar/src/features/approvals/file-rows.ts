/** SQL for the rows of a payment file that waits for approval. */
import { IS_UNUSUAL } from '../../adapters/store/migrations/0024-payment-record.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { throwDatabaseError } from '../../base/errors.ts';
import { inLineage } from '../accounts/lineages.ts';
import type { Counts, FileRow } from '../payments/file.ts';
import type { Transfer } from '../payments/transfer.ts';
import { mayBeMined } from '../transactions/rows.ts';
import type { FileTerms, NewApproval } from './approval.ts';

/** SQL for `reference_key(reference)`, which is slow, and changes only unusual references. */
const KEY = `CASE WHEN ${IS_UNUSUAL} THEN reference_key(reference) ELSE reference END`;

/** SQL: a table `wanted` of the references in the JSON array $1, each as `given` and with its `key`. */
export const WANTED: string = `(SELECT reference AS given, ${KEY} AS key
  FROM json_array_elements_text($1::json) AS reference OFFSET 0) AS wanted`;

export async function insertFile(
  queries: Queries,
  { id, file }: NewApproval & FileTerms,
  rows: readonly FileRow[],
): Promise<void> {
  const records = rows.map(({ line, token, recipient, amount, reference }) => ({
    line,
    token,
    recipient,
    amount: String(amount),
    reference,
  }));
  await queries.query(
    `WITH file AS (INSERT INTO approval_files VALUES ($1, $2::text::jsonb))
     INSERT INTO approval_rows SELECT $1, ${KEY}, r.*
     FROM json_to_recordset($3::json) AS r (line integer, token text, recipient text, amount numeric, reference text)`,
    [id, JSON.stringify(file), JSON.stringify(records)],
  );
}

export type StoredRow = FileRow & { readonly signed: boolean };

/**
 * Returns no rows once the request is erased.
 * @param shared the request's transfer, for the terms that all rows have in common
 */
export async function rowsOfRequest(queries: Queries, id: string, shared: Transfer): Promise<StoredRow[]> {
  const { account, sendReference, privacy, requested } = shared;
  const rows = await queries.query<Omit<StoredRow, 'amount'> & { amount: string }>(
    `SELECT line, token, recipient, amount::text, reference, signed FROM approval_rows
     WHERE approval_id = $1 AND amount IS NOT NULL ORDER BY line`,
    [id],
  );
  return rows.map(({ line, token, recipient, amount, reference, signed }) => ({
    line,
    account,
    token: token ?? undefined,
    recipient,
    amount: BigInt(amount),
    reference,
    sendReference,
    privacy,
    requested,
    signed,
  }));
}

export async function erasedRows(queries: Queries, id: string): Promise<Pick<FileRow, 'line' | 'token'>[]> {
  return queries.query('SELECT line, token FROM approval_rows WHERE approval_id = $1 ORDER BY line', [id]);
}

let lastRead: Promise<unknown> = Promise.resolve();

/** Runs a view's read of a file. Reads take turns, so that concurrent readers of a large file cannot exhaust the heap. */
export function inReadingTurn<T>(read: () => Promise<T>): Promise<T> {
  const result = lastRead.then(read).catch(throwDatabaseError);
  lastRead = Promise.allSettled([result]).then(() => undefined);
  return result;
}

/** Like `rowsOfRequest`, for views. */
export function withRows<T>(
  queries: Queries,
  id: string,
  shared: Transfer,
  use: (rows: StoredRow[]) => T | Promise<T>,
): Promise<T> {
  return inReadingTurn(() => rowsOfRequest(queries, id, shared).then(use));
}

export async function unsignedTotals(queries: Queries, id: string): Promise<Counts> {
  const totals = await queries.query<Counts[number]>(
    `SELECT token, count(*)::int AS count, sum(amount)::text AS amount FROM approval_rows
     WHERE approval_id = $1 AND NOT signed GROUP BY token ORDER BY min(line)`,
    [id],
  );
  return totals.map((total) => ({ ...total, token: total.token ?? undefined, amount: total.amount ?? undefined }));
}

export function unsignedRecipients(queries: Queries, id: string): Promise<{ recipient: string }[]> {
  return queries.query('SELECT DISTINCT recipient FROM approval_rows WHERE approval_id = $1 AND NOT signed', [id]);
}

export interface RowPayment extends Pick<FileRow, 'line' | 'token' | 'reference'> {
  /** Absent once the request is erased. */
  readonly amount: bigint | undefined;
  readonly transactionId: string;
  /** `paid`: the event feed has found the proof on the chain. `mined`: the chain must be asked. */
  readonly state: 'paid' | 'mined' | 'sent' | 'unpaid';
}

/** Returns the transaction of each signed row. A row has several only if a node refused the earlier ones. */
export async function paymentsOfRequest(queries: Queries, id: string): Promise<RowPayment[]> {
  const rows = await queries.query<Omit<RowPayment, 'amount'> & { amount: string | null }>(
    `SELECT line, r.token, r.amount::text, r.reference, found.* FROM approval_rows r, LATERAL (
       SELECT t.id AS "transactionId", CASE WHEN t.status <> 'mined' THEN CASE WHEN ${mayBeMined()} THEN 'sent' ELSE 'unpaid' END
         WHEN (SELECT state FROM announced_states WHERE subject = t.id) = t.reopenings || '/moved' THEN 'paid' ELSE 'mined' END AS state
       FROM (SELECT transaction_id, approval_id FROM payments WHERE reference = r.reference OFFSET 0) AS p,
         LATERAL (SELECT * FROM transactions WHERE id = p.transaction_id OFFSET 0) AS t
       WHERE p.approval_id = $1 ORDER BY t.status IN ('failed', 'replaced'), t.created_at DESC LIMIT 1) AS found
     WHERE r.approval_id = $1 AND r.signed ORDER BY line`,
    [id],
  );
  return rows.map((row) => ({
    ...row,
    token: row.token ?? undefined,
    amount: row.amount === null ? undefined : BigInt(row.amount),
  }));
}

export interface HeldRow {
  readonly approvalId: string;
  readonly token: string | null;
  readonly recipient: string;
  readonly amount: string;
}

/** Finds the unsigned rows of the account's pending files, by reference. */
export async function pendingRows(
  queries: Queries,
  address: string,
  references: readonly string[],
): Promise<Map<string, HeldRow>> {
  const rows = await queries.query<HeldRow & { given: string }>(
    `SELECT given, approval_id AS "approvalId", token, recipient, amount::text FROM ${WANTED},
       LATERAL (SELECT * FROM approval_rows WHERE key = wanted.key OFFSET 0) AS r
     WHERE NOT signed AND (SELECT closed IS NULL AND expires_at > clock_timestamp() AND ${inLineage('a.address', '$2')}
       FROM approval_requests a WHERE id = approval_id)`,
    [JSON.stringify(references), address],
  );
  return new Map(rows.map((row) => [row.given, row]));
}
