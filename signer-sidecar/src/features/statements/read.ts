/** Reads postings and balances from one node. */
import {
  type ChainClient,
  getBalance,
  getBlocks,
  getHeader,
  getNonce,
  getPrivatePayload,
  hasCode,
  oneNode,
} from '../../adapters/geth/chain.ts';
import { balanceAt } from '../../adapters/geth/erc20.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import { UpstreamRpcError } from '../../adapters/geth/node-errors.ts';
import { minedOf, receiptsOf } from '../../adapters/geth/receipts.ts';
import { isPrivateV, type RpcBlock } from '../../adapters/geth/rpc-types.ts';
import { getTransferLogs, type MinedLog } from '../../adapters/geth/transfer-events.ts';
import { coinPostings, concerns, movesCoin, tokenPostings } from './postings.ts';
import type { Holding, Scan } from './scan.ts';
import { type BlockId, blockIdOf, NATIVE, type Posting } from './scan.ts';

/** A piece ends after the block that reaches one of these. */
const PIECE_POSTINGS = 2_000;
const PIECE_MS = 1_000;
const BLOCKS_AT_ONCE = 8;

export interface NodeContext {
  readonly chain: ChainClient;
  readonly state: PrivateState | undefined;
}

/** A node that lacks a block returns no events for it, and no error. So one node serves all calls of `work`. */
export function atNode<T>(
  { chain, state }: NodeContext,
  tessera: string | null,
  work: (node: ChainClient) => Promise<T>,
): Promise<T> {
  return tessera === null ? work(oneNode(chain)) : state!.atParty(tessera, work);
}

/** @returns undefined if the node has pruned the state, or the token cannot answer */
export async function heldAt(
  node: ChainClient,
  { address, token }: Holding,
  block: number,
): Promise<bigint | undefined> {
  try {
    if (token === NATIVE) return await getBalance(node, address, block);
    return (await balanceAt(node, token, address, block)) ?? ((await hasCode(node, token, block)) ? undefined : 0n);
  } catch (error) {
    if (error instanceof UpstreamRpcError) return undefined;
    throw error;
  }
}

/** Whether the node shows that the chain has lost the block. A node that only lags has an older head. */
export async function isLost(node: ChainClient, head: BlockId, { block, blockHash, time }: BlockId): Promise<boolean> {
  if (block > head.block) return head.time > time;
  return blockHash !== (block === head.block ? head.blockHash : (await getHeader(node, block)).hash);
}

export interface Piece {
  /** The last block that was read. */
  readonly reached: number;
  /** In the chain's order. */
  readonly postings: Posting[];
  /** The lowest nonce that each key with a scan of the coin used. */
  readonly nonces: ReadonlyMap<string, number>;
}

/** Reads the blocks from `start` towards `end`, which may be the lower one. The node must have both. */
export async function readPiece(node: ChainClient, scans: readonly Scan[], start: number, end: number): Promise<Piece> {
  const [first, last] = [Math.min(start, end), Math.max(start, end)];
  const tokens = [...new Set(scans.map(({ token }) => token).filter((token) => token !== NATIVE))];
  const logs = Map.groupBy(await getTransferLogs(node, tokens, first, last), ({ blockNumber }) => Number(blockNumber));
  const coins: Scan[] = [];
  for (const scan of scans) if (scan.token === NATIVE && !(await isIdle(node, scan, first, last))) coins.push(scan);
  const numbers = Array.from({ length: last - first + 1 }, (_, at) =>
    start === first ? first + at : last - at,
  ).filter((number) => coins.length > 0 || logs.get(number)?.some((log) => concerns(scans, log)));

  const deadline = performance.now() + PIECE_MS;
  const piece = { reached: end, postings: [] as Posting[], nonces: new Map<string, number>() };
  for await (const block of blocksOf(node, numbers)) {
    const number = Number(block.number);
    piece.postings = piece.postings.concat(
      await readTokens(node, scans, block, logs.get(number) ?? []),
      await readCoins(node, coins, block),
    );
    for (const { address } of coins) {
      const sent = block.transactions.find(({ from }) => from === address);
      if (sent) piece.nonces.set(address, Math.min(Number(sent.nonce), piece.nonces.get(address) ?? Infinity));
    }
    if (number !== numbers.at(-1) && (piece.postings.length >= PIECE_POSTINGS || performance.now() > deadline)) {
      piece.reached = number;
      break;
    }
  }
  piece.postings.sort((one, other) => one.block - other.block || one.ordinal - other.ordinal);
  return piece;
}

async function* blocksOf(node: ChainClient, numbers: readonly number[]): AsyncGenerator<RpcBlock> {
  for (let at = 0; at < numbers.length; at += BLOCKS_AT_ONCE)
    yield* await getBlocks(node, numbers.slice(at, at + BLOCKS_AT_ONCE));
}

/** A key that sent nothing and has the same coin as before has received none. */
async function isIdle(node: ChainClient, scan: Scan, first: number, last: number): Promise<boolean> {
  // Reading a few blocks is cheaper than asking.
  if (last - first < BLOCKS_AT_ONCE) return false;
  const before = await heldAt(node, scan, first - 1);
  if (before === undefined || before !== (await heldAt(node, scan, last))) return false;
  return (await getNonce(node, scan.address, first - 1)) === (await getNonce(node, scan.address, last));
}

async function readTokens(
  node: ChainClient,
  scans: readonly Scan[],
  block: RpcBlock,
  logs: readonly MinedLog[],
): Promise<Posting[]> {
  const transactions = new Map(block.transactions.map((each) => [each.hash, each]));
  for (const log of logs) {
    const sent = transactions.get(log.transactionHash);
    if (sent !== undefined && isPrivateV(sent.v) && concerns(scans, log))
      transactions.set(sent.hash, { ...sent, v: '', input: await getPrivatePayload(node, sent.input) });
  }
  return tokenPostings(scans, blockIdOf(block), logs, transactions);
}

async function readCoins(node: ChainClient, coins: readonly Scan[], block: RpcBlock): Promise<Posting[]> {
  const moving = block.transactions.filter((each) => movesCoin(coins, each)).map(({ hash }) => ({ id: hash, hash }));
  if (moving.length === 0) return [];
  const found = await receiptsOf(node, moving);
  const old = found.includes(undefined) ? await node.unindexedReceipts?.(block) : undefined;
  const receipts = old?.map((each) => minedOf(each.transactionHash, each)) ?? found.flatMap((each) => each ?? []);
  return coinPostings(coins, block, new Map(receipts.map((each) => [each.hash, each])));
}
