/** Sends HTTP responses. Each stays charged to the gateway's memory budget until the client has read it. */
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { Logger } from 'pino';
import { type Charge, CLIENT_GRACE_MS, type MemoryPool } from '../../base/memory-pool.ts';

/** Bytes written at a time, so that the client's reading progress is visible. */
const PART_BYTES = 65_536;

/** A client that reads nothing for this long is disconnected. */
export const IDLE_MS = 60_000;

export interface Reader {
  /** `identityKey`; undefined for another gateway. */
  user: string | undefined;
  /** Whether the request may have changed state, so that the client cannot simply repeat it. */
  hasSent: boolean;
}

/** A client that keeps reading has this many grace periods for one message. */
const PERIODS = 6;

/**
 * Returns the time from which an unread message may be evicted for another user.
 * @param readAt when the client last read a part, on the clock of `queuedAt`
 */
export function overdueAt({ hasSent }: Reader, queuedAt: number, readAt: number): number {
  const graceMs = hasSent ? IDLE_MS : CLIENT_GRACE_MS;
  return Math.min(Math.max(queuedAt, readAt) + graceMs, queuedAt + PERIODS * graceMs);
}

export class UnreadResponses {
  readonly #bySocket = new WeakMap<Socket, Set<Charge>>();
  readonly #pool: MemoryPool;
  readonly #log: Logger;
  readonly #idleMs: number;

  constructor(pool: MemoryPool, log: Logger, idleMs: number = IDLE_MS) {
    this.#pool = pool;
    this.#log = log;
    this.#idleMs = idleMs;
  }

  /** Sends a body as fast as the client reads it. Never refuses, because its memory is already reserved. */
  send(response: ServerResponse, parts: Buffer[], reader: Reader): void {
    const { socket } = response.req;
    // An aborted request has no socket.
    if (!socket || socket.destroyed) return;
    const charges = this.#chargesOf(socket);
    const charge = this.#pool.open(reader.user);
    const done = () => {
      charges.delete(charge);
      charge.release();
    };
    const cutOff = () => {
      this.#log.warn({ bytes: charge.bytes }, 'disconnected a client that did not read its response in time');
      for (const one of charges) one.release();
      socket.destroy();
    };
    const queuedAt = performance.now();
    let readAt = queuedAt;
    function* taken(): Generator<Buffer> {
      for (const part of parts) {
        yield part;
        readAt = performance.now();
      }
    }
    charges.add(charge);
    charge.force(lengthOf(parts));
    charge.setEviction({ evict: cutOff, overdueAt: () => overdueAt(reader, queuedAt, readAt) });
    response.setTimeout(this.#idleMs, cutOff);
    if (parts.length === 1) response.end(parts[0], done);
    else pipeline(Readable.from(taken()), response).then(done, done);
  }

  #chargesOf(socket: Socket): Set<Charge> {
    const known = this.#bySocket.get(socket);
    if (known !== undefined) return known;
    const charges = new Set<Charge>();
    // A pipelined response that is still queued gets no close event when its connection closes.
    socket.once('close', () => {
      for (const charge of charges) charge.release();
    });
    this.#bySocket.set(socket, charges);
    return charges;
  }
}

/** Splits a body into at least one part of at most `PART_BYTES`. */
export function partsOf(body: string | Buffer[]): Buffer[] {
  const parts: Buffer[] = [];
  for (const bytes of typeof body === 'string' ? [Buffer.from(body)] : body) {
    for (let at = 0; at === 0 || at < bytes.length; at += PART_BYTES) parts.push(bytes.subarray(at, at + PART_BYTES));
  }
  return parts;
}

export function lengthOf(parts: Buffer[]): number {
  return parts.reduce((bytes, { length }) => bytes + length, 0);
}
