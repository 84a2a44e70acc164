import { type ChainClient, getHead } from '../../adapters/geth/chain.ts';
import { receiptsOf } from '../../adapters/geth/receipts.ts';
import type { Store } from '../../adapters/store/store.ts';
import { minedBeyond, reopen } from './rows.ts';

const AT_ONCE = 1_000;

/**
 * Reopens transactions whose blocks are gone, because later ones would wait for their nonces forever. A lagging node
 * looks the same, so this requires a recent head block and considers only transactions mined a while ago.
 * @param latest the account's transaction count on the chain
 * @param seconds maximum age of the head block, and minimum time since a transaction was mined
 * @returns the number of reopened transactions
 */
export async function reopenLost(
  store: Store,
  chain: ChainClient,
  address: string,
  latest: number,
  seconds: number,
): Promise<number> {
  const beyond = await minedBeyond(store, address, latest, seconds, AT_ONCE);
  if (beyond.length === 0) return 0;
  const head = await getHead(chain);
  if (Date.now() / 1000 - Number(BigInt(head.timestamp)) > seconds) return 0;
  const receipts = await receiptsOf(chain, beyond);
  const lost = beyond.filter((_, index) => receipts[index] === undefined);
  await reopen(
    store,
    lost.map(({ id }) => id),
  );
  return lost.length;
}
