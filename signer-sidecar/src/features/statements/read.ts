/** Reads postings and balances from one node. */

import { zeroPadValue } from 'ethers';
import {
  type ChainClient,
  getBalance,
  getHeader,
  getNonce,
  getPrivatePayload,
  hasCode,
  oneNode,
  streamBlocks,
} from '../../adapters/geth/chain.ts';
import { balanceAt } from '../../adapters/geth/erc20.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import { ignoreTooLarge, UpstreamRpcError } from '../../adapters/geth/node-errors.ts';
import { minedOf, receiptsOf } from '../../adapters/geth/receipts.ts';
import { isPrivateV, type MinedLog, type RpcBlock } from '../../adapters/geth/rpc-types.ts';
import { getRangeLogs, type LogFilter, streamBlockLogs } from '../../adapters/geth/token-logs.ts';
import { isFungible } from '../../adapters/geth/token-units.ts';
import { APPROVAL_TOPIC, TRANSFER_TOPIC } from '../../adapters/geth/transfer-events.ts';
import { chargedPrivateGas } from '../gas/private-gas.ts';
import type { Approval } from './authorizations.ts';
import { BlockEvents } from './block-events.ts';
import { type Charge, coinPostings, tokenPostings } from './postings.ts';
import {
  type BlockId,
  blockIdOf,
  type Call,
  type Holding,
  inChainOrder,
  NATIVE,
  type Posting,
  type Scan,
} from './scan.ts';

/** A piece ends after the block that reaches one of these. */
const PIECE_POSTINGS = 2_000;
const PIECE_MS = 1_000;
const BLOCKS_AT_ONCE = 8;
/** Up to this many blocks have their logs read one by one, which saves the dry runs of log-scan.ts. */
export const FEW_BLOCKS = 4;
/** Hex digits of calldata that are kept, which is more than a transfer with a reference has. */
const MAX_INPUT = 4_096;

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

/** A token's issuer can make a call fail in any way, which must not stop the scans. */
export function ignoreFailedCall(error: unknown): undefined {
  if (!(error instanceof UpstreamRpcError)) throw error;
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
    return ignoreFailedCall(error);
  }
}

/** Whether the node shows that the chain has lost the block. A node that only lags has an older head. */
export async function isLost(node: ChainClient, head: BlockId, { block, blockHash, time }: BlockId): Promise<boolean> {
  if (block > head.block) return head.time > time;
  return blockHash !== (block === head.block ? head.blockHash : (await getHeader(node, block)).hash);
}

export interface Piece {
  /** The last block that was read. */
  reached: number;
  /** In the chain's order. */
  readonly postings: Posting[];
  readonly approvals: Approval[];
  /** The lowest nonce that each key used in the blocks that were fetched. Those are all, if its coin has a scan. */
  readonly nonces: Map<string, number>;
  /** False if a transaction was too large to read. */
  isWhole: boolean;
}

export interface PieceRequest {
  readonly scans: readonly Scan[];
  /** `end` may be the lower one. The node must have both blocks. */
  readonly start: number;
  readonly end: number;
  readonly head: number;
  readonly onlyApprovals: boolean;
}

export const emptyPiece = (reached: number): Piece => ({
  reached,
  postings: [],
  approvals: [],
  nonces: new Map(),
  isWhole: true,
});

/** Reads the blocks from `start` towards `end`. */
export async function readPiece(node: ChainClient, request: PieceRequest): Promise<Piece> {
  const { scans, start, end } = request;
  const [first, last] = [Math.min(start, end), Math.max(start, end)];
  const coins: Scan[] = [];
  for (const scan of scans) if (scan.token === NATIVE && !(await isIdle(node, scan, first, last))) coins.push(scan);
  const logs = await logSource(node, request, first, last);
  const numbers = Array.from({ length: last - first + 1 }, (_, at) => (start === first ? first + at : last - at));
  const wanted = coins.length > 0 ? numbers : numbers.filter(logs.mayHave);
  const deadline = performance.now() + PIECE_MS;
  const piece = emptyPiece(end);
  for await (const [number, found] of blocksOf(node, wanted)) {
    const block = found ?? { ...(await getHeader(node, number)), transactions: [] };
    const events = new BlockEvents(scans);
    if (!(await logs.read(number, events)) || found === undefined) piece.isWhole = false;
    await addTokens(node, scans, block, events, piece);
    for (const posting of await readCoins(node, coins, block)) piece.postings.push(posting);
    for (const { address } of scans) {
      const sent = block.transactions.find(({ from }) => from === address);
      if (sent) piece.nonces.set(address, Math.min(Number(sent.nonce), piece.nonces.get(address) ?? Infinity));
    }
    const isFull = piece.postings.length + piece.approvals.length >= PIECE_POSTINGS;
    // A block that is not whole is compared with the balance at once.
    if (!piece.isWhole || (number !== wanted.at(-1) && (isFull || performance.now() > deadline))) {
      piece.reached = number;
      break;
    }
  }
  piece.postings.sort(inChainOrder);
  return piece;
}

interface LogSource {
  mayHave(block: number): boolean;
  /** @returns whether the block's logs are complete */
  read(block: number, into: BlockEvents): Promise<boolean>;
}

