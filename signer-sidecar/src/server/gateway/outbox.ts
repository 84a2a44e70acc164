/** Messages on their way to one WebSocket client, in order. Each stays charged to the gateway's memory until it has been read. */
import type { WebSocket } from 'ws';
import { MAX_ANSWER_BYTES } from '../../adapters/geth/answer-budget.ts';
import type { Charge, MemoryPool } from '../../base/memory-pool.ts';
import { graceMs, IDLE_MS, type Reader } from './unread.ts';

/** Bytes in the socket at a time. TLS copies what it is given, and a ping must not wait behind a large message. */
const WINDOW_BYTES = 256 * 1024;

/** Roughly what the objects of a queued message take. */
const MESSAGE_BYTES = 256;

interface Message {
  readonly bytes: Buffer;
  readonly charge: Charge;
  readonly queuedAt: number;
  readonly onSent: (() => void) | undefined;
  sent: number;
  next: Message | undefined;
}

export class Outbox {
  readonly #client: WebSocket;
  /** Two charges, so that an event behind a large answer still counts as small. */
  readonly #answers: Charge;
  readonly #events: Charge;
  readonly #idle: NodeJS.Timeout;
  #first: Message | undefined;
  #last: Message | undefined;
  #inSocket = 0;
  #window = WINDOW_BYTES;

  constructor(client: WebSocket, pool: MemoryPool, reader: Reader, idleMs: number = IDLE_MS) {
    this.#client = client;
    this.#answers = pool.open(reader.user);
    this.#events = pool.open(reader.user);
    const overdueAt = () => (this.#first?.queuedAt ?? Number.POSITIVE_INFINITY) + graceMs(reader);
    for (const charge of [this.#answers, this.#events]) charge.setEviction({ evict: () => this.#cutOff(), overdueAt });
    this.#idle = setTimeout(() => this.#inSocket > 0 && this.#cutOff(), idleMs);
    client.on('close', () => this.#drop());
  }

  /** Whether messages wait because the client has not read earlier ones. */
  get isBehind(): boolean {
    return this.#first !== undefined;
  }

  /** Never refuses: the room was taken while the answer was read. */
  answer(text: string, onSent: () => void): void {
    if (this.#client.readyState !== this.#client.OPEN) return;
    const bytes = Buffer.from(text);
    this.#answers.force(bytes.length + MESSAGE_BYTES);
    this.#queue(bytes, this.#answers, onSent);
  }

  /** @returns `backlog` if the client has too many unread events, `memory` if the gateway has no room */
  event(bytes: Buffer): 'queued' | 'backlog' | 'memory' {
    if (this.#client.readyState !== this.#client.OPEN) return 'queued';
    if (this.#events.bytes + bytes.length > MAX_ANSWER_BYTES) return 'backlog';
    if (!this.#events.take(bytes.length + MESSAGE_BYTES)) return 'memory';
    this.#queue(bytes, this.#events, undefined);
    return 'queued';
  }

  /** Hands everything to the socket, so that a close frame follows it. */
  flush(): void {
    this.#window = Number.POSITIVE_INFINITY;
    this.#pump();
  }

  #queue(bytes: Buffer, charge: Charge, onSent: (() => void) | undefined): void {
    const message: Message = { bytes, charge, onSent, queuedAt: performance.now(), sent: 0, next: undefined };
    if (this.#last === undefined) this.#first = message;
    else this.#last.next = message;
    this.#last = message;
    if (this.#inSocket === 0) this.#idle.refresh();
    this.#pump();
  }

  #pump(): void {
    while (this.#first !== undefined && this.#inSocket < this.#window) {
      const message = this.#first;
      const part = message.bytes.subarray(message.sent, message.sent + WINDOW_BYTES);
      message.sent += part.length;
      const fin = message.sent === message.bytes.length;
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
    this.#idle.refresh();
    completed?.charge.give(completed.bytes.length + MESSAGE_BYTES);
    completed?.onSent?.();
    this.#pump();
  }

  #cutOff(): void {
    this.#drop();
    this.#client.terminate();
  }

  #drop(): void {
    clearTimeout(this.#idle);
    this.#first = undefined;
    this.#last = undefined;
    this.#answers.release();
    this.#events.release();
  }
}
