/** How many raw transactions go into one request. */

/**
 * Characters of hex. GoQuorum takes requests of 5 MiB, and so do doors unless they are told otherwise; what is around the
 * transactions is little.
 */
const MAX_LENGTH = 2_000_000;

/**
 * Cuts raw transactions (0x and hex) into requests that nodes take, in the same order. One that is longer by itself is alone.
 */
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
