/**
 * Gas for a recipient that empties its account between the estimate and the block. Writing to a zero balance costs up to
 * 17,100 gas more than the estimate saw, which is about half of a token transfer.
 */
import { type ChainClient, estimateGas } from '../../adapters/geth/chain.ts';
import { tokenCall } from '../../adapters/geth/erc20.ts';
import { UpstreamRpcError } from '../../adapters/geth/node-errors.ts';
import type { ChainFacts } from './chain-facts.ts';

/** One storage slot, because the whole gas limit counts against the balance and the limits. */
const PRICED = 20_000n;
/** Also covers a fee collector, or a token that keeps a list of holders. */
const FREE = 200_000n;
const TRANSFER_FROM = '0x23b872dd';

/** Whether the calldata is a token's transfer, transferFrom or mint. */
export function creditsPayee(data: unknown): boolean {
  if (typeof data !== 'string' || !/^0x[0-9a-f]{136}/i.test(data)) return false;
  const start = data.slice(0, 138).toLowerCase();
  return tokenCall(start) !== undefined || start.startsWith(TRANSFER_FROM);
}

export function withPayeeGas(gas: bigint, isFree: boolean, { blockGasLimit }: ChainFacts): bigint {
  const larger = gas + (isFree ? FREE : PRICED);
  return larger <= blockGasLimit ? larger : gas;
}

/**
 * Raises an estimate to that on the latest block. The pending state can include another sender's transaction that is
 * mined later or never, and that made the call cheaper.
 */
export async function withoutPool(chain: ChainClient, call: unknown, onPending: bigint): Promise<bigint> {
  const onLatest = await estimateGas(chain, call, 'latest').catch((error: unknown) =>
    error instanceof UpstreamRpcError ? 0n : Promise.reject(error),
  );
  return onLatest > onPending ? onLatest : onPending;
}
