/** Typed reads on behalf of a user. Their responses count against the request's budget. */
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { CallForwarder } from './chain.ts';
import { isBatchTooLarge, UpstreamRpcError } from './node-errors.ts';

/** Blocks per batch. Other gateways accept 100 calls per batch by default. */
export const BATCH = 50;

export interface Block {
  hash: string;
  transactions: string[];
}

type Pool = { pending: Record<string, Record<string, { hash: string }>> };

/** Calls `method` per parameter list. Unlike `ChainClient.call`, it limits the response size. Throws RpcError. */
async function results<Result>(node: CallForwarder, method: string, paramsOfCalls: unknown[][]): Promise<Result[]> {
  const responses = await node.passBatch(paramsOfCalls.map((params, id) => ({ id, method, params })));
  return responses.map((response) => {
    if ('error' in response) throw new UpstreamRpcError(method, response.error);
    return response.result as Result;
  });
}

/** Like `results`, for any number of calls. Halves the batch size until the node accepts it. */
async function inBatches<Result>(
  node: CallForwarder,
  method: string,
  calls: unknown[][],
  size = BATCH,
): Promise<Result[]> {
  const all: Result[] = [];
  try {
    while (all.length < calls.length)
      all.push(...(await results<Result>(node, method, calls.slice(all.length, all.length + size))));
    return all;
  } catch (error) {
    if (!isBatchTooLarge(error) || size === 1) throw error;
    return [...all, ...(await inBatches<Result>(node, method, calls.slice(all.length), size >> 1))];
  }
}

export async function headOf(node: CallForwarder): Promise<number> {
  return Number((await results<string>(node, 'eth_blockNumber', [[]]))[0]);
}

export function blocksFrom(node: CallForwarder, first: number, count: number): Promise<(Block | null)[]> {
  const calls = Array.from({ length: count }, (_, at) => [hex(first + at), false]);
  return inBatches(node, 'eth_getBlockByNumber', calls);
}

export async function logsOf(node: CallForwarder, query: object): Promise<{ blockNumber: string }[]> {
  return (await results<{ blockNumber: string }[]>(node, 'eth_getLogs', [[query]]))[0]!;
}

/** Returns the pool's executable transactions by sender and nonce. */
export async function pendingOf(node: CallForwarder): Promise<Pool['pending']> {
  return (await results<Pool>(node, 'txpool_content', [[]]))[0]!.pending;
}

export async function noncesAt(node: CallForwarder, senders: { sender: string }[], block: number): Promise<number[]> {
  const calls = senders.map(({ sender }) => [sender, hex(block)]);
  return (await inBatches<string>(node, 'eth_getTransactionCount', calls)).map(Number);
}
