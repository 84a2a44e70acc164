/** One request's part in a batch of the NonceAllocator, as steps that the request awaits in order. */
import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import type { SignedTransaction } from '../accounts/sign.ts';
import type { NeedsApproval } from '../policies/authorizer.ts';
import type { StoredTransaction } from '../transactions/rows.ts';
import type { LockedAccount } from './locked.ts';
import type { NonceRequest } from './nonce-batch.ts';
import type { NonceAllocator } from './nonces.ts';

/** A nonce that is the request's if it passes the checks under the account's lock. `id` is that of its transaction. */
export interface Reserved {
  readonly nonce: number;
  readonly locked: LockedAccount;
  readonly id: string;
}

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
  readonly #entry = Promise.withResolvers<AuditEntry | NeedsApproval | undefined>();
  readonly #audited = Promise.withResolvers<void>();
  readonly #sign = Promise.withResolvers<Sign | undefined>();
  readonly #signed = Promise.withResolvers<void>();
  readonly #stored: Promise<StoredTransaction | NeedsApproval>;

  /** Queues the request for the account's next batch. */
  constructor(allocator: NonceAllocator, address: string, request: Omit<NonceRequest, 'prepare'>) {
    this.#stored = allocator.allocate(address, {
      ...request,
      prepare: async (nonce, locked, id) => {
        this.#reserved.resolve({ nonce, locked, id });
        const entry = (await this.#entry.promise) ?? abandoned();
        return 'needsApproval' in entry ? entry : { entry, sign: () => this.#callHsm() };
      },
    });
    // The current step reports a failure. An abandoned allocation has no current step.
    this.#stored.catch(() => undefined);
  }

  /** Resolves to the result of an earlier request instead, if that has the same idempotency key. */
  nonce(): Promise<Reserved | StoredTransaction | NeedsApproval> {
    return Promise.race([this.#reserved.promise, this.#stored]);
  }

  /** Awaits the checks under the account's lock. A request that does not pass them leaves the batch, and takes no nonce. */
  async check<Admitted extends object>(checks: Promise<Admitted | NeedsApproval>): Promise<Admitted | NeedsApproval> {
    // Without an audit entry, nothing is stored.
    const ended = this.#stored as Promise<NeedsApproval>;
    const result = await Promise.race([checks.catch(this.#entry.reject), ended]);
    if (result === undefined) return ended;
    if (!('needsApproval' in result)) return result;
    this.#entry.resolve(result);
    return ended;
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
    return this.#stored as Promise<StoredTransaction>;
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
