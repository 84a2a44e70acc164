/** A gap is an unfinished `fill` scan. A gap that is not pending has `done_at`, so that the observer does not read it. */
import { isDeepStrictEqual } from 'node:util';
import type { Queries } from '../../adapters/store/store.ts';
import type { Previous } from './events.ts';
import { type Gap, planGaps, type Start, withDeleted } from './gaps.ts';

const UNFINISHED = `kind = 'fill' AND next_block <= last_block`;

interface GapRow {
  next_block: string | number;
  last_block: string | number;
  pending: boolean;
  logged: boolean;
  previous: Previous | null;
}

async function recordedGaps(queries: Queries, lock = ''): Promise<Gap[]> {
  const rows = await queries.query<GapRow>(
    `SELECT next_block, last_block, done_at IS NULL AS pending, logged, previous FROM ledger_scans
     WHERE ${UNFINISHED} ORDER BY next_block ${lock}`,
  );
  return rows.map(({ next_block, last_block, pending, logged, previous }) => ({
    from: Number(next_block),
    to: Number(last_block),
    pending,
    logged,
    previous: previous ?? undefined,
  }));
}

async function firstHeld(queries: Queries): Promise<number> {
  const [row] = await queries.query<{ block: string | number | null }>(
    `SELECT least((SELECT min(block) FROM ledger_blocks WHERE block > 0),
       (SELECT next_block FROM ledger_scans WHERE kind = 'head')) AS block`,
  );
  return Number(row!.block ?? 0);
}

export async function readGaps(queries: Queries): Promise<Gap[]> {
  return withDeleted(await recordedGaps(queries), await firstHeld(queries));
}

/** Moves the scans past the blocks before the start, and opens backfills for later gaps. Call it in a transaction. */
export async function applyStart(queries: Queries, start: Start): Promise<void> {
  await queries.query(
    `WITH behind AS (SELECT * FROM ledger_scans WHERE kind = 'head' AND next_block < $1 FOR UPDATE),
     moved AS (UPDATE ledger_scans SET next_block = $1, previous = NULL WHERE id IN (SELECT id FROM behind))
     INSERT INTO ledger_scans (kind, next_block, last_block, previous) SELECT 'fill', next_block, $1 - 1, previous FROM behind`,
    [start.block],
  );
  const recorded = await recordedGaps(queries, 'FOR UPDATE');
  const planned = planGaps(withDeleted(recorded, await firstHeld(queries)), start);
  if (isDeepStrictEqual(planned, recorded)) return;
  await queries.query(`DELETE FROM ledger_scans WHERE ${UNFINISHED}`);
  await queries.query(
    `INSERT INTO ledger_scans (kind, next_block, last_block, logged, previous, done_at)
     SELECT 'fill', "from", "to", logged, previous, CASE WHEN NOT pending THEN now() END
     FROM json_to_recordset($1::json) AS x ("from" bigint, "to" bigint, pending boolean, logged boolean, previous jsonb)`,
    [JSON.stringify(planned)],
  );
}

/** Records logged blocks for a later backfill, by extending the gap before them if there is one. */
export async function addLoggedGap(queries: Queries, from: number, to: number, previous: string | null): Promise<void> {
  await queries.query(
    `WITH extended AS (
       UPDATE ledger_scans SET last_block = $2
       WHERE kind = 'fill' AND logged AND done_at IS NULL AND last_block = $1::bigint - 1 RETURNING id)
     INSERT INTO ledger_scans (kind, next_block, last_block, previous, logged)
     SELECT 'fill', $1, $2, $3::jsonb, true WHERE NOT EXISTS (SELECT FROM extended)`,
    [from, to, previous],
  );
}
