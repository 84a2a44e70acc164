import type { Module, Slot } from 'graphene-pk11';
import { fromPkcs11 } from './errors.ts';
import { findSlot, openModule, reinitialize } from './module.ts';
import { unpackSoftHsm } from './softhsm.ts';
import type { HsmOptions } from './types.ts';

/** Search attempts before the process gives up. The supervisor starts another process later. */
const TOKEN_ATTEMPTS = 6;

export class TokenSlot {
  readonly #options: HsmOptions;
  #module: Module | undefined;
  #slot: Slot | undefined;

  constructor(options: HsmOptions) {
    this.#options = options;
  }

  get token(): { label: string; serial: string } {
    return { label: this.#options.tokenLabel, serial: this.#options.tokenSerial };
  }

  /** Requires `open`. */
  get slot(): Slot {
    return this.#slot!;
  }

  /**
   * Initialises the module and finds the token, without a PIN. SoftHSM reads its files when it is initialised, so another packed token
   * needs another call.
   * @param archive SoftHSM: the packed token whose PIN applies; undefined: the mounted one
   * @throws HsmError
   */
  async open(archive?: Buffer): Promise<void> {
    const { softhsm, modulePath } = this.#options;
    this.close();
    if (softhsm !== undefined) await unpackSoftHsm(softhsm.archiveFile, softhsm.directory, archive);
    this.#module = openModule(modulePath);
    this.#slot = await findSlot(this.#module, this.token, TOKEN_ATTEMPTS);
  }

  /** Prepares the module for another user's login. See `reinitialize`. */
  async reset(): Promise<void> {
    this.#slot = undefined;
    reinitialize(this.#module!);
    this.#slot = await findSlot(this.#module!, this.token, TOKEN_ATTEMPTS);
  }

  /** @throws HsmError if the token is gone */
  checkPresent(): void {
    try {
      this.#slot?.getToken();
    } catch (error) {
      throw fromPkcs11(error, 'looking for the token');
    }
  }

  close(): void {
    this.#module?.finalize();
    this.#module = undefined;
    this.#slot = undefined;
  }
}
