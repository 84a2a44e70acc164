/** Calls `one` with 0…count-1, at most `inFlight` at a time. Rejects with the first error, and starts no more. */
export async function inParallel(
  count: number,
  inFlight: number,
  one: (index: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const worker = async () => {
    try {
      while (next < count) await one(next++);
    } finally {
      next = count;
    }
  };
  await Promise.all(Array.from({ length: Math.min(inFlight, count) }, worker));
}

/** Maps 16 items at a time, which fills a Kubernetes client's connections without a long queue. Keeps the order. */
export async function mapConcurrently<T, R>(
  items: readonly T[],
  work: (item: T, index: number) => Promise<R>,
): Promise<R[]> {
  const results = new Array<R>(items.length);
  await inParallel(items.length, 16, async (index) => {
    results[index] = await work(items[index]!, index);
  });
  return results;
}
