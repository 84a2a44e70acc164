/** Reads the events that a subscription missed while it had no WebSocket to the gateway. Blocks are final. */
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { Link } from './link.ts';

/** The last event that a subscriber has. Without `logIndex`, it has the whole block. */
export interface Position {
  readonly block: number;
  readonly logIndex?: number;
}

type Fields = Record<string, unknown>;

/** Whether the events of a subscription are in the chain, unlike pending transactions. */
export const isReplayable = (params: unknown): boolean =>
  Array.isArray(params) && (params[0] === 'logs' || params[0] === 'newHeads');

/** @returns undefined for an event that is neither a log nor a header */
export function positionOf(event: unknown): Position | undefined {
  const { number, blockNumber, logIndex } = (event ?? {}) as Fields;
  if (typeof number === 'string') return { block: Number(number) };
  return typeof blockNumber === 'string' ? { block: Number(blockNumber), logIndex: Number(logIndex) } : undefined;
}

export function isAfter(one: Position, other: Position): boolean {
  return one.block === other.block
    ? (one.logIndex ?? Infinity) > (other.logIndex ?? Infinity)
    : one.block > other.block;
}

async function read<Result>(link: Link, method: string, ...params: unknown[]): Promise<Result> {
  const outcome = await link.call(method, params);
  if ('error' in outcome) throw new Error(`cannot read the missed events: ${outcome.error.message}`);
  return outcome.result as Result;
}

/** @throws Error */
export async function headAt(link: Link): Promise<number> {
  return Number(await read(link, 'eth_blockNumber'));
}

/**
 * Returns the events after `last`, up to the block `head`, in order.
 * @param params of a replayable eth_subscribe
 * @throws Error
 */
export async function missedEvents(link: Link, params: unknown, last: Position, head: number): Promise<unknown[]> {
  const [kind, criteria] = params as [string, Fields | null];
  const first = last.logIndex === undefined ? last.block + 1 : last.block;
  if (kind === 'newHeads') {
    const headers: unknown[] = [];
    for (let block = first; block <= head; block += 1) {
      const header = await read(link, 'eth_getHeaderByNumber', hex(block));
      if (header === null) throw new Error(`the node lacks block ${block}`);
      headers.push(header);
    }
    return headers;
  }
  const { fromBlock, toBlock, ...selection } = criteria ?? {};
  const [from, to] = [Math.max(first, numberOf(fromBlock) ?? 0), Math.min(head, numberOf(toBlock) ?? head)];
  if (from > to) return [];
  const logs = await read<unknown[]>(link, 'eth_getLogs', { ...selection, fromBlock: hex(from), toBlock: hex(to) });
  return logs.filter((log) => isAfter(positionOf(log)!, last));
}

const numberOf = (tag: unknown): number | undefined => (/^0x/i.test(String(tag)) ? Number(tag) : undefined);
