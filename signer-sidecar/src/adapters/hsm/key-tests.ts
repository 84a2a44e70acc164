/** Tests each account key once per login, so that users do not fund an account that cannot sign. */
import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import type { Logger } from 'pino';
import { HsmError, type HsmErrorCode } from './errors.ts';
import { TestDigests, type TestEntry } from './test-digests.ts';
import type { KeyTestResult } from './types.ts';

export interface TestedToken {
  sign(keyId: string, digest: Uint8Array): Promise<unknown>;
  /** Runs the health check. A success also resets the pool's count of consecutive failures. */
  isHealthy(): Promise<boolean>;
}

/** Failures that are unrelated to the key. */
const TRANSIENT: ReadonlySet<HsmErrorCode> = new Set([
  'HSM_UNAVAILABLE',
  'NO_SESSION',
  'HSM_TIMEOUT',
  'HSM_OVERLOADED',
  'SESSION_LOST',
] as const);

export class KeyTests {
  readonly #digests: ReadonlyMap<string, TestDigests>;
  readonly #token: TestedToken;
  readonly #log: Logger;
  readonly #results = new Map<string, KeyTestResult>();
  /** Keys that have signed since the last login. */
  readonly #passed = new Set<string>();
  readonly #running = new Set<string>();
  #queue: Promise<void> = Promise.resolve();

  /** @param keyIds CKA_IDs, hex in lower case */
  constructor(keyIds: readonly string[], testEntry: TestEntry | undefined, token: TestedToken, log: Logger) {
    this.#digests = new Map(keyIds.map((id) => [id, new TestDigests(testEntry, log)]));
    this.#token = token;
    this.#log = log;
  }

  /** The latest result, which outlasts a logout. Undefined before the first test. */
  result(keyId: string): KeyTestResult | undefined {
    return this.#results.get(keyId.toLowerCase());
  }

  loggedIn(): void {
    this.#passed.clear();
  }

  passed(keyId: string): void {
    this.#passed.add(keyId);
    this.#results.set(keyId, { kind: 'signs' });
  }

  failed(keyId: string, { code, message }: HsmError): void {
    if (this.result(keyId)?.kind !== 'fails') this.#log.error({ keyId, code, reason: message }, 'a key cannot sign');
    this.#passed.delete(keyId);
    this.#results.set(keyId, { kind: 'fails', problem: `${code}: ${message}` });
  }

  /** Records the keys that the token lacks, and tests the others that have not passed yet, one at a time. */
  run(keys: readonly HsmKey[]): void {
    for (const [id, digests] of this.#digests) {
      const key = keys.find((each) => each.id === id);
      if (key === undefined) this.failed(id, new HsmError('KEY_NOT_FOUND', `The token has no key with id ${id}.`));
      else if (!key.attributes.sign) this.failed(id, new HsmError('HSM_FAILURE', `Key ${id} lacks CKA_SIGN.`));
      else if (!this.#passed.has(id) && !this.#running.has(id)) {
        this.#running.add(id);
        this.#queue = this.#queue.then(() => this.#test(key, digests)).then(() => void this.#running.delete(id));
      }
    }
  }

  async #test(key: HsmKey, digests: TestDigests): Promise<void> {
    const digest = await digests.next(key);
    if (digest === undefined) return;
    try {
      await this.#token.sign(key.id, digest);
      this.passed(key.id);
    } catch (thrown) {
      const error = thrown as HsmError;
      if (!TRANSIENT.has(error.code) && (await this.#token.isHealthy())) this.failed(key.id, error);
    }
  }
}
