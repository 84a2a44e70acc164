/** Checks of daily limits, funds and references. They run under the account's lock, so that all gateways decide consistently. */

import type { Transaction } from '../../adapters/store/store.ts';
import { referenceConflict } from '../../base/errors.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import { approvalById } from '../approvals/rows.ts';
import { transactionById } from '../payments/history-rows.ts';
import { approvalWithReference, paymentWithReference, unsavedWithReference } from '../payments/references.ts';
import { matchingTerms } from '../policies/disclosure.ts';
import { DaySpending } from '../policies/spending.ts';
import type { TransactionRecord } from '../transactions/rows.ts';
import { Funds } from './funds.ts';

/** An account within the database transaction that holds its lock. Runs queries only on demand. */
export class LockedAccount {
  readonly queries: Transaction;
  readonly spending: DaySpending;
  readonly funds: Funds;
  readonly #address: string;
  readonly #records = new Map<string, TransactionRecord>();

  /** @param address the account, whose row in `nonces` is locked */
  constructor(queries: Transaction, address: string) {
    this.queries = queries;
    this.#address = address;
    this.spending = new DaySpending(queries, address);
    this.funds = new Funds(queries, address);
  }

  /** @throws RpcError if another payment or approval request of the account has the transfer's reference */
  async checkReference(intent: TransactionIntent, nonce?: number): Promise<void> {
    const { reference, approval } = intent;
    if (reference === undefined) return;
    const unsaved = [...this.#records].map(([id, { payment }]) => ({ id, reference: payment?.reference }));
    const transactionId =
      (await unsavedWithReference(this.queries, unsaved, reference)) ??
      (await paymentWithReference(this.queries, this.#address, reference, nonce));
    if (transactionId !== undefined) {
      const holder =
        this.#records.get(transactionId)?.payment ?? (await transactionById(this.queries, transactionId))!.transaction;
      throw referenceConflict({ transactionId }, matchingTerms(intent, holder));
    }
    const approvalId = await approvalWithReference(this.queries, this.#address, reference, approval?.id);
    if (approvalId === undefined) return;
    const holder = (await approvalById(this.queries, approvalId))!;
    throw referenceConflict({ approvalId }, matchingTerms(intent, { ...holder, amount: String(holder.amount) }));
  }

  /** Sets what is stored with transaction `id` if it is signed. */
  record(id: string, record: Omit<TransactionRecord, 'charges'>): void {
    this.#records.set(id, { ...record, charges: this.spending.chargesOf(id) });
  }

  recordOf(id: string): TransactionRecord | undefined {
    return this.#records.get(id);
  }

  /** `signed` maps the ids of the signed transactions to their nonces. */
  async save(signed: ReadonlyMap<string, number>): Promise<void> {
    await this.spending.save(new Set(signed.keys()));
    await this.funds.save(signed);
  }
}

/**
 * Admits or refuses one request while its account is locked.
 * @param id the transaction's id
 * @returns the rules that allowed the request, for the audit entry
 * @throws RpcError, in which case nothing is signed and no nonce is used for this request
 */
export type Admission = (account: LockedAccount, id: string, nonce: number) => Promise<readonly string[]>;
