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
  const filter = { address: token, topics: [TRANSFER_TOPIC], fromBlock: hex(first), toBlock: hex(last) };
  return transferEvents((await chain.call('eth_getLogs', [filter])) as Log[]);
}
