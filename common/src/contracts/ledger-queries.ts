export const QUESTIONS = ['accounts', 'nodes', 'rates', 'contracts', 'connections', 'consensus'] as const;

export type Question = (typeof QUESTIONS)[number];

export interface Answer {
  question: Question;
  organization: string;
  /** RFC 3339; absent: from the beginning, up to now. */
  since?: string;
  until?: string;
  /** How far the ledger was observed when this was asked. */
  block: number | null;
  rows: Record<string, unknown>[];
  /** There are more rows than were asked for. */
  more: boolean;
}