async function logSource(node: ChainClient, request: PieceRequest, first: number, last: number): Promise<LogSource> {
  const { scans, head, onlyApprovals } = request;
  const address = [...new Set(scans.map(({ token }) => token).filter((token) => token !== NATIVE))];
  const owners = scans.map((scan) => zeroPadValue(scan.address, 32));
  const filter: LogFilter = {
    address,
    topics: onlyApprovals ? [[APPROVAL_TOPIC], owners] : [[TRANSFER_TOPIC, APPROVAL_TOPIC]],
  };
  const all =
    address.length === 0 ? [] : last - first < FEW_BLOCKS ? undefined : await getRangeLogs(node, filter, first, last);
  const byBlock = Map.groupBy(all ?? [], ({ blockNumber }) => Number(blockNumber));
  // GoQuorum publishes a head before it writes the private bloom (core/blockchain.go), which only an empty filter ignores.
  const isFresh = (block: number): boolean => scans[0]!.tessera !== null && block > head - FEW_BLOCKS;
  const isStreamed = (block: number): boolean => all === undefined || isFresh(block);
  const namesKey = ({ topics, data }: MinedLog): boolean =>
    owners.some((key) => topics.includes(key) || data.includes(key.slice(2)));
  return {
    mayHave: (block) => isStreamed(block) || byBlock.get(block)?.some(namesKey) === true,
    async read(block, into) {
      if (isStreamed(block)) return streamBlockLogs(node, isFresh(block) ? {} : filter, block, into.add);
      byBlock.get(block)?.forEach(into.add);
      return true;
    },
  };
}

async function* blocksOf(
  node: ChainClient,
  numbers: readonly number[],
): AsyncGenerator<[number, RpcBlock | undefined]> {
  for (let at = 0; at < numbers.length; )
    for await (const block of streamBlocks(node, numbers.slice(at, at + BLOCKS_AT_ONCE))) yield [numbers[at++]!, block];
}

/** A key that sent nothing and has the same coin as before has received none. */
async function isIdle(node: ChainClient, scan: Scan, first: number, last: number): Promise<boolean> {
  // Reading a few blocks is cheaper than asking.
  if (last - first < BLOCKS_AT_ONCE) return false;
  const before = await heldAt(node, scan, first - 1);
  if (before === undefined || before !== (await heldAt(node, scan, last))) return false;
  return (await getNonce(node, scan.address, first - 1)) === (await getNonce(node, scan.address, last));
}

/** Returns the transactions of the events by hash. Only an event with an amount is worth a request to Tessera. */
export async function callsIn(
  node: ChainClient,
  block: RpcBlock | undefined,
  events: readonly { hash?: string | undefined; amount: string | bigint }[],
): Promise<Map<string, Call>> {
  const moving = new Set(events.filter(({ amount }) => BigInt(amount) > 0n).map(({ hash }) => hash));
  const calls = new Map<string, Call>();
  for (const { hash, from, to, input, v } of block?.transactions ?? []) {
    const data = isPrivateV(v) && moving.has(hash) ? await getPrivatePayload(node, input).catch(ignoreTooLarge) : input;
    // A slice would keep the whole string in memory.
    calls.set(hash, {
      from,
      to,
      input: data && data.length <= MAX_INPUT ? data : structuredClone(data?.slice(0, MAX_INPUT) ?? '0x'),
    });
  }
  return calls;
}

async function addTokens(
  node: ChainClient,
  scans: readonly Scan[],
  block: RpcBlock,
  events: BlockEvents,
  piece: Piece,
): Promise<void> {
  if (events.transfers.length + events.approvals.size === 0) return;
  const at = blockIdOf(block);
  const calls = await callsIn(node, block, events.transfers);
  // The third parameter of an ERC-721 event is an ID.
  const fungible = new Map<string, boolean | undefined>();
  for (const { emitter, indexed } of events.transfers)
    if (indexed === 3 && !fungible.has(emitter))
      fungible.set(emitter, await isFungible(node, emitter).catch(ignoreFailedCall));
  const transfers = events.transfers.filter(({ emitter, indexed }) => indexed < 3 || fungible.get(emitter));
  for (const [hash, same] of Map.groupBy(transfers, (each) => each.hash))
    for (const posting of tokenPostings(scans, at, same, calls.get(hash))) piece.postings.push(posting);
  for (const { emitter: token, from: address, to: spender, amount, hash, logIndex } of events.approvals.values()) {
    const event = { address, token, spender, amount: String(amount), hash, logIndex };
    piece.approvals.push({ ...event, block: at.block, time: at.time, call: calls.get(hash) });
  }
}

async function readCoins(node: ChainClient, coins: readonly Scan[], block: RpcBlock): Promise<Posting[]> {
  if (coins.length === 0) return [];
  const paying = block.transactions.filter(
    ({ from, value, gasPrice }) =>
      coins.some(({ address }) => address === from) && BigInt(value) + BigInt(gasPrice ?? 0) > 0n,
  );
  const found = await receiptsOf(
    node,
    paying.map(({ hash }) => ({ id: hash, hash })),
  );
  const old = found.includes(undefined) ? await node.unindexedReceipts?.(block) : undefined;
  const receipts = old?.map((each) => minedOf(each.transactionHash, each)) ?? found.flatMap((each) => each ?? []);
  const charges = new Map<string, Charge>(receipts.map((each) => [each.hash, each]));
  for (const { hash, to, input } of paying.filter(({ v }) => isPrivateV(v)))
    charges.set(hash, { receiptStatus: 0, gasUsed: await chargedPrivateGas(node, to, input) });
  return coinPostings(coins, block, charges);
}
