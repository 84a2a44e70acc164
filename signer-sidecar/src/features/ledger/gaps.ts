/** Decides which of the blocks that the ledger does not hold are to be read. */
import type { Previous } from './events.ts';

/** Blocks behind the head scan that are not stored. Both ends are inclusive. */
export interface Gap {
  readonly from: number;
  readonly to: number;
  /** Whether a backfill reads these blocks. */
  readonly pending: boolean;
  /** Whether the blocks are in the log and the metrics already. */
  readonly logged: boolean;
  /** The block before `from`, if known. */
  readonly previous: Previous | undefined;
}

export interface Start {
  /** No earlier block is wanted. */
  readonly block: number;
  /** False while the node has not reached the first wanted block, which may then be later than `block`. */
  readonly final: boolean;
}

/**
 * Adds the blocks before `firstHeld` that no gap records, and sorts the result. These blocks were logged, and then
 * deleted with their month or never stored. A genesis block, often dated 1970, is no gap.
 */
export function withDeleted(recorded: readonly Gap[], firstHeld: number): Gap[] {
  const gaps: Gap[] = [];
  let next = 1;
  const addDeleted = (before: number) => {
    const to = Math.min(before, firstHeld) - 1;
    if (next <= to) gaps.push({ from: next, to, pending: false, logged: true, previous: undefined });
  };
  for (const gap of recorded.toSorted((a, b) => a.from - b.from)) {
    addDeleted(gap.from);
    gaps.push(gap);
    next = Math.max(next, gap.to + 1);
  }
  addDeleted(firstHeld);
  return gaps;
}

/** Splits sorted gaps at the start, and makes only the later ones pending. */
export function planGaps(gaps: readonly Gap[], { block, final }: Start): Gap[] {
  const split = gaps.flatMap((gap) => [
    { ...gap, to: Math.min(gap.to, block - 1), pending: false },
    {
      ...gap,
      from: Math.max(gap.from, block),
      pending: final || gap.pending,
      previous: gap.from < block ? undefined : gap.previous,
    },
  ]);
  return mergeGaps(
    split.filter(({ from, to }) => from <= to),
    (a, b) => a.logged === b.logged,
  );
}

/** Joins sorted gaps that touch, if both or neither are pending. */
export function mergeGaps(gaps: readonly Gap[], mayJoin: (a: Gap, b: Gap) => boolean = () => true): Gap[] {
  const merged: Gap[] = [];
  for (const gap of gaps) {
    const last = merged.at(-1);
    if (last !== undefined && gap.from <= last.to + 1 && gap.pending === last.pending && mayJoin(last, gap))
      merged[merged.length - 1] = { ...last, to: Math.max(last.to, gap.to) };
    else merged.push(gap);
  }
  return merged;
}

/**
 * Finds the first block that is neither before `startBlock` nor older than `oldest`, in Unix seconds.
 * @param top the node's head
 * @param timeOf returns a block's timestamp, or undefined if the node lacks the block
 */
export async function findStart(
  { startBlock, oldest, top }: { startBlock: number; oldest: number; top: number },
  timeOf: (block: number) => Promise<number | undefined>,
): Promise<Start> {
  const isExpired = async (block: number) => ((await timeOf(block)) ?? oldest) < oldest;
  // The timestamp of the genesis block says nothing about the age of the chain.
  let low = Math.max(startBlock, 1);
  if (low > top) return { block: Math.min(startBlock, top + 1), final: false };
  if (!(await isExpired(low))) return { block: startBlock, final: true };
  if (await isExpired(top)) return { block: top + 1, final: false };
  let high = top;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (await isExpired(middle)) low = middle + 1;
    else high = middle;
  }
  return { block: low, final: true };
}
