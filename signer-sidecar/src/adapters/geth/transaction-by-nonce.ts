import { toQuantity } from 'ethers';
import { type ChainClient, UpstreamRpcError } from './upstream.ts';

/** A transaction in a block, as JSON-RPC returns it. */
export interface BlockTransaction {
  readonly hash: string;
  readonly from: string;
  readonly to: string | null;
  readonly nonce: string;
  readonly blockNumber: string;
  readonly value: string;
  readonly input: string;
  readonly v: string;
}

const STATE_PRUNED = /missing trie node|historical state/i;

/**
 * Finds the mined transaction with a nonce. GoQuorum has no such index, so this bisects the account's transaction count.
 * @param likely hashes to try first, which needs no old state
 * @returns undefined if the node has pruned the state around that block
 * @throws if the node cannot answer now, or has not mined the nonce
 */
export async function transactionByNonce(
  chain: ChainClient,
  address: string,
  nonce: number,
  likely: readonly string[],
): Promise<BlockTransaction | undefined> {
  for (const hash of likely) {
    const found = (await chain.call('eth_getTransactionByHash', [hash])) as BlockTransaction | null;
    if (found?.blockNumber) return found;
  }
  const isUsedAt = (block: number): Promise<boolean> =>
    chain.call('eth_getTransactionCount', [address, toQuantity(block)]).then(
      (count) => Number(count) > nonce,
      (error: unknown) =>
        error instanceof UpstreamRpcError && STATE_PRUNED.test(error.message) ? false : Promise.reject(error),
    );
  let [unused, used] = [0, Number(await chain.call('eth_blockNumber', []))];
  if (!(await isUsedAt(used))) throw new Error(`the node has not mined nonce ${nonce} of ${address}`);
  while (used - unused > 1) {
    const middle = Math.floor((unused + used) / 2);
    if (await isUsedAt(middle)) used = middle;
    else unused = middle;
  }
  const block = (await chain.call('eth_getBlockByNumber', [toQuantity(used), true])) as {
    transactions: BlockTransaction[];
  };
  return block.transactions.find((one) => one.from.toLowerCase() === address && Number(one.nonce) === nonce);
}
