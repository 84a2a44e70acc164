export const LEDGER_QUERIES = ['accounts', 'nodes', 'rates', 'contracts', 'connections', 'consensus'] as const;

export type LedgerQueryName = (typeof LEDGER_QUERIES)[number];

/** Blocks that the ledger does not hold, and that a report therefore leaves out. */
export interface MissingBlocks {
  from: number;
  /** Inclusive. */
  to: number;
  /** Times of the stored blocks on either side, RFC 3339, or null if there is none. */
  after: string | null;
  before: string | null;
  /** Whether the blocks will be read. Otherwise they are before the retention period or the start block. */
  pending: boolean;
}

export interface LedgerQueryResult {
  question: LedgerQueryName;
  organization: string;
  /** Time range, RFC 3339. Defaults to the beginning and to now. */
  since?: string;
  until?: string;
  /** Last block that the ledger had observed at query time. */
  block: number | null;
  /** Missing blocks that may lie in the time range. */
  missing: MissingBlocks[];
  rows: Record<string, unknown>[];
  /** Whether rows beyond the limit exist. */
  more: boolean;
}
