/** Blocks are final, so all nodes return the same changes for them. A node behind the filter returns none. */
import type { CallForwarder } from '../../adapters/geth/chain.ts';
import {
  BATCH,
  type Block,
  blocksFrom,
  headOf,
  logsOf,
  noncesAt,
  pendingOf,
} from '../../adapters/geth/metered-reads.ts';
import { isBatchTooLarge } from '../../adapters/geth/node-errors.ts';
import { type LogRange, RpcError } from '../../base/errors.ts';
import { type Criteria, logQuery } from './criteria.ts';
import { FILTER_LIMITS, type Progress } from './filter.ts';

export interface Changes<Item = unknown> {
  items: Item[];
  progress: Progress;
}

export interface Log {
  blockNumber: string;
}

/** A poll reads no further blocks once it has this many transaction hashes. */
const MAX_HASHES = 50_000;
/** Above the 5120 transactions that geth's pool holds by default. */
const MAX_POOLED = 8_192;

/** Returns consecutive blocks after `delivered`. Stops before `head` if the backlog exceeds one poll's limits. */
async function blocksAfter(node: CallForwarder, delivered: number, head: number): Promise<Block[]> {
  const count = Math.min(head - delivered, FILTER_LIMITS.blocksPerPoll);
  const blocks: Block[] = [];
  for (let hashes = 0; blocks.length < count && hashes < MAX_HASHES; ) {
    const first = delivered + 1 + blocks.length;
    for (const block of await blocksFrom(node, first, Math.min(BATCH, count - blocks.length))) {
      if (block === null) return blocks;
      blocks.push({ hash: block.hash, transactions: block.transactions });
      hashes += block.transactions.length;
    }
  }
  return blocks;
}

export async function newBlocks(node: CallForwarder, { block }: Progress): Promise<Changes<string>> {
  const blocks = await blocksAfter(node, block, await headOf(node));
  return { items: blocks.map(({ hash }) => hash), progress: { block: block + blocks.length } };
}

/** The range ends at this node's own head. The block of a `blockHash` was mined before the filter was created. */
export async function newLogs(node: CallForwarder, criteria: Criteria, { block }: Progress): Promise<Changes<Log>> {
  if (criteria.blockHash !== undefined) return { items: [], progress: { block } };
  const last = Math.min(await headOf(node), criteria.toBlock ?? Number.POSITIVE_INFINITY);
  const fromBlock = Math.max(block + 1, criteria.fromBlock ?? 0);
  if (last < fromBlock) return { items: [], progress: { block } };
  for (let count = Math.min(last - fromBlock + 1, FILTER_LIMITS.blocksPerPoll); ; ) {
    const toBlock = fromBlock + count - 1;
    try {
      const items = await logsOf(node, logQuery(criteria, { fromBlock, toBlock }));
      return { items, progress: { block: toBlock } };
    } catch (error) {
      const range = error instanceof RpcError ? (error.data.range as LogRange | undefined) : undefined;
      if ((range === undefined && !isBatchTooLarge(error)) || count === 1) throw error;
      count = range === undefined ? count >> 1 : Math.min(Number(range.toBlock) - fromBlock + 1, count - 1);
    }
  }
}

/** Returns the logs up to the block that all nodes have reached, or undefined if the nodes disagree on them. */
export function commonLogs(perNode: Changes<Log>[]): Changes<Log> | undefined {
  const block = Math.min(...perNode.map(({ progress }) => progress.block));
  const [items, ...others] = perNode.map((changes) =>
    changes.items.filter(({ blockNumber }) => Number(blockNumber) <= block),
  );
  return others.every((other) => JSON.stringify(other) === JSON.stringify(items))
    ? { items: items!, progress: { block } }
    : undefined;
}

/** 64 bits are enough to distinguish the transactions of one pool. */
const prefix = (hash: string) => hash.slice(2, 18);

/** Returns new transactions in the pool, and those that passed through it into a block between two polls. */
export async function newTransactions(node: CallForwarder, progress: Progress): Promise<Changes<string>> {
  const head = await headOf(node);
  // This node's pool may hold transactions that were delivered with a later block.
  if (head < progress.block) return { items: [], progress };
  const pooled = new Set(progress.pooled);
  const blocks = await blocksAfter(node, progress.block, head);
  const block = progress.block + blocks.length;
  const mined = blocks.flatMap(({ transactions }) => transactions).filter((hash) => !pooled.delete(prefix(hash)));
  const waiting = block < head ? [] : await unmined(node, head, pooled);
  const room = waiting.slice(0, MAX_POOLED);
  return {
    items: [...mined, ...room],
    progress: { block, pooled: [...pooled, ...room.map(prefix)].slice(-MAX_POOLED) },
  };
}

/** geth drops mined transactions from its pool shortly after the block, so nonces decide what is mined at `head`. */
async function unmined(node: CallForwarder, head: number, known: Set<string>): Promise<string[]> {
  const senders = Object.entries(await pendingOf(node))
    .map(([sender, byNonce]) => ({
      sender,
      fresh: Object.entries(byNonce).filter(([, { hash }]) => !known.has(prefix(hash))),
    }))
    .filter(({ fresh }) => fresh.length > 0);
  const counts = await noncesAt(node, senders, head);
  return senders.flatMap(({ fresh }, at) =>
    fresh.filter(([nonce]) => Number(nonce) >= counts[at]!).map(([, { hash }]) => hash),
  );
}
