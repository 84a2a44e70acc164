/** Maximum number of replacements for hung sessions. At 5,000 signatures per second, 1% hanging for 5 s needs 250. */
export function spareSessions(sessions: number): number {
  return Math.max(4, sessions * 4);
}

/** A session is replaced when its signature takes longer than this. */
export const SLOW_MS = 50;
/** On slow HSMs, the threshold is this multiple of the average signing time instead. */
export const SLOW_FACTOR = 8;
