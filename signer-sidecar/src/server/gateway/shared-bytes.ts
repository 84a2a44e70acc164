import type { Charge, MemoryPool } from '../../base/memory-pool.ts';

/** A buffer that waits for several clients. Each client's user is charged for it, but the pool counts it once. */
export class SharedBytes {
  readonly bytes: Buffer;
  /** A negative charge that offsets all holders but one. */
  readonly #credit: Charge;
  #holders = 0;

  constructor(bytes: Buffer, pool: MemoryPool) {
    this.bytes = bytes;
    this.#credit = pool.open(undefined);
  }

  /** Must be called before the holder charges the bytes. Returns how many of them others already hold. */
  hold(): number {
    const shared = this.#holders > 0 ? this.bytes.length : 0;
    this.#holders += 1;
    this.#credit.force(-shared);
    return shared;
  }

  release(): void {
    this.#holders -= 1;
    if (this.#holders > 0) this.#credit.force(this.bytes.length);
  }
}
