export const QUESTIONS = ['accounts', 'nodes', 'rates', 'contracts', 'connections', 'consensus'] as const;

export type Question = (typeof QUESTIONS)[number];

export interface Answer {
  question: Question;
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
