/**
 * The definition of a stranded transaction (ADR 0077): the node has it as its account's next one, and validators seal
 * blocks that have room for it without it.
 */
import type { PooledTransaction } from '../../adapters/geth/pool.ts';
import type { RpcHeader } from '../../adapters/geth/rpc-types.ts';

/** A transaction normally misses at most two blocks on its way to the proposer. */
const STRANDED_BLOCKS = 4;

export interface SealedBlock {
  readonly number: number;
  readonly gasLimit: number;
  readonly gasUsed: number;
}

export function sealedBlock({ number, gasLimit, gasUsed }: RpcHeader): SealedBlock {
  return { number: Number(number), gasLimit: Number(gasLimit), gasUsed: Number(gasUsed) };
}

/** The wait of an account's next transaction in a node's pool. */
export interface Wait {
  readonly transaction: PooledTransaction;
  /** The number of the last observed block. */
  readonly block: number;
  /** Observed blocks that had room for the transaction, and were sealed after it was first observed. */
  readonly missedBlocks: number;
}

/** A replacement has the same nonce and a higher price. The node offers it to its peers as a new transaction. */
export function isSameOffer(one: PooledTransaction, other: PooledTransaction): boolean {
  return one.nonce === other.nonce && one.gasPrice === other.gasPrice;
}

/**
 * Records that `transaction` is pending while `head` is the latest block. A block has room if its unused gas covers the
 * transaction's gas limit, which is the test of `commitTransactions` in GoQuorum's miner/worker.go.
 */
export function nextWait(before: Wait | undefined, transaction: PooledTransaction, head: SealedBlock): Wait {
  if (before === undefined || !isSameOffer(before.transaction, transaction))
    return { transaction, block: head.number, missedBlocks: 0 };
  const isMissed = head.number !== before.block && transaction.gas <= head.gasLimit - head.gasUsed;
  return { transaction, block: head.number, missedBlocks: before.missedBlocks + Number(isMissed) };
}

export function isStranded(wait: Wait | undefined): boolean {
  return wait !== undefined && wait.missedBlocks >= STRANDED_BLOCKS;
}
