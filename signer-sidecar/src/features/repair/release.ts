/** The only step that lets a held transaction be sent. It is committed first, so the records prove what no node has seen. */
import { type ChainClient, getTransaction } from '../../adapters/geth/chain.ts';
import type { Store } from '../../adapters/store/store.ts';
import type { Freezes } from '../freezes/freezes.ts';
import { disprove, lockHold, release } from '../nonces/held-rows.ts';
import type { NonceAllocator } from '../nonces/nonces.ts';
import { openTransactions } from '../transactions/rows.ts';
import type { SendWindow } from '../transactions/send-window.ts';

interface ReleaseContext {
  readonly store: Store;
  readonly chain: ChainClient;
  readonly allocator: NonceAllocator;
  readonly freezes: Freezes;
}

/**
 * Releases the held transactions that are inside the send window, unless the account is frozen.
 * @param heldFrom the first held nonce, as last read
 * @returns the first nonce that this call released, if any
 */
export async function releaseWindow(
  context: ReleaseContext,
  address: string,
  heldFrom: number,
  { pending, limit }: SendWindow,
): Promise<number | undefined> {
  const isTaken = heldFrom < pending;
  const isSeen = isTaken && (await isAtNode(context, address, pending - 1));
  if (!isSeen && (heldFrom >= limit || (await context.freezes.stopsSending(address)))) return undefined;
  // The database may have lost a cancellation, after which the same payments were made with other nonces.
  if (isTaken && !isSeen) await context.allocator.compareTaken(address, heldFrom);
  // Like a signature, a release waits for a freeze that a failover has lost, or that the comparison with the chain causes.
  const { from } = await context.allocator.locked(address, async (queries) => {
    let hold = await lockHold(queries, address);
    if (hold === undefined) return {};
    if (hold.from < pending && isSeen) hold = await disprove(queries, address, hold, pending);
    if (hold.isFrozen || hold.from >= limit) return {};
    await release(queries, address, hold.from, limit);
    return { from: hold.from };
  });
  return from;
}

/** Whether the node has the open transaction with this nonce, and not that of another sender. */
async function isAtNode({ store, chain }: ReleaseContext, address: string, nonce: number): Promise<boolean> {
  const [stored] = (await openTransactions(store, address, 1, nonce)).open;
  return stored?.nonce === nonce && (await getTransaction(chain, stored.hash)) !== null;
}
