/** Ordered queue of messages to one WebSocket client. Each stays charged to the memory budget until it is read. */
import type { WebSocket } from 'ws';
import type { Charge, MemoryPool } from '../../base/memory-pool.ts';
import { MAX_RESPONSE_BYTES } from '../../base/response-budget.ts';
import type { Body } from './dispatch.ts';
import type { SharedBytes } from './shared-bytes.ts';
import { IDLE_MS, lengthOf, overdueAt, partsOf, type Reader } from './unread.ts';

/** Maximum bytes handed to the socket at a time. TLS copies them, and a ping must not wait behind a large message. */
const WINDOW_BYTES = 256 * 1024;

/** Estimated memory overhead of a queued message. */
const MESSAGE_BYTES = 256;

interface Message {
  /** The parts that are not in the socket yet. Each becomes a fragment. */
  readonly parts: Buffer[];
  readonly cost: number;
  readonly charge: Charge;
  readonly queuedAt: number;
  readonly onSent: (() => void) | undefined;
  next: Message | undefined;
}

export class Outbox {
  readonly #client: WebSocket;
  /** Separate charges, so that an event behind a large response still counts as small. */
  readonly #responses: Charge;
  readonly #events: Charge;
  readonly #idle: NodeJS.Timeout;
  /** The shared parts of unread events, in queue order. */
  readonly #shared: SharedBytes[] = [];
  #first: Message | undefined;
  #last: Message | undefined;
  #inSocket = 0;
  #readAt = 0;
  #window = WINDOW_BYTES;

  constructor(client: WebSocket, pool: MemoryPool, reader: Reader, idleMs: number = IDLE_MS) {
    this.#client = client;
    this.#responses = pool.open(reader.user);
    this.#events = pool.open(reader.user);
    const eviction = {
      evict: () => this.#cutOff(),
      overdueAt: () => overdueAt(reader, this.#first?.queuedAt ?? Number.POSITIVE_INFINITY, this.#readAt),
    };
    for (const charge of [this.#responses, this.#events]) charge.setEviction(eviction);
    this.#idle = setTimeout(() => this.#inSocket > 0 && this.#cutOff(), idleMs);
    client.on('close', () => this.#drop());
  }

  /** Whether messages wait because the client has not read earlier ones. */
  get isBehind(): boolean {
    return this.#first !== undefined;
  }

  /** Queues a response. Never refuses, because its memory was reserved while it was read from the node. */
  respond(body: Body, onSent: () => void): void {
    if (this.#client.readyState !== this.#client.OPEN) return;
    const parts = partsOf(body);
    this.#responses.force(lengthOf(parts) + MESSAGE_BYTES);
    this.#queue(parts, this.#responses, onSent);
  }

  /** @returns `backlog` if the client has too many unread events, `memory` if the memory budget is exhausted */
  event(bytes: Buffer, rest?: SharedBytes): 'queued' | 'backlog' | 'memory' {
    if (this.#client.readyState !== this.#client.OPEN) return 'queued';
    const parts = partsOf(rest === undefined ? [bytes] : [bytes, rest.bytes]);
    if (this.#events.bytes + lengthOf(parts) > MAX_RESPONSE_BYTES) return 'backlog';
    const shared = rest?.hold();
    if (!this.#events.take(lengthOf(parts) + MESSAGE_BYTES, shared)) {
      rest?.release();
      return 'memory';
    }
    if (rest !== undefined) this.#shared.push(rest);
    this.#queue(parts, this.#events, rest && (() => this.#shared.shift()?.release()));
    return 'queued';
  }

  /** Hands everything to the socket, so that a close frame follows it. */
  flush(): void {
    this.#window = Number.POSITIVE_INFINITY;
    this.#pump();
  }

  #queue(parts: Buffer[], charge: Charge, onSent: (() => void) | undefined): void {
    const cost = lengthOf(parts) + MESSAGE_BYTES;
    const message: Message = { parts, cost, charge, onSent, queuedAt: performance.now(), next: undefined };
    if (this.#last === undefined) this.#first = message;
    else this.#last.next = message;
    this.#last = message;
    if (this.#inSocket === 0) this.#idle.refresh();
    this.#pump();
  }

  #pump(): void {
    while (this.#first !== undefined && this.#inSocket < this.#window) {
      const message = this.#first;
      const part = message.parts.shift()!;
      const fin = message.parts.length === 0;
      if (fin) this.#first = message.next;
      if (this.#first === undefined) this.#last = undefined;
      this.#inSocket += part.length;
      this.#client.send(part, { binary: false, fin }, (error) => {
        if (!error) this.#written(part.length, fin ? message : undefined);
      });
    }
  }

  #written(bytes: number, completed: Message | undefined): void {
    this.#inSocket -= bytes;
    this.#readAt = performance.now();
    this.#idle.refresh();
    completed?.charge.give(completed.cost);
    completed?.onSent?.();
    // Writes finish within one turn of the event loop while the kernel has room, which is megabytes per subscriber.
    if (completed === undefined) setImmediate(() => this.#pump());
    else this.#pump();
  }

  #cutOff(): void {
    this.#drop();
    this.#client.terminate();
  }

  #drop(): void {
    clearTimeout(this.#idle);
    this.#first = undefined;
    this.#last = undefined;
    this.#responses.release();
    this.#events.release();
    for (const rest of this.#shared.splice(0)) rest.release();
  }
}
