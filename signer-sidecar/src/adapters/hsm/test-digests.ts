import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import type { Logger } from 'pino';
import type { HsmErrorCode } from './errors.ts';

/**
 * Writes an audit entry that determines the digests of a key's upcoming test signatures.
 * @returns the digests, each of which may be signed once with this key
 * @throws if the entry cannot be written now
 */
export type TestEntry = (key: HsmKey) => Promise<Buffer[]>;

/** Supplies digests for test signatures. Each is recorded in the audit log before it is signed. */
export class TestDigests {
  readonly #begin: TestEntry | undefined;
  readonly #log: Logger;
  #address = '';
  #digests: Buffer[] = [];
  #beginning: Promise<void> | undefined;
  #problem: { code: HsmErrorCode; message: string } | undefined;

  /** @param begin undefined disables test signatures */
  constructor(begin: TestEntry | undefined, log: Logger) {
    this.#begin = begin;
    this.#log = log;
  }

  get problem(): { code: HsmErrorCode; message: string } | undefined {
    return this.#problem;
  }

  /** @returns undefined while no audit entry can be written, in which case nothing may be signed */
  async next(key: HsmKey): Promise<Buffer | undefined> {
    if (this.#begin === undefined) return undefined;
    try {
      while (this.#address !== key.address || this.#digests.length === 0) {
        this.#beginning ??= this.#fill(this.#begin, key);
        await this.#beginning;
      }
    } catch (error) {
      const { message } = error as Error;
      if (this.#problem === undefined)
        this.#log.warn({ err: error }, 'skipping the test signature because its audit entry cannot be written');
      this.#problem = {
        code: 'NOT_TESTED',
        message: `Signing was not tested because the audit entry cannot be written: ${message}`,
      };
      return undefined;
    }
    this.#problem = undefined;
    return this.#digests.shift();
  }

  async #fill(begin: TestEntry, key: HsmKey): Promise<void> {
    try {
      this.#digests = await begin(key);
      this.#address = key.address;
    } finally {
      this.#beginning = undefined;
    }
  }
}
