import { type ChainClient, getHeader } from '../../adapters/geth/chain.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { lastPosting } from './entry-rows.ts';
import { heldAt } from './read.ts';
import { type BlockId, blockIdOf, type Comparison, type Posting, type Scan, totalOf } from './scan.ts';

/**
 * Compares the chain's balance after `end` with the one that the new postings give. Searches for the block of a
 * difference, so that it falls into the right period.
 * @returns undefined if the node cannot report the balance
 */
export async function compareBalance(
  { store, node }: { store: Queries; node: ChainClient },
  scan: Scan,
  postings: readonly Posting[],
  end: BlockId,
): Promise<Comparison | undefined> {
  const { to, checked } = scan.range;
  const changeAt = async (last: number): Promise<bigint | undefined> => {
    const held = await heldAt(node, scan, last);
    return held === undefined
      ? held
      : held - BigInt(to.balance) - totalOf(postings.filter(({ block }) => block <= last));
  };
  const change = await changeAt(end.block);
  if (change === undefined) return undefined;
  let [before, after] = [checked, end.block];
  // A difference cannot go before a stored posting, whose balance lacks it.
  const searches = change !== 0n && ((await lastPosting(store, scan, to.block))?.block ?? 0) <= checked;
  while (searches && after - before > 1) {
    const middle = Math.floor((before + after) / 2);
    const found = await changeAt(middle);
    if (found === 0n) before = middle;
    else if (found === change) after = middle;
    else break;
  }
  return { change, firstBlock: before + 1, at: after === end.block ? end : blockIdOf(await getHeader(node, after)) };
}
