/** In hex characters. GoQuorum accepts requests of 5 MiB, as do gateways by default. */
const MAX_LENGTH = 2_000_000;

/** Keeps the order. An oversized transaction gets its own batch. */
export function inBatches(rawTransactions: readonly string[]): string[][] {
  const batches: string[][] = [];
  let length = 0;
  for (const raw of rawTransactions) {
    length += raw.length;
    const last = batches.at(-1);
    if (last !== undefined && length <= MAX_LENGTH) {
      last.push(raw);
    } else {
      batches.push([raw]);
      length = raw.length;
    }
  }
  return batches;
}
