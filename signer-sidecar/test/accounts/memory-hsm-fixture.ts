import { computeAddress, SigningKey } from 'ethers';
import type { HsmClient } from '../../src/adapters/hsm/types.ts';
import type { Account } from '../../src/features/accounts/accounts.ts';

/** Disables scheduled audit checkpoints, for tests that count signatures. */
export const noCheckpoints = { firstEntries: 1e9, everyEntries: 1e9, everySeconds: 1e9, pollMs: 1e6 };

/** An HSM test double with one in-memory key, for tests of nonces and crashes. */
export class MemoryHsm implements HsmClient {
  readonly account: Account;
  readonly #key: SigningKey;
  signed = 0;
  /** If set, awaited before each signature. It may throw. */
  before: ((digest: Uint8Array) => Promise<void>) | undefined;

  /** @param seed determines the key */
  constructor(seed: number) {
    this.#key = new SigningKey(`0x${(BigInt(seed) + 1n).toString(16).padStart(64, '5')}`);
    this.account = { name: 'default', address: computeAddress(this.#key).toLowerCase(), keyId: '01' };
  }

  keys() {
    const attributes = {
      sensitive: true,
      extractable: false,
      alwaysSensitive: true,
      neverExtractable: true,
      local: true,
      sign: true,
      derive: false,
      modifiable: false,
      signOnly: true,
    };
    const publicKey = this.#key.publicKey as `0x04${string}`;
    return [{ id: '01', label: 'default', address: computeAddress(this.#key), publicKey, attributes }];
  }

  ready(): boolean {
    return true;
  }

  lastError() {
    return undefined;
  }

  async sign(_keyId: string, digest: Uint8Array) {
    await this.before?.(digest);
    this.signed += 1;
    const { r, s, yParity } = this.#key.sign(digest);
    return { r: r as `0x${string}`, s: s as `0x${string}`, yParity };
  }

  async stop(): Promise<void> {}
}
