export interface CountedBlock {
  /** Unix time in seconds. */
  readonly timestamp: number;
  readonly transactions: number;
}

/**
 * Transactions per second while the load lasted. The first and the last block are left out: the load covered only part of their periods,
 * and the wait for them is the same at any rate, which would pull a ratio towards 1.
 * @param blocks consecutive, from the first to the last that holds transactions of the load
 * @throws Error when no block lies between those two
 */
export function sustainedRate(blocks: readonly CountedBlock[]): number {
  const inner = blocks.slice(1, -1);
  if (inner.length === 0) throw new Error(`the load filled ${blocks.length} blocks; a rate needs at least 3`);
  const transactions = inner.reduce((sum, block) => sum + block.transactions, 0);
  return transactions / (inner.at(-1)!.timestamp - blocks[0]!.timestamp);
}
