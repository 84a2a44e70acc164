/**
 * Checks that Tessera uses the TesseraNode's database (docs/adr/0062). The identity is the hash of a raw payload, so
 * every kind of database stores it, and every copy carries it.
 */
import type { DatabaseIdentity } from '@quorum-operator/common/contracts/signer-database.ts';
import { Expectation } from '../../features/database/expectation.ts';
import type { SendRequest } from './http-client.ts';
import type { Tessera } from './tessera.ts';

/** Below the 15 seconds that geth waits for a payload. */
const LOOKUP_TIMEOUT_MS = 10_000;
const NO_SUCH_PAYLOAD = /Message with hash .* was not found/;
/** Tessera found the payload, but its key has been removed since. */
const NO_SUCH_KEY = /not found when searching for private key/;

export class IdentityCheck {
  readonly #expectation: Expectation;
  readonly #q2t: SendRequest;
  readonly #tessera: Pick<Tessera, 'storeRaw'>;
  #polling: Promise<void> | undefined;
  #last: { readonly id: string; readonly isFound: boolean } | undefined;

  /** @param file path of database.json */
  constructor(file: string, q2t: SendRequest, tessera: Pick<Tessera, 'storeRaw'>) {
    this.#expectation = new Expectation(file);
    this.#q2t = q2t;
    this.#tessera = tessera;
  }

  /** The result of the last lookup. Undefined while no identity is expected, or Tessera has not answered. */
  get identity(): DatabaseIdentity | undefined {
    const last = this.#last;
    if (last === undefined || last.id !== this.#expected()?.id) return undefined;
    return last.isFound ? { state: 'serving', id: last.id } : { state: 'foreign' };
  }

  /** Whether Tessera may serve, by the last lookup. A full database cannot get its first identity, but serves reads. */
  get mayServe(): boolean {
    const expected = this.#expected();
    return expected !== undefined && (expected.id === undefined || this.identity?.state === 'serving');
  }

  /** Looks the identity up now. Resolves to false if the lookup fails. */
  async confirm(): Promise<boolean> {
    const expected = this.#expected();
    if (expected?.id === undefined) return expected !== undefined;
    const isFound = await this.#lookUp(expected.id).catch(() => undefined);
    if (isFound !== undefined) this.#last = { id: expected.id, isFound };
    return isFound === true;
  }

  /** Stores an identity if none is expected, and confirms the expected one. Concurrent callers share one run. */
  poll(): Promise<void> {
    this.#polling ??= this.#poll().finally(() => {
      this.#polling = undefined;
    });
    return this.#polling;
  }

  async #poll(): Promise<void> {
    const expected = this.#expected();
    if (expected !== undefined && expected.id === undefined) {
      const stored = await this.#tessera.storeRaw('database identity');
      if ('hash' in stored) this.#expectation.adopt(Buffer.from(stored.hash, 'base64').toString('base64url'));
    }
    await this.confirm();
  }

  /** Undefined while database.json is missing or invalid. */
  #expected(): { readonly id: string | undefined } | undefined {
    try {
      const expected = this.#expectation.read();
      return expected.file && expected;
    } catch {
      return undefined;
    }
  }

  async #lookUp(id: string): Promise<boolean | undefined> {
    const hash = encodeURIComponent(Buffer.from(id, 'base64url').toString('base64'));
    const { status, text } = await this.#q2t(`/transaction/${hash}?isRaw=true`, { timeoutMs: LOOKUP_TIMEOUT_MS });
    if (status === 200 || (status === 404 && NO_SUCH_KEY.test(text))) return true;
    return status === 404 && NO_SUCH_PAYLOAD.test(text) ? false : undefined;
  }
}
