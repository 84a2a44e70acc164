interface RoundTimes {
  readonly requestTimeoutSeconds: number;
  /** Cap on the round timeout. If undefined, the timeout doubles without limit. */
  readonly maxRequestTimeoutSeconds?: number | undefined;
}

/**
 * Returns the seconds from the start of a height's first round to the end of the round running at `moment`. Each round
 * lasts twice as long as the previous one, up to the cap.
 * @param more number of further rounds to include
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
