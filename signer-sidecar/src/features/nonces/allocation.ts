/** One request's part in a batch of the NonceAllocator, as steps that the request awaits in order. */

import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import type { SignedTransaction } from '../accounts/sign.ts';
import type { NonceAllocator, NonceRequest, StoredTransaction } from './nonces.ts';

/** A nonce and the rules that admitted the request, or the transaction that already has its idempotency key. */
type Reserved = { nonce: number; rules: readonly string[] } | { earlier: StoredTransaction };
type Sign = () => Promise<SignedTransaction>;

/**
 * The allocator does each step for the whole batch, and a method resolves when its step is done for this request. A failed step rejects
 * with the error of `allocate`, after the database transaction has ended.
 *
 * The batch holds the account's lock while it waits for the next call. Declare an allocation with `using`, and await nothing else
 * between `nonce` and `store`.
 */
export class Allocation implements Disposable {
  readonly #reserved = Promise.withResolvers<Reserved>();
  readonly #entry = Promise.withResolvers<AuditEntry | undefined>();
  readonly #audited = Promise.withResolvers<void>();
  readonly #sign = Promise.withResolvers<Sign | undefined>();
  readonly #signed = Promise.withResolvers<void>();
  readonly #stored: Promise<StoredTransaction>;

  /** Queues the request for the account's next batch. */
  constructor(allocator: NonceAllocator, address: string, request: Omit<NonceRequest, 'prepare'>) {
    this.#stored = allocator.allocate(address, {
      ...request,
      prepare: async (nonce, rules) => {
        this.#reserved.resolve({ nonce, rules });
        return { entry: (await this.#entry.promise) ?? abandoned(), sign: () => this.#callHsm() };
      },
    });
    // The current step reports a failure. An abandoned allocation has no current step.
    this.#stored.catch(() => undefined);
  }

  nonce(): Promise<Reserved> {
    return Promise.race([this.#reserved.promise, this.#stored.then((earlier) => ({ earlier }))]);
  }

  /** Resolves when the entry is committed. */
  async audit(entry: AuditEntry): Promise<void> {
    this.#entry.resolve(entry);
    await Promise.race([this.#audited.promise, this.#stored]);
  }

  /** @param sign called a second time if the first call hangs */
  async sign(sign: Sign): Promise<void> {
    this.#sign.resolve(sign);
    await Promise.race([this.#signed.promise, this.#stored]);
  }

  /** Resolves when the signed transaction and the account's next nonce are committed. */
  store(): Promise<StoredTransaction> {
    return this.#stored;
  }

  /** Fails the steps that were not called, so that the batch releases the lock. */
  [Symbol.dispose](): void {
    this.#entry.resolve(undefined);
    this.#sign.resolve(undefined);
  }

  /** The allocator calls this only after it has committed the audit entries. */
  async #callHsm(): Promise<SignedTransaction> {
    this.#audited.resolve();
    const sign = (await this.#sign.promise) ?? abandoned();
    const signed = await sign();
    this.#signed.resolve();
    return signed;
  }
}

function abandoned(): never {
  throw new Error('a request was aborted before its transaction was signed');
}
