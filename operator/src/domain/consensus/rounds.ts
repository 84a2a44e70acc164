/** Time-outs of rounds, in seconds. */
interface RoundTimes {
  readonly requestTimeoutSeconds: number;
  /** Cap of the doubling; undefined: it doubles without end. */
  readonly maxRequestTimeoutSeconds?: number | undefined;
}

/**
 * Seconds from the start of a height's first round to the end of the round that runs at a moment: each lasts twice as long as the one before, up to the cap.
 * @param more how many rounds later than that one
 */
export function endOfRound(times: RoundTimes, moment: number, more = 0): number {
  const { requestTimeoutSeconds, maxRequestTimeoutSeconds = Number.POSITIVE_INFINITY } = times;
  let timeout = requestTimeoutSeconds;
  let end = timeout;
  for (let left = more; end < moment || left > 0; end += timeout) {
    if (end >= moment) left -= 1;
    timeout = Math.min(2 * timeout, maxRequestTimeoutSeconds);
  }
  return end;
}
