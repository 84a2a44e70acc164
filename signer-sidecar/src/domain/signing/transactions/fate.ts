/**
 * What became of a transaction whose nonce is taken, says a node. "Nonce too low" is said of one that is in a block itself, too: another
 * sidecar brought it there, or a node that took it and did not answer.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ChainClient } from '../../../adapters/geth/upstream.ts';

export type Fate =
  | 'mined'
  /** Another one with its nonce is in a block: it will never be. */
  | 'replaced'
  /** No node that was asked has a block with this nonce yet. */
  | 'open';

/** Some blocks: the node that is asked may be a little behind the one that answered, or the nonce be taken in a pool only. */
const PATIENCE_MS = 10_000;
const LOOK_MS = 250;

/** Asks until it is decided, or for some seconds. That it was replaced is believed when it is seen twice. Never rejects. */
export async function fateOf(
  chain: ChainClient,
  address: string,
  transaction: { nonce: number; hash: string },
): Promise<Fate> {
  const deadline = performance.now() + PATIENCE_MS;
  for (let last: Fate = 'open'; ; ) {
    // one node for each look: another one that is behind does not have yet what this one has mined
    const fate = await look(chain.pinned?.() ?? chain, address, transaction).catch(() => 'open' as const);
    if (fate === 'mined' || (fate === 'replaced' && last === 'replaced')) return fate;
    if (performance.now() > deadline) return 'open';
    last = fate;
    await sleep(LOOK_MS);
  }
}

async function look(
  chain: ChainClient,
  address: string,
  { nonce, hash }: { nonce: number; hash: string },
): Promise<Fate> {
  const count = (await chain.call('eth_getTransactionCount', [address, 'latest'])) as string;
  if (Number(BigInt(count)) <= nonce) return 'open';
  const found = (await chain.call('eth_getTransactionByHash', [hash])) as { blockNumber: string | null } | null;
  if (found === null) return 'replaced';
  return found.blockNumber === null ? 'open' : 'mined';
}
