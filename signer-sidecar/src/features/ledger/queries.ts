/** The security framework requires these six ledger reports. */

import type {
  LedgerQueryName,
  LedgerQueryResult,
  MissingBlocks,
} from '@quorum-operator/common/contracts/ledger-queries.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import { reportTimeout } from '../../base/errors.ts';
import { readGaps } from './gap-store.ts';
import { mergeGaps } from './gaps.ts';

const QUERY_CANCELED = '57014';

/**
 * Most blocks without sums that a report may read from the embedded database. That database has no statement timeout,
 * and nothing is signed while it runs a query.
 */
const MAX_EMBEDDED_BLOCKS = 500_000;

type TimeRange = [since: string, until: string];

interface MissingRow {
  from: string | number;
  to: string | number;
  after: Date | null;
  before: Date | null;
  pending: boolean;
}

/**
 * `since` is inclusive and `until` exclusive. Both are block times, or the gateway's clock for connections.
 * @throws RpcError `report_timeout`
 */
export async function queryReport(
  store: Pick<Store, 'kind' | 'query'>,
  organization: string,
  queryName: LedgerQueryName,
  { since, until, limit }: { since?: string | undefined; until?: string | undefined; limit: number },
): Promise<LedgerQueryResult> {
  const range: TimeRange = [since ?? '-infinity', until ?? 'infinity'];
  const readsBlocks = queryName !== 'connections';
  if (readsBlocks && store.kind === 'embedded' && (await unsummarizedBlocks(store, range)) > MAX_EMBEDDED_BLOCKS)
    throw reportTimeout(queryName);
  // Read first, so that a backfill that advances meanwhile cannot make the report look more complete than it is.
  const missing = readsBlocks ? await missingBlocks(store, range) : [];
  const rows = await store
    .query<Record<string, unknown>>(
      `SELECT * FROM ledger_${queryName}_between($1::timestamptz, $2::timestamptz) LIMIT ${limit + 1}`,
      range,
    )
    .catch((error: { code?: unknown }) => {
      throw error.code === QUERY_CANCELED ? reportTimeout(queryName, error) : error;
    });
  const [head] = await store.query<{ next_block: string | number }>(
    `SELECT next_block FROM ledger_scans WHERE kind = 'head'`,
  );
  return {
    question: queryName,
    organization,
    ...(since === undefined ? {} : { since }),
    ...(until === undefined ? {} : { until }),
    block: head === undefined ? null : Number(head.next_block) - 1,
    missing,
    rows: rows.slice(0, limit).map(plain),
    more: rows.length > limit,
  };
}

async function unsummarizedBlocks(store: Queries, range: TimeRange): Promise<number> {
  const [row] = await store.query<{ blocks: string | number | null }>(
    'SELECT sum(greatest(end_block - first_block, 0)) AS blocks FROM ledger_periods($1::timestamptz, $2::timestamptz)',
    range,
  );
  return Number(row!.blocks);
}

async function missingBlocks(store: Queries, range: TimeRange): Promise<MissingBlocks[]> {
  const rows = await store.query<MissingRow>(
    `SELECT * FROM (
       SELECT g."from", g."to", (SELECT time FROM ledger_blocks WHERE block < g."from" ORDER BY block DESC LIMIT 1) AS after,
         (SELECT time FROM ledger_blocks WHERE block > g."to" ORDER BY block LIMIT 1) AS before, g.pending
       FROM json_to_recordset($3::json) AS g ("from" bigint, "to" bigint, pending boolean)) AS gaps
     WHERE coalesce(before, 'infinity') >= $1::timestamptz AND coalesce(after, '-infinity') < $2::timestamptz ORDER BY 1`,
    [...range, JSON.stringify(mergeGaps(await readGaps(store)))],
  );
  return rows.map(({ from, to, after, before, pending }) => ({
    from: Number(from),
    to: Number(to),
    after: after?.toISOString() ?? null,
    before: before?.toISOString() ?? null,
    pending,
  }));
}

/** One database driver returns int8 and numeric as text, the other as numbers. */
function plain(row: Record<string, unknown>): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(row).map(([name, value]) => {
      if (typeof value === 'string' && /^-?\d{1,15}(\.\d{1,6})?$/.test(value)) return [name, Number(value)];
      if (typeof value === 'bigint') return [name, Number(value)];
      return [name, value instanceof Date ? value.toISOString() : value];
    }),
  );
}
