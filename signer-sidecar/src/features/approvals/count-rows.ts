import type { Queries } from '../../adapters/store/store.ts';
import { IS_SIGNED } from './rows.ts';

export interface ApprovalCounts {
  readonly address: string;
  readonly pending: number;
  /** Pending requests that have used up half of their lifetime. */
  readonly expiring: number;
  /** Requests that expired in the last hour. */
  readonly expired: number;
  readonly oldestPendingSeconds: number;
}

/** Counts the undecided approval requests of each account that has any, by the database's clock. */
export function countApprovals(queries: Queries): Promise<ApprovalCounts[]> {
  return queries.query<ApprovalCounts>(
    `SELECT address, count(*) FILTER (WHERE expires_at > now())::int AS pending,
       count(*) FILTER (WHERE expires_at > now() AND expires_at - now() < now() - created_at)::int AS expiring,
       count(*) FILTER (WHERE expires_at <= now())::int AS expired,
       coalesce(extract(epoch FROM now() - min(created_at) FILTER (WHERE expires_at > now())), 0)::int AS "oldestPendingSeconds"
     FROM approvals a WHERE closed IS NULL AND expires_at > now() - interval '1 hour' AND NOT ${IS_SIGNED}
     GROUP BY address`,
  );
}
