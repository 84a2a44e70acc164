/**
 * Simulations behind a sender's unmined transactions. GoQuorum does not apply new transactions to its pending state while it mines,
 * and every node runs with --mine. An estimate can therefore be too low, or fail although the transaction would succeed in its turn.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type ChainClient, getNonce } from '../../adapters/geth/chain.ts';
import type { ChainFacts } from './chain-facts.ts';

/** Extra gas where it has a price, which the sender must be able to pay. Covers five new storage slots. */
const PRICED_HEADROOM = 100_000n;
const MAX_FREE_HEADROOM = 10_000_000n;
/** A wait ends when none of the sender's transactions has been mined for this long. */
const STALL_TIMEOUT_MS = 20_000;
const POLL_MS = 200;

/**
 * The gas limit for a transaction whose estimate may not include the effects of earlier ones. Unused gas returns to the block, but
 * a transaction enters a block only while its whole limit fits, so free headroom is at most a tenth of the block.
 * Headroom is not free for a tenant, whose whole gas limit counts against its share of the pool.
 */
export function withHeadroom(gas: bigint, isFree: boolean, { blockGasLimit, isTenant }: ChainFacts): bigint {
  const headroom = isFree && !isTenant ? min(blockGasLimit / 10n, MAX_FREE_HEADROOM) : PRICED_HEADROOM;
  return gas >= blockGasLimit ? gas : min(gas + headroom, blockGasLimit);
}

const min = (a: bigint, b: bigint): bigint => (a < b ? a : b);

export interface Backlog {
  address: string;
  /** The account's mined nonce before the simulation. */
  mined: number;
  /** The nonce after the last transaction to wait for. */
  next: number;
  /** When `mined` was read, in milliseconds of performance.now(). Requests that queue behind each other thus time out together. */
  since: number;
}

/** @returns whether the backlog was mined; false if the chain made no progress on it, or `stop` was aborted */
export async function awaitMined(chain: ChainClient, backlog: Backlog, stop?: AbortSignal): Promise<boolean> {
  let { mined, since } = backlog;
  for (;;) {
    const now = await getNonce(chain, backlog.address);
    if (now >= backlog.next) return true;
    if (now > mined) [mined, since] = [now, performance.now()];
    if (performance.now() - since > STALL_TIMEOUT_MS || stop?.aborted) return false;
    await sleep(POLL_MS);
  }
}
