/**
 * Collects the chunks of a message. A large message is copied into a resizable buffer, whose memory returns to the OS
 * without a garbage collection.
 */
import { noteLargeMessage } from './garbage.ts';

/** Up to this size, the chunks themselves are kept. */
const CHUNKED_BYTES = 256 * 1024;

/** Reserves address space only. Larger than every message limit. */
const MAX_BYTES = 128 * 1024 * 1024;

export class Spool {
  #chunks: Buffer[] = [];
  #length = 0;
  #large: ArrayBuffer | undefined;

  add(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#length += chunk.length;
    if (this.#length <= CHUNKED_BYTES) return;
    this.#large ??= new ArrayBuffer(0, { maxByteLength: MAX_BYTES });
    let at = this.#large.byteLength;
    this.#large.resize(this.#length);
    for (const one of this.#chunks.splice(0)) {
      new Uint8Array(this.#large, at, one.length).set(one);
      at += one.length;
    }
  }

  /** Like `add`, for bytes that the caller frees. */
  copy(chunk: Buffer): void {
    this.add(chunk.length > CHUNKED_BYTES ? chunk : Buffer.from(chunk));
  }

  /** Decodes the message and frees it. `decode` must not keep the bytes. */
  take(decode: (bytes: Buffer) => string): string {
    try {
      if (this.#large === undefined)
        return decode(this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks));
      noteLargeMessage(this.#length);
      return decode(Buffer.from(this.#large, 0, this.#length));
    } finally {
      this.discard();
    }
  }

  discard(): void {
    this.#large?.resize(0);
    this.#large = undefined;
    this.#chunks = [];
    this.#length = 0;
  }
}
