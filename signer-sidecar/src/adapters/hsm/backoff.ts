/** Exponential restart backoff. Jitter keeps an organization's gateways from reconnecting to the HSM all at once. */
export interface BackOffOptions {
  readonly firstMs: number;
  readonly maxMs: number;
  /** A number in [0, 1). */
  random(): number;
}

/** @param failures consecutive failures so far, at least 1 */
export function restartDelayMs(failures: number, options: BackOffOptions): number {
  const ceiling = Math.min(options.maxMs, options.firstMs * 2 ** Math.min(failures - 1, 20));
  return Math.round(ceiling / 2 + (ceiling / 2) * options.random());
}
