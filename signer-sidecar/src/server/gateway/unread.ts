/** Large answers on their way to clients. Each is in memory until it has been read, so there is a limit to all of them together. */
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { Logger } from 'pino';
import { MAX_ANSWER_BYTES } from '../../adapters/geth/upstream.ts';

/** A connection takes so much at a time, so that it is known whether the client reads. */
export const PART_BYTES = 65_536;

interface Unread {
  socket: Socket;
  user: string | undefined;
  bytes: number;
}

export class UnreadAnswers {
  readonly #answers = new Set<Unread>();
  readonly #log: Logger;
  readonly #maxBytes: number;
  readonly #idleMs: number;

  /**
   * @param options.maxBytes of all answers together
   * @param options.idleMs who takes nothing for so long is cut off
   */
  constructor(log: Logger, options: { maxBytes?: number; idleMs?: number } = {}) {
    this.#log = log;
    this.#maxBytes = options.maxBytes ?? 3 * MAX_ANSWER_BYTES;
    this.#idleMs = options.idleMs ?? 60_000;
  }

  /** Sends a body as fast as the client reads it. @param user whose it is; undefined: another door's */
  send(response: ServerResponse, body: Buffer, user: string | undefined): void {
    const { socket } = response.req;
    // a connection that was cut off has no socket any more
    if (!socket || socket.destroyed) return;
    const answer = { socket, user, bytes: body.length };
    const gone = () => {
      this.#answers.delete(answer);
      socket.off('close', gone);
    };
    // a response that waits for the one before it is not told that their connection has closed
    socket.once('close', gone);
    this.#answers.add(answer);
    response.setTimeout(this.#idleMs, () => this.#cutOff(answer));
    pipeline(Readable.from(parts(body)), response).then(gone, gone);
    this.#makeRoom();
  }

  /** Who has the most loses his newest answer: those before it come to their end. */
  #makeRoom(): void {
    let total = 0;
    for (const { bytes } of this.#answers) total += bytes;
    while (total > this.#maxBytes) {
      const held = new Map<string | undefined, number>();
      for (const { user, bytes } of this.#answers) held.set(user, (held.get(user) ?? 0) + bytes);
      const newest = [...this.#answers].reduce((most, answer) =>
        held.get(answer.user)! >= held.get(most.user)! ? answer : most,
      );
      total -= newest.bytes;
      this.#cutOff(newest);
    }
  }

  #cutOff(answer: Unread): void {
    this.#answers.delete(answer);
    answer.socket.destroy();
    this.#log.warn({ bytes: answer.bytes }, 'disconnected a client that did not read its response in time');
  }
}

function* parts(body: Buffer): Generator<Buffer> {
  for (let at = 0; at < body.length; at += PART_BYTES) yield body.subarray(at, at + PART_BYTES);
}
