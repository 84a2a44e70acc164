/**
 * Returns `first` doubled once per earlier retry, up to `longest`, in the unit of `first`. Callers add their own jitter.
 * @param retries 0 for the first delay
 */
export function backoff(retries: number, first: number, longest = Number.POSITIVE_INFINITY): number {
  return Math.min(first * 2 ** Math.min(retries, 64), longest);
}
