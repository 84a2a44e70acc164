/**
 * Determines the outcome of a transaction whose nonce is taken. geth also reports "nonce too low" for a transaction
 * that is itself mined, for example if another gateway sent it, or a node accepted it without responding.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type ChainClient, getNonce, getTransaction, oneNode } from '../../adapters/geth/chain.ts';

export type NonceOutcome =
  | 'mined'
  /** Another transaction with its nonce is mined, so this one never will be. */
  | 'replaced'
  /** No queried node has a block with this nonce yet. */
  | 'open';

/**
 * A few blocks' time. The queried node may lag the one that refused the transaction, or the nonce may be taken only in
 * a pool.
 */
const TIMEOUT_MS = 10_000;
const POLL_MS = 250;

/** Polls until the outcome is known or time runs out. `replaced` must be observed twice in a row. Never rejects. */
export async function awaitNonceOutcome(
  chain: ChainClient,
  address: string,
  transaction: { nonce: number; hash: string },
): Promise<NonceOutcome> {
  const deadline = performance.now() + TIMEOUT_MS;
  for (let last: NonceOutcome = 'open'; ; ) {
    // Use one node per poll, because a lagging node would lack a block that another has.
    const outcome = await observe(oneNode(chain), address, transaction).catch(() => 'open' as const);
    if (outcome === 'mined' || (outcome === 'replaced' && last === 'replaced')) return outcome;
    if (performance.now() > deadline) return 'open';
    last = outcome;
    await sleep(POLL_MS);
  }
}

async function observe(
  chain: ChainClient,
  address: string,
  { nonce, hash }: { nonce: number; hash: string },
): Promise<NonceOutcome> {
  if ((await getNonce(chain, address)) <= nonce) return 'open';
  const found = await getTransaction(chain, hash);
  if (found === null) return 'replaced';
  return found.blockNumber === null ? 'open' : 'mined';
}
