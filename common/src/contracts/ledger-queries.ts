export const LEDGER_QUERIES = ['accounts', 'nodes', 'rates', 'contracts', 'connections', 'consensus'] as const;

export type LedgerQueryName = (typeof LEDGER_QUERIES)[number];

export interface LedgerQueryResult {
  question: LedgerQueryName;
  organization: string;
  /** Time range, RFC 3339. Defaults to the beginning and to now. */
  since?: string;
  until?: string;
  /** Last block that the ledger had observed at query time. */
  block: number | null;
  rows: Record<string, unknown>[];
  /** Whether rows beyond the limit exist. */
  more: boolean;
}
