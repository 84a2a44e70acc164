/** SQL for the run that pays an approved file. Its lease only avoids double work: references prevent double payments. */
import type { Queries } from '../../adapters/store/store.ts';

const LEASE = "clock_timestamp() + interval '6 seconds'";

/** Takes the lease unless another run has it, and queues the check that reports a run which does not finish. */
export async function claimRun(queries: Queries, id: string, run: string): Promise<boolean> {
  const claimed = await queries.query(
    `WITH claimed AS (
       INSERT INTO approval_runs AS r VALUES ($1, $2, ${LEASE}) ON CONFLICT (approval_id)
       DO UPDATE SET run = $2, paying_until = ${LEASE}, problem = NULL WHERE r.run = $2 OR r.paying_until <= clock_timestamp()
       RETURNING approval_id)
     INSERT INTO event_checks (kind, subject) SELECT 'file', approval_id FROM claimed RETURNING 1`,
    [id, run],
  );
  return claimed.length > 0;
}

export async function renewRun(queries: Queries, id: string, run: string): Promise<boolean> {
  const sql = `UPDATE approval_runs SET paying_until = ${LEASE} WHERE approval_id = $1 AND run = $2 RETURNING 1`;
  return (await queries.query(sql, [id, run])).length > 0;
}

export async function endRun(queries: Queries, id: string, run: string, problem: string | undefined): Promise<void> {
  // The problem can quote a row, and the request can be erased before its run has ended.
  const sql = `UPDATE approval_runs SET paying_until = now(), problem = (
    SELECT $3::text FROM approval_requests WHERE id = $1 AND terms <> 'erased' FOR SHARE) WHERE approval_id = $1 AND run = $2`;
  await queries.query(sql, [id, run, problem ?? null]);
}

/** Stores what a check has found, and returns whether `outcome` is new. */
export async function markChecked(
  queries: Queries,
  id: string,
  outcome: string,
  hasFailedRows: boolean,
): Promise<boolean> {
  await queries.query('UPDATE approval_runs SET has_failed_rows = $2 WHERE approval_id = $1', [id, hasFailedRows]);
  const sql =
    'UPDATE approval_runs SET announced = $2 WHERE approval_id = $1 AND announced IS DISTINCT FROM $2 RETURNING 1';
  return (await queries.query(sql, [id, outcome])).length > 0;
}
