/** Lets a promise run before it is awaited. Its error is then thrown at the await, not as an unhandled rejection. */
export function inBackground<T>(work: Promise<T>): Promise<T> {
  work.catch(() => undefined);
  return work;
}
