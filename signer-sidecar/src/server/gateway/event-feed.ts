/**
 * Serves all subscribers of the pod's own node from one subscription per kind of event (ADR 0060). geth encodes each
 * event once per subscription, all at the same time. A node has a single private state, so the feed mixes none.
 */
import { randomBytes } from 'node:crypto';
import { type Log, type LogCriteria, matchesLog, readLogCriteria } from '../../adapters/geth/log-criteria.ts';
import { noteLargeMessage } from '../../base/garbage.ts';
import type { RpcCall, RpcResponse } from '../../base/jsonrpc.ts';
import { type MemoryPool, SMALL_BYTES } from '../../base/memory-pool.ts';
import { SharedBytes } from './shared-bytes.ts';

/** The parameters of each subscription at the node. */
const STREAMS = {
  newHeads: ['newHeads'],
  newPendingTransactions: ['newPendingTransactions'],
  logs: ['logs', {}],
} as const;

/** An event up to this size is copied for each subscriber, and sent in one frame. */
const COPIED_BYTES = 16 * 1024;

export interface Interest {
  readonly kind: keyof typeof STREAMS;
  readonly criteria?: LogCriteria;
}

export interface Listener {
  /** @param rest the remainder of a large event, which other listeners receive too */
  notify(event: Buffer, rest?: SharedBytes): void;
  lost(): void;
}

/** A WebSocket to the node. `call` never rejects. */
export interface Channel {
  call(call: RpcCall): Promise<RpcResponse>;
  close(): void;
}

interface Subscriber {
  /** The start of each event, which holds the subscription's ID. */
  readonly opening: Buffer;
  readonly listener: Listener;
  readonly criteria: LogCriteria | undefined;
  /** The block whose logs may have been arriving at the start. geth never delivers part of a block. */
  readonly skippedBlock: string | undefined;
}

interface Stream {
  readonly channel: Channel;
  readonly confirmation: Promise<RpcResponse>;
  readonly subscribers: Map<string, Subscriber>;
  latestBlock?: string;
}

/**
 * Maps the parameters of eth_subscribe to a stream, as SubscribeLogs in eth/filters/filter_system.go does.
 * @returns undefined for `syncing`, whose events are rare and small, and for parameters that geth refuses
 */
export function interestOf(params: RpcCall['params']): Interest | undefined {
  if (!Array.isArray(params)) return undefined;
  const [kind, filter] = params;
  if (params.length === 1 && (kind === 'newHeads' || kind === 'newPendingTransactions')) return { kind };
  const criteria = kind === 'logs' && params.length === 2 ? readLogCriteria(filter) : undefined;
  if (criteria === undefined) return undefined;
  const { from, to } = criteria;
  return to === 'latest' || (from !== 'latest' && from <= to) ? { kind: 'logs', criteria } : undefined;
}

/** web3j reads an ID as a number and writes it back, so it must not start with a zero. */
export function newSubscriptionId(): string {
  return `0xf${randomBytes(16).toString('hex').slice(1)}`;
}

export class EventFeed {
  readonly #pool: MemoryPool;
  readonly #streams = new Map<Interest['kind'], Stream>();

  constructor(pool: MemoryPool) {
    this.#pool = pool;
  }

  /**
   * @param open creates the channel of a stream that has no subscriber yet
   * @returns the node's error response, or undefined once the subscription is active
   */
  async subscribe(
    id: string,
    { kind, criteria }: Interest,
    listener: Listener,
    open: (listener: Listener) => Channel,
  ): Promise<RpcResponse | undefined> {
    const opening = Buffer.from(`{"jsonrpc":"2.0","method":"eth_subscription","params":{"subscription":"${id}",`);
    const stream = this.#streams.get(kind) ?? this.#start(kind, open);
    stream.subscribers.set(id, { opening, listener, criteria, skippedBlock: stream.latestBlock });
    const confirmation = await stream.confirmation;
    if (!('error' in confirmation)) return undefined;
    this.unsubscribe(id);
    return confirmation;
  }

  unsubscribe(id: string): void {
    for (const [kind, { subscribers, channel }] of this.#streams) {
      if (!subscribers.delete(id) || subscribers.size > 0) continue;
      this.#streams.delete(kind);
      channel.close();
    }
  }

  #start(kind: Interest['kind'], open: (listener: Listener) => Channel): Stream {
    const channel = open({
      notify: (event) => this.#deliver(kind, stream, event),
      lost: () => {
        this.#streams.delete(kind);
        for (const listener of new Set([...stream.subscribers.values()].map((one) => one.listener))) listener.lost();
      },
    });
    const confirmation = channel.call({ id: null, method: 'eth_subscribe', params: [...STREAMS[kind]] });
    const stream: Stream = { channel, confirmation, subscribers: new Map() };
    this.#streams.set(kind, stream);
    return stream;
  }

  #deliver(kind: Interest['kind'], stream: Stream, event: Buffer): void {
    if (event.length > SMALL_BYTES) noteLargeMessage(event.length);
    const result = (JSON.parse(String(event)) as { params: { result: unknown } }).params.result;
    const log = result as Log;
    if (kind === 'logs') stream.latestBlock = log.blockNumber;
    let rest: SharedBytes | undefined;
    for (const { opening, listener, criteria, skippedBlock } of stream.subscribers.values()) {
      if (criteria !== undefined && !matchesLog(criteria, log)) continue;
      if (skippedBlock !== undefined && skippedBlock === log.blockNumber) continue;
      rest ??= new SharedBytes(Buffer.from(`"result":${JSON.stringify(result)}}}\n`), this.#pool);
      if (rest.bytes.length > COPIED_BYTES) listener.notify(opening, rest);
      else listener.notify(Buffer.concat([opening, rest.bytes]));
    }
  }
}
