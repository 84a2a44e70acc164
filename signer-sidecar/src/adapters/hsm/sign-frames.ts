import type { HsmSignature } from './types.ts';
import { FRAME_SIGN, RecordBatch, SIGN_RECORD, SIGNED_RECORD } from './wire.ts';

/** Batches the digests of one event loop iteration into one frame for the HSM process. */
export class SignFrames {
  readonly #records = new RecordBatch(FRAME_SIGN, SIGN_RECORD);
  readonly #write: (frame: Buffer) => void;
  #flushing = false;

  constructor(write: (frame: Buffer) => void) {
    this.#write = write;
  }

  /** `keyIndex` refers to the keys of the process's last `ready` message. `digest` is 32 bytes. */
  add(id: number, keyIndex: number, digest: Uint8Array): void {
    const { buffer, offset } = this.#records.add();
    buffer.writeUInt32BE(id, offset);
    buffer.writeUInt16BE(keyIndex, offset + 4);
    buffer.set(digest, offset + 6);
    if (this.#flushing) return;
    this.#flushing = true;
    setImmediate(() => {
      this.#flushing = false;
      this.flush();
    });
  }

  /** Sends the batch even if the process has logged out. The process then rejects each request. */
  flush(): void {
    if (this.#records.count > 0) this.#write(this.#records.take());
  }

  forget(): void {
    this.#records.take();
  }
}

export function readSigned(payload: Buffer, signed: (id: number, signature: HsmSignature) => void): void {
  for (let offset = 0; offset + SIGNED_RECORD <= payload.length; offset += SIGNED_RECORD) {
    const hex = payload.toString('hex', offset + 4, offset + 68);
    signed(payload.readUInt32BE(offset), {
      r: `0x${hex.slice(0, 64)}`,
      s: `0x${hex.slice(64)}`,
      yParity: payload[offset + 68] === 1 ? 1 : 0,
    });
  }
}
