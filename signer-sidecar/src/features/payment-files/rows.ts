/** Looks up all references of a file at once. `OFFSET 0` keeps each lookup on its index, whatever the statistics say. */
import { IS_UNUSUAL } from '../../adapters/store/migrations/0024-payment-record.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { inLineage } from '../accounts/lineages.ts';
import { pendingRows, WANTED } from '../approvals/file-rows.ts';
import { IS_PENDING } from '../approvals/rows.ts';
import type { FileRow } from '../payments/file.ts';
import { IS_UNPAID } from '../payments/outcome-rows.ts';
import { holdsReference } from '../payments/references.ts';
import { UNFINISHED } from '../transactions/rows.ts';

const matching = (table: string): string => `LATERAL (SELECT * FROM ${table} WHERE reference = wanted.key
  UNION ALL SELECT * FROM ${table} WHERE ${IS_UNUSUAL} AND reference_key(reference) = wanted.key OFFSET 0)`;

const referencesOf = (rows: readonly FileRow[]): string[] => rows.map(({ reference }) => reference);

/** Returns the keys that differ from their references. References with equal keys look the same. */
export async function unusualKeys(queries: Queries, references: readonly string[]): Promise<Map<string, string>> {
  const sql = `SELECT given, key FROM ${WANTED} WHERE key <> given`;
  const rows = await queries.query<{ given: string; key: string }>(sql, [JSON.stringify(references)]);
  return new Map(rows.map(({ given, key }) => [given, key]));
}

export interface Attempt {
  readonly id: string;
  /** Whether the payment has paid, or may still pay. */
  readonly holds: boolean;
  /** When it was signed, or cancelled while held, in microseconds since 1970. No run that began earlier signs it again. */
  readonly at: number;
}

/** Returns by reference the payment that holds it, or else the latest one that had it. */
export async function attemptsOf(
  queries: Queries,
  address: string,
  rows: readonly FileRow[],
): Promise<Map<string, Attempt>> {
  const found = await queries.query<Attempt & { given: string }>(
    `SELECT given, t.* FROM ${WANTED}, ${matching('payments')} AS p, LATERAL (
       SELECT t.id, ${holdsReference('$2', 'NULL')} AS holds,
         round(date_part('epoch', coalesce(t.cancelled_at, t.created_at)) * 1e6) AS at
       FROM (SELECT * FROM transactions WHERE id = p.transaction_id OFFSET 0) AS t WHERE ${inLineage('t.address', '$2')}) AS t
     ORDER BY holds, ${IS_UNPAID} DESC, at`,
    [JSON.stringify(referencesOf(rows)), address],
  );
  return new Map(found.map((attempt) => [attempt.given, attempt]));
}

/** Returns by reference the id of the pending approval request that holds it. */
export async function requestsOf(
  queries: Queries,
  address: string,
  rows: readonly FileRow[],
): Promise<Map<string, string>> {
  const single = await queries.query<{ given: string; id: string }>(
    `SELECT given, a.id FROM ${WANTED}, ${matching('approval_requests')} AS a WHERE ${inLineage('a.address', '$2')} AND ${IS_PENDING}`,
    [JSON.stringify(referencesOf(rows)), address],
  );
  const requests = new Map(single.map(({ given, id }) => [given, id]));
  for (const [given, { approvalId }] of await pendingRows(queries, address, referencesOf(rows)))
    requests.set(given, approvalId);
  return requests;
}

/** Returns the transactions among `ids` that wait for a block. */
export async function stillUnmined(queries: Queries, ids: readonly string[]): Promise<string[]> {
  const sql = `SELECT id FROM transactions WHERE id = ANY ($1::uuid[]) AND ${UNFINISHED}`;
  return (await queries.query<{ id: string }>(sql, [ids])).map(({ id }) => id);
}

/** In microseconds since 1970. */
export async function databaseTime(queries: Queries): Promise<number> {
  return (await queries.query<{ now: number }>("SELECT round(date_part('epoch', now()) * 1e6) AS now"))[0]!.now;
}
