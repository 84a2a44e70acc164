/** HTTP answers on their way to clients. Each stays charged to the gateway's memory until it has been read. */
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { Logger } from 'pino';
import { type Charge, CLIENT_GRACE_MS, type MemoryPool } from '../../base/memory-pool.ts';

/** A connection takes so much at a time, so that it is known whether the client reads. */
export const PART_BYTES = 65_536;

/** A client that reads nothing for this long is disconnected. */
export const IDLE_MS = 60_000;

/** Who gets an answer. */
export interface Reader {
  /** `identityKey`; undefined for another gateway. */
  user: string | undefined;
  /** The request may have changed something, so its answer cannot simply be requested again. */
  hasSent: boolean;
}

/** How long a client may take to read an answer before its room can go to another user. */
export function graceMs({ hasSent }: Reader): number {
  return hasSent ? IDLE_MS : CLIENT_GRACE_MS;
}

export class UnreadAnswers {
  readonly #bySocket = new WeakMap<Socket, Set<Charge>>();
  readonly #pool: MemoryPool;
  readonly #log: Logger;
  readonly #idleMs: number;

  constructor(pool: MemoryPool, log: Logger, idleMs: number = IDLE_MS) {
    this.#pool = pool;
    this.#log = log;
    this.#idleMs = idleMs;
  }

  /** Sends a body as fast as the client reads it. Never refuses: the room was taken while the answer was read. */
  send(response: ServerResponse, body: Buffer, reader: Reader): void {
    const { socket } = response.req;
    // a connection that was cut off has no socket any more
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
    const overdueAt = performance.now() + graceMs(reader);
    charges.add(charge);
    charge.force(body.length);
    charge.setEviction({ evict: cutOff, overdueAt: () => overdueAt });
    response.setTimeout(this.#idleMs, cutOff);
    if (body.length <= PART_BYTES) response.end(body, done);
    else pipeline(Readable.from(parts(body)), response).then(done, done);
  }

  #chargesOf(socket: Socket): Set<Charge> {
    const known = this.#bySocket.get(socket);
    if (known !== undefined) return known;
    const charges = new Set<Charge>();
    // a response that waits for the one before it is not told that their connection has closed
    socket.once('close', () => {
      for (const charge of charges) charge.release();
    });
    this.#bySocket.set(socket, charges);
    return charges;
  }
}

function* parts(body: Buffer): Generator<Buffer> {
  for (let at = 0; at < body.length; at += PART_BYTES) yield body.subarray(at, at + PART_BYTES);
}
