/** A chain that came back from a copy may be older than the signer's database. */

import { receiptsOf } from '../../../adapters/geth/receipts.ts';
import type { ChainClient } from '../../../adapters/geth/upstream.ts';
import type { Store } from '../../../adapters/store/store.ts';
import { minedBeyond, reopen } from '../../../adapters/store/transactions.ts';

const AT_ONCE = 1_000;

/**
 * Opens transactions again whose blocks are gone: those behind them would wait for their nonces for ever. A node that is behind shows the
 * same, so only one with a recent block is believed, and only about transactions that ended a while ago.
 * @param latest number of transactions that the account has on the chain
 * @param seconds age of a recent block at most, and of such an end at least
 * @returns how many are to be sent again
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
  const head = (await chain.call('eth_getBlockByNumber', ['latest', false])) as { timestamp: string };
  if (Date.now() / 1000 - Number(BigInt(head.timestamp)) > seconds) return 0;
  const receipts = await receiptsOf(chain, beyond);
  const lost = beyond.filter((_, index) => receipts[index] === undefined);
  await reopen(
    store,
    lost.map(({ id }) => id),
  );
  return lost.length;
}
