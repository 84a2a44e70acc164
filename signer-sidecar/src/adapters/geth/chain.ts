/**
 * The node's typed methods. Features call these, and never `call` or `batch`. Each throws
 * UpstreamRpcError for geth's error, and RpcError if no node responds.
 */
import { isDeepStrictEqual } from 'node:util';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { ErrorObject, RpcCall, RpcResponse } from '../../base/jsonrpc.ts';
import { ignoreTooLarge, isBatchTooLarge, isPayloadUnreadable } from './node-errors.ts';
import type { MinedLog, RpcBlock, RpcHeader, RpcPeer, RpcReceipt, RpcTransaction } from './rpc-types.ts';

/**
 * geth's response to one call. An error is `unsure` if an earlier node got the call and did not respond, because that
 * node may have executed it.
 */
export type UpstreamResponse = { result: unknown } | { error: ErrorObject; unsure?: true };

export interface ReadOptions {
  /** Lowers the size limit of the response, for a caller that can ask for less. */
  readonly maxBytes?: number;
  /** Takes logs out of the response while it arrives, so that they count against no limit. A client may leave them in. */
  readonly onLog?: (log: MinedLog) => void;
}

/** Size limit for reading several blocks, or their logs, in one response. */
export const SHARED_BYTES: number = 8 * 2 ** 20;

export const WITHOUT_LOGS: ReadOptions = { onLog: () => undefined };

export interface ChainClient {
  /** Set if the nodes are those of a tenant's host. */
  readonly host?: { readonly organization: string } | undefined;
  /** @throws UpstreamRpcError if geth returns an error, RpcError if it does not respond */
  call(method: string, params: unknown[], options?: ReadOptions): Promise<unknown>;
  /** Returns a result or error per call, in order. Throws RpcError (see `isBatchTooLarge`). */
  batch(calls: { method: string; params: unknown[] }[], options?: ReadOptions): Promise<UpstreamResponse[]>;
  /** See `oneNode`. Absent if there is only one node. */
  pinned?(): ChainClient;
  /** Like `getHead`, but shares one request with the node's poll. The head can be a quarter of a second old. */
  recentHead?(): Promise<RpcHeader>;
  /** Reads all receipts of the transaction's block. Never rejects: undefined means fetch them one by one. */
  blockReceipts?(transactionHash: string): Promise<RpcReceipt[] | undefined>;
  /** Reads the receipts of a block whose transactions the node no longer indexes. Never rejects. */
  unindexedReceipts?(block: { hash: string; number: string }): Promise<RpcReceipt[] | undefined>;
}

export interface CallForwarder {
  /** Returns the response text. Throws RpcError if the node does not respond. */
  pass(call: RpcCall): Promise<string>;
  passBatch(calls: RpcCall[]): Promise<RpcResponse[]>;
}

type Call = Parameters<ChainClient['batch']>[0][number];

export async function batchWithSplitting(
  chain: ChainClient,
  calls: Call[],
  options?: ReadOptions,
): Promise<UpstreamResponse[]> {
  try {
    return await chain.batch(calls, options);
  } catch (error) {
    if (!isBatchTooLarge(error) || calls.length === 1) throw error;
    const half = calls.length >> 1;
    return [
      ...(await batchWithSplitting(chain, calls.slice(0, half), options)),
      ...(await batchWithSplitting(chain, calls.slice(half), options)),
    ];
  }
}

/** Calls `method` once per parameter list, in as few batches as the node accepts. A failed call gives an Error. */
export async function batchOf<Result>(
  chain: ChainClient,
  method: string,
  paramsOfCalls: unknown[][],
  options?: ReadOptions,
): Promise<(Result | Error)[]> {
  const calls = paramsOfCalls.map((params) => ({ method, params }));
  return (calls.length === 0 ? [] : await batchWithSplitting(chain, calls, options)).map((response) =>
    resultOf<Result>(method, response),
  );
}

function resultOf<Result>(method: string, response: UpstreamResponse): Result | Error {
  return 'error' in response ? new Error(`${method}: ${response.error.message}`) : (response.result as Result);
}

export function orThrow<Result>(result: Result | Error): Result {
  if (result instanceof Error) throw result;
  return result;
}

export type BlockTag = number | 'latest' | 'pending';

const tagOf = (block: BlockTag): string => (typeof block === 'number' ? hex(block) : block);

/** Binds calls whose results must be consistent to one node, since another node may lag. */
export const oneNode = (chain: ChainClient): ChainClient => chain.pinned?.() ?? chain;

export async function getBlockNumber(chain: ChainClient): Promise<number> {
  return Number((await chain.call('eth_blockNumber', [])) ?? Number.NaN);
}

/** The call with which a gateway checks a node. */
export const HEALTH_CHECK: Call = { method: 'eth_getBlockByNumber', params: ['latest', false] };

export function isHealthCheck(calls: readonly object[]): boolean {
  const [{ method, params } = {}] = calls as Partial<RpcCall>[];
  return calls.length === 1 && method === HEALTH_CHECK.method && isDeepStrictEqual(params, HEALTH_CHECK.params);
}

export function getHead(chain: ChainClient): Promise<RpcHeader> {
  return chain.call('eth_getBlockByNumber', ['latest', false]) as Promise<RpcHeader>;
}

/** The node must have the block. */
export function getHeader(chain: ChainClient, number: number): Promise<RpcHeader> {
  return chain.call('eth_getBlockByNumber', [hex(number), false]) as Promise<RpcHeader>;
}

