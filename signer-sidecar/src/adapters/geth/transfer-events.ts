import { hex } from '@quorum-operator/common/base/hex.ts';
import type { ChainClient } from './chain.ts';

/** keccak256("Transfer(address,address,uint256)"), whichever parameters are indexed. */
export const TRANSFER_TOPIC = '0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef';

export interface Log {
  address: string;
  topics: string[];
  /** Hex with 0x. */
  data: string;
}

/** Addresses are in lower case, and `amount` is in base units. */
export interface TransferEvent {
  readonly emitter: string;
  readonly from: string;
  readonly to: string;
  readonly amount: bigint;
}

/**
 * Decodes the Transfer events among the logs. An event with one indexed address does not say which one it is.
 * @param sender the address that such an event is read as coming from, if the event names it
 */
export function transferEvents(logs: readonly Log[], sender?: string): TransferEvent[] {
  return logs.flatMap(({ address, topics: [topic, ...indexed], data }) => {
    if (topic !== TRANSFER_TOPIC) return [];
    const words = [...indexed, data].map((hex) => hex.slice(2).toLowerCase()).join('');
    const [, first, second, amount] = /^0{24}(.{40})0{24}(.{40})([0-9a-f]{64})$/.exec(words) ?? [];
    if (amount === undefined) return [];
    const [from, to] = indexed.length === 1 && `0x${second}` === sender ? [second, first] : [first, second];
    return [{ emitter: address.toLowerCase(), from: `0x${from}`, to: `0x${to}`, amount: BigInt(`0x${amount}`) }];
  });
}

/** Reads a token's events in the blocks `first` to `last`. */
export async function getTransferEvents(
  chain: ChainClient,
  token: string,
  first: number,
  last: number,
): Promise<TransferEvent[]> {
  return transferEvents((await chain.call('eth_getLogs', [filterOf(token, first, last)])) as Log[]);
}

export interface MinedLog extends Log {
  blockNumber: string;
  transactionHash: string;
  logIndex: string;
}

/** Up to this many blocks are read one by one, which saves the dry runs of log-scan.ts. */
const FEW_BLOCKS = 4;
const MAX_RANGE_BYTES = 8 * 2 ** 20;

/** Reads the tokens' events in the blocks `first` to `last`. Throws RpcError if a longer range has too many. */
export async function getTransferLogs(
  chain: ChainClient,
  tokens: readonly string[],
  first: number,
  last: number,
): Promise<MinedLog[]> {
  if (tokens.length === 0) return [];
  const read = (from: number, to: number, maxBytes?: number): Promise<MinedLog[]> =>
    chain.call('eth_getLogs', [filterOf(tokens, from, to)], maxBytes) as Promise<MinedLog[]>;
  if (last - first >= FEW_BLOCKS) return read(first, last, MAX_RANGE_BYTES);
  const blocks: MinedLog[][] = [];
  for (let block = first; block <= last; block += 1) blocks.push(await read(block, block));
  return blocks.flat();
}

const filterOf = (address: string | readonly string[], first: number, last: number): object => ({
  address,
  topics: [TRANSFER_TOPIC],
  fromBlock: hex(first),
  toBlock: hex(last),
});
