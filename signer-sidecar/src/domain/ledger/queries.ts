/** The security framework requires these six ledger reports. */

import type { LedgerQueryName, LedgerQueryResult } from '@quorum-operator/common/contracts/ledger-queries.ts';
import type { Queries } from '../../adapters/store/store.ts';

/** `since` is inclusive and `until` exclusive. Both are block times, or the gateway's clock for connections. */
export async function queryReport(
  store: Queries,
  organization: string,
  queryName: LedgerQueryName,
  { since, until, limit }: { since?: string | undefined; until?: string | undefined; limit: number },
): Promise<LedgerQueryResult> {
  const rows = await store.query<Record<string, unknown>>(
    `SELECT * FROM ledger_${queryName}_between($1::timestamptz, $2::timestamptz) LIMIT ${limit + 1}`,
    [since ?? '-infinity', until ?? 'infinity'],
  );
  const [head] = await store.query<{ next_block: string | number }>(
    `SELECT next_block FROM ledger_scans WHERE kind = 'head'`,
  );
  return {
    question: queryName,
    organization,
    ...(since === undefined ? {} : { since }),
    ...(until === undefined ? {} : { until }),
    block: head === undefined ? null : Number(head.next_block) - 1,
    rows: rows.slice(0, limit).map(plain),
    more: rows.length > limit,
  };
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
