/** Reads a node's transaction pool. The limits are the defaults in GoQuorum's core/tx_pool.go. */
import { batchOf, type ChainClient } from './chain.ts';

/** Transactions of one account that a node keeps behind a nonce gap, if it got them from a peer. */
export const KEPT_BEHIND_GAP = 64;

/**
 * Pending transactions up to which a long backlog may fill the pool. Beyond 4,096, validators drop the highest nonces of
 * the largest senders. The rest is for other senders.
 */
export const POOL_ROOM = 3_500;

export interface PooledTransaction {
  readonly nonce: number;
  readonly gas: number;
  /** In wei. */
  readonly gasPrice: bigint;
}

/** Transactions in nonce order, by sender in lower case. `queued` ones wait behind a nonce gap. */
export type PoolContent = Readonly<Record<'pending' | 'queued', ReadonlyMap<string, readonly PooledTransaction[]>>>;

/** Lines such as `0x…: 0 wei + 21000 gas × 0 wei`, by sender and nonce. */
type Summaries = Record<string, Record<string, string>>;

/** Uses `txpool_inspect`, whose size does not depend on the transactions' data. */
export async function getPool(chain: ChainClient): Promise<PoolContent> {
  const { pending, queued } = (await chain.call('txpool_inspect', [])) as Record<keyof PoolContent, Summaries>;
  return { pending: bySender(pending), queued: bySender(queued) };
}

/** Returns the account's nonces that wait behind a gap, or none if the node does not show its pool. */
export async function queuedNonces(chain: ChainClient, address: string): Promise<number[]> {
  const [pool] = await batchOf<Record<'queued', Summaries>>(chain, 'txpool_inspect', [[]]);
  if (!pool || pool instanceof Error) return [];
  return (bySender(pool.queued).get(address) ?? []).map(({ nonce }) => nonce);
}

function bySender(summaries: Summaries): Map<string, PooledTransaction[]> {
  const parse = ([nonce, line]: [string, string]): PooledTransaction => {
    const [, gas, gasPrice] = /(\d+) gas \S+ (\d+)/.exec(line)!;
    return { nonce: Number(nonce), gas: Number(gas), gasPrice: BigInt(gasPrice!) };
  };
  // JavaScript lists integer keys in ascending order.
  return new Map(
    Object.entries(summaries).map(([sender, lines]) => [sender.toLowerCase(), Object.entries(lines).map(parse)]),
  );
}

export async function countPending(chain: ChainClient): Promise<number> {
  return Number(((await chain.call('txpool_status', [])) as { pending: string }).pending);
}
