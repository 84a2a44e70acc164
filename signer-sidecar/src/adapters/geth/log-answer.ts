import { type RpcError, upstreamUnavailable } from '../../base/errors.ts';
import type { RpcId } from '../../base/jsonrpc.ts';
import type { Meter, MeteredRead } from '../../base/response-budget.ts';
import { Spool } from '../../base/spool.ts';
import { escaped } from './post.ts';

const opening = (id: RpcId): Buffer => escaped(`{"jsonrpc":"2.0","id":${JSON.stringify(id)},"result":[`);
const CLOSING = Buffer.from(']}\n');
const COMMA = Buffer.from(',');
/** Pieces are requested with the ID 1. */
const PIECE_OPENING = opening(1);

/** Joins the responses to the pieces of one eth_getLogs without parsing them. The owner must call `finish` or `discard`. */
export class LogAnswer {
  /** Size of the logs so far. */
  bytes = 0;
  /** The node's error for a piece, which replaces the answer. */
  error: object | undefined;
  readonly #id: RpcId;
  readonly #spool = new Spool();
  /** One read for all pieces, so that the answer is limited and evicted like a single response. */
  readonly #reading: MeteredRead;
  #refusal: RpcError | undefined;

  constructor(id: RpcId, meter: Meter) {
    this.#id = id;
    this.#reading = meter((error) => {
      this.#refusal = error;
      this.#spool.discard();
    });
    const start = opening(id);
    this.#spool.add(start);
    this.#charge(start.length + CLOSING.length);
  }

  /** Charges a piece while it arrives, except for its envelope. */
  readonly meter: Meter = () => {
    let envelope = PIECE_OPENING.length + CLOSING.length;
    const add = (bytes: number): RpcError | undefined => {
      const skipped = Math.min(envelope, bytes);
      envelope -= skipped;
      return this.#charge(bytes - skipped);
    };
    return { add, end: () => undefined };
  };

  /** Copies the logs of a piece's response. Throws RpcError. */
  append(response: Buffer): void {
    const logs = this.#logsOf(response);
    if (logs.length === 0) return;
    if (this.bytes > 0) {
      this.#charge(COMMA.length);
      this.#spool.add(COMMA);
    }
    this.throwIfRefused();
    this.#spool.copy(logs);
    this.bytes += logs.length;
  }

  throwIfRefused(): void {
    if (this.#refusal !== undefined) throw this.#refusal;
  }

  /** Returns the text that geth would have sent for the whole range. Throws RpcError. */
  finish(): string {
    this.throwIfRefused();
    if (this.error !== undefined) {
      this.discard();
      return JSON.stringify({ jsonrpc: '2.0', id: this.#id, error: this.error });
    }
    this.#reading.end(true);
    this.#spool.add(CLOSING);
    return this.#spool.take(String);
  }

  discard(): void {
    this.#reading.end(false);
    this.#spool.discard();
  }

  #charge(bytes: number): RpcError | undefined {
    if (bytes > 0) this.#refusal ??= this.#reading.add(bytes);
    return this.#refusal;
  }

  #logsOf(response: Buffer): Buffer {
    const [start, end] = [PIECE_OPENING.length, -CLOSING.length];
    if (PIECE_OPENING.equals(response.subarray(0, start)) && CLOSING.equals(response.subarray(end))) {
      return response.subarray(start, end);
    }
    const { result, error } = JSON.parse(String(response)) as { result?: unknown; error?: object };
    if (Array.isArray(result)) return Buffer.from(JSON.stringify(result).slice(1, -1));
    if (error === undefined) throw upstreamUnavailable(new Error('geth returned an invalid response to eth_getLogs'));
    this.error = error;
    return Buffer.alloc(0);
  }
}
