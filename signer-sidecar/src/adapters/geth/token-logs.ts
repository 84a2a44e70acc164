/** Reads logs in bounded memory, however many of them other members have put into a block. */
import { hex } from '@quorum-operator/common/base/hex.ts';
import { type ChainClient, getHeader, SHARED_BYTES } from './chain.ts';
import { ignoreTooLarge } from './node-errors.ts';
import type { MinedLog, RpcHeader } from './rpc-types.ts';

export interface LogFilter {
  readonly address?: readonly string[];
  readonly topics?: readonly (readonly string[])[];
}

const paramsOf = (filter: LogFilter, first: number, last: number): unknown[] => [
  { ...filter, fromBlock: hex(first), toBlock: hex(last) },
];

/** @returns undefined if the blocks have too many logs for one response */
export async function getRangeLogs(
  node: ChainClient,
  filter: LogFilter,
  first: number,
  last: number,
): Promise<MinedLog[] | undefined> {
  const read = node.call('eth_getLogs', paramsOf(filter, first, last), { maxBytes: SHARED_BYTES });
  return (await read.catch(ignoreTooLarge)) as MinedLog[] | undefined;
}

/**
 * Passes a block's logs to `onLog` in order, and may include some that the filter does not select.
 * @returns false if the logs of a transaction are missing, because they exceed what another gateway forwards
 */
export async function streamBlockLogs(
  node: ChainClient,
  filter: LogFilter,
  block: number,
  onLog: (log: MinedLog) => void,
): Promise<boolean> {
  const logs = await node.call('eth_getLogs', paramsOf(filter, block, block), { onLog }).catch(ignoreTooLarge);
  for (const log of (logs ?? []) as MinedLog[]) onLog(log);
  if (logs !== undefined) return true;
  let isWhole = true;
  for (const hash of ((await getHeader(node, block)) as RpcHeader & { transactions: string[] }).transactions) {
    const receipt = await node.call('eth_getTransactionReceipt', [hash], { onLog }).catch(ignoreTooLarge);
    if (receipt) for (const log of (receipt as { logs: MinedLog[] }).logs) onLog(log);
    else isWhole = false;
  }
  return isWhole;
}
