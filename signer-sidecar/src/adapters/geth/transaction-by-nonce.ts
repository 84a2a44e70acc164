import { type ChainClient, getBlock, getBlockNumber, getNonce, getTransaction } from './chain.ts';
import { isStatePruned } from './node-errors.ts';
import type { RpcTransaction } from './rpc-types.ts';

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
): Promise<RpcTransaction | undefined> {
  for (const hash of likely) {
    const found = await getTransaction(chain, hash);
    if (found?.blockNumber) return found;
  }
  const isUsedAt = (block: number): Promise<boolean> =>
    getNonce(chain, address, block).then(
      (count) => count > nonce,
      (error: unknown) => (isStatePruned(error) ? false : Promise.reject(error)),
    );
  let [unused, used] = [0, await getBlockNumber(chain)];
  if (!(await isUsedAt(used))) throw new Error(`the node has not mined nonce ${nonce} of ${address}`);
  while (used - unused > 1) {
    const middle = Math.floor((unused + used) / 2);
    if (await isUsedAt(middle)) used = middle;
    else unused = middle;
  }
  const block = await getBlock(chain, used);
  return block.transactions.find((one) => one.from.toLowerCase() === address && Number(one.nonce) === nonce);
}