/** The node must have the block. */
export function getBlock(chain: ChainClient, number: number): Promise<RpcBlock> {
  return chain.call('eth_getBlockByNumber', [hex(number), true]) as Promise<RpcBlock>;
}

export async function getBlocks(chain: ChainClient, numbers: readonly number[]): Promise<RpcBlock[]> {
  const params = numbers.map((number) => [hex(number), true]);
  return (await batchOf<RpcBlock>(chain, 'eth_getBlockByNumber', params)).map(orThrow);
}

/** Yields the blocks in order, and holds only one response at a time. A block that is too large to read is undefined. */
export async function* streamBlocks(
  chain: ChainClient,
  numbers: readonly number[],
): AsyncGenerator<RpcBlock | undefined> {
  const calls = numbers.map((number) => ({ method: 'eth_getBlockByNumber', params: [hex(number), true] }));
  const responses = await chain
    .batch(calls, numbers.length > 1 ? { maxBytes: SHARED_BYTES } : {})
    .catch(ignoreTooLarge);
  if (responses !== undefined)
    yield* responses.map((each) => orThrow(resultOf<RpcBlock>('eth_getBlockByNumber', each)));
  else if (numbers.length === 1) yield undefined;
  else for (const number of numbers) yield* streamBlocks(chain, [number]);
}

/** Searches the blocks and the pool. */
export function getTransaction(chain: ChainClient, hash: unknown): Promise<RpcTransaction | null> {
  return chain.call('eth_getTransactionByHash', [hash]) as Promise<RpcTransaction | null>;
}

export function getTransactions(
  chain: ChainClient,
  transactions: readonly { hash: string }[],
): Promise<(RpcTransaction | null | Error)[]> {
  const params = transactions.map(({ hash }) => [hash]);
  return batchOf(chain, 'eth_getTransactionByHash', params);
}

/** Returns the account's transaction count, which is its first nonce that the block leaves unused. */
export async function getNonce(chain: ChainClient, address: string, block: BlockTag = 'latest'): Promise<number> {
  return Number(BigInt((await chain.call('eth_getTransactionCount', [address, tagOf(block)])) as string));
}

/** An account's first nonce that is unmined, and its first one that the node's pool also lacks. */
export type AccountNonces = Readonly<Record<'latest' | 'pending', number>>;

/** Reads the nonces of several accounts in one request. */
export async function getNonces(chain: ChainClient, addresses: readonly string[]): Promise<Map<string, AccountNonces>> {
  const distinct = [...new Set(addresses)];
  const params = distinct.flatMap((address) => ['latest', 'pending'].map((tag) => [address, tag]));
  const nonces = (await batchOf<string>(chain, 'eth_getTransactionCount', params)).map((each) => Number(orThrow(each)));
  return new Map(
    distinct.map((address, at) => {
      const [latest, pending] = [nonces[2 * at]!, nonces[2 * at + 1]!];
      // The pool learns of a block a moment after the chain.
      return [address, { latest, pending: Math.max(latest, pending) }];
    }),
  );
}

/** Returns the lowest nonce that is unused on the chain and in the node's pool. */
export async function chainNonce(chain: ChainClient, address: string): Promise<number> {
  return Math.max(...(await Promise.all([getNonce(chain, address, 'pending'), getNonce(chain, address)])));
}

/** Returns wei. */
export async function getBalance(chain: ChainClient, address: string, block: BlockTag = 'latest'): Promise<bigint> {
  return BigInt((await chain.call('eth_getBalance', [address, tagOf(block)])) as string);
}

export async function hasCode(chain: ChainClient, address: string, block: BlockTag): Promise<boolean> {
  return (await chain.call('eth_getCode', [address, tagOf(block)])) !== '0x';
}

/** Returns a private transaction's calldata, or 0x if the node is no party or no longer has the key. */
export function getPrivatePayload(chain: ChainClient, digest: string): Promise<string> {
  return chain.call('eth_getQuorumPayload', [digest]).then(String, (error: unknown) => {
    if (isPayloadUnreadable(error)) return '0x';
    throw error;
  });
}

/** Returns the node's suggestion in wei. */
export async function getGasPrice(chain: ChainClient): Promise<bigint> {
  return BigInt((await chain.call('eth_gasPrice', [])) as string);
}

/** Returns hex with 0x. */
export async function callContract(chain: ChainClient, call: object, block: BlockTag = 'latest'): Promise<string> {
  return String(await chain.call('eth_call', [call, tagOf(block)]));
}

export function callContracts(
  chain: ChainClient,
  calls: readonly [call: object, block: BlockTag][],
): Promise<(string | Error)[]> {
  const params = calls.map(([call, block]) => [call, tagOf(block)]);
  return batchOf(chain, 'eth_call', params);
}

/** Without `block`, estimates on the pending state. */
export async function estimateGas(chain: ChainClient, call: unknown, block?: 'latest'): Promise<bigint> {
  return BigInt((await chain.call('eth_estimateGas', block === undefined ? [call] : [call, block])) as string);
}

export function getPeers(chain: ChainClient): Promise<RpcPeer[]> {
  return chain.call('admin_peers', []) as Promise<RpcPeer[]>;
}

export async function getEnode(chain: ChainClient): Promise<string | undefined> {
  return ((await chain.call('admin_nodeInfo', [])) as RpcPeer).enode;
}
