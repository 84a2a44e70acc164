import { hex } from '@quorum-operator/common/base/hex.ts';
import type { ChainClient } from './chain.ts';
import type { Log } from './rpc-types.ts';

/** keccak256("Transfer(address,address,uint256)"), whichever parameters are indexed. */
export const TRANSFER_TOPIC = '0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef';
/** keccak256("Approval(address,address,uint256)") */
export const APPROVAL_TOPIC = '0x8c5be1e5ebec7d5bd14f71427d1e84f3dd0314c0f7b2291e5b200ac8c7c3b925';

/** Addresses are in lower case, and `amount` is in base units. */
export interface TransferEvent {
  readonly emitter: string;
  readonly from: string;
  readonly to: string;
  readonly amount: bigint;
}

/** A Transfer or Approval event, with its addresses in the order of the log. */
export interface TokenEvent extends TransferEvent {
  /** The number of indexed parameters: two in ERC-20, and three in ERC-721. */
  readonly indexed: number;
}

export function tokenEvent({ address, topics: [, ...indexed], data }: Log): TokenEvent | undefined {
  const words = [...indexed, data].map((hex) => hex.slice(2).toLowerCase()).join('');
  const [, from, to, amount] = /^0{24}(.{40})0{24}(.{40})([0-9a-f]{64})$/.exec(words) ?? [];
  if (amount === undefined) return undefined;
  const emitter = address.toLowerCase();
  return { emitter, from: `0x${from}`, to: `0x${to}`, amount: BigInt(`0x${amount}`), indexed: indexed.length };
}

/**
 * Returns the transfers of amounts among a transaction's Transfer events. A contract that emits both the ERC-20 and
 * the ERC-721 form (ERC-404) has a token ID in the latter. An event with one indexed address does not say which it is.
 * @param sender the address that such an event is read as coming from, if the event names it
 */
export function amountTransfers<Event extends TokenEvent>(events: readonly Event[], sender?: string): Event[] {
  const standard = new Set(events.filter(({ indexed }) => indexed === 2).map(({ emitter }) => emitter));
  return events
    .filter(({ indexed, emitter }) => indexed < 3 || !standard.has(emitter))
    .map((event) =>
      event.indexed === 1 && event.to === sender ? { ...event, from: event.to, to: event.from } : event,
    );
}

/** Decodes the logs by the rules of `amountTransfers`. */
export function transferEvents(logs: readonly Log[], sender?: string): TransferEvent[] {
  return amountTransfers(
    logs.flatMap((log) => (log.topics[0] === TRANSFER_TOPIC && tokenEvent(log)) || []),
    sender,
  );
}

/** Reads a token's events in the blocks `first` to `last`. */
export async function getTransferEvents(
  chain: ChainClient,
  address: string,
  first: number,
  last: number,
): Promise<TransferEvent[]> {
  const filter = { address, topics: [TRANSFER_TOPIC], fromBlock: hex(first), toBlock: hex(last) };
  return transferEvents((await chain.call('eth_getLogs', [filter])) as Log[]);
}
