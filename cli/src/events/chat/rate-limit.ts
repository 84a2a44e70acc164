export interface RateLimit {
  readonly requests: number;
  readonly perMs: number;
}

/**
 * Returns the milliseconds until one more request stays within every limit.
 * @param ended when the earlier requests ended, oldest first, on the clock of `now`
 */
export function rateLimitDelay(limits: readonly RateLimit[], ended: readonly number[], now: number): number {
  return Math.max(0, ...limits.map(({ requests, perMs }) => (ended.at(-requests) ?? -Infinity) + perMs - now));
}
