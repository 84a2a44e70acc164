/**
 * Records the PINs that the token has refused, so that none is tried twice: tokens lock after a few wrong attempts.
 * Runs in the gateway, which gets only a `pinFingerprint` from the HSM process.
 */
export interface PinMemory {
  /**
   * Called before each login, and followed by `tried`.
   * @param brought whether a user just supplied the PIN. It is then tried even if refused before, because the token's
   * PIN may have been changed back and users' attempts are counted.
   * @returns whether the PIN may be tried
   * @throws Error if that cannot be determined now
   */
  mayTry(pin: string, brought: boolean): Promise<boolean>;
  /** Records the result of a login. A PIN that was not refused is forgotten. */
  tried(pin: string, refused: boolean): Promise<void>;
  /**
   * Extends the claim that `mayTry` gave, so that no other gateway tries the PIN during a slow login.
   * @returns false when the claim is gone because another gateway has reported a result
   */
  renew?(pin: string): Promise<boolean>;
}

export class LocalPinMemory implements PinMemory {
  readonly #refused = new Set<string>();

  async mayTry(pin: string, brought: boolean): Promise<boolean> {
    return brought || !this.#refused.has(pin);
  }

  async tried(pin: string, refused: boolean): Promise<void> {
    if (refused) this.#refused.add(pin);
    else this.#refused.delete(pin);
  }
}
