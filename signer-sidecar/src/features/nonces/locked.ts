/** Checks of daily limits and funds. They run under the account's lock, so that all gateways decide consistently. */
import { type ChainClient, chainNonce } from '../../adapters/geth/chain.ts';
import type { Store, Transaction } from '../../adapters/store/store.ts';
import type { Account } from '../accounts/accounts.ts';
import { lockLineage } from '../accounts/lineages.ts';
import { type AuditedStore, auditedChange, type RecordEntry } from '../audit/audited-change.ts';
import { DaySpending } from '../policies/spending.ts';
import { identicalTransactions, type UnnamedRequest } from '../transactions/identical-rows.ts';
import type { StoredTransaction, TransactionRecord } from '../transactions/rows.ts';
import { Funds } from './funds.ts';
import { areNewReferences } from './new-references.ts';
import { lockNonce } from './rows.ts';

/** An account within the database transaction that holds its lock. Runs queries only on demand. */
export class LockedAccount {
  readonly queries: Transaction;
  readonly spending: DaySpending;
  readonly funds: Funds;
  readonly address: string;
  /** The version of the confirmed rules, as read with the lock. */
  readonly rulesVersion: string | undefined;
  /** The records of the batch's admitted transactions, by id. */
  readonly records = new Map<string, TransactionRecord>();
  /** See `areNewReferences`. */
  readonly newReferences = new Set<string>();
  /** See `identicalTransactions`. */
  readonly identical = new Map<UnnamedRequest, StoredTransaction[]>();
  /** The ids of the batch's unnamed requests, by their user and content. */
  readonly unnamed = new Map<string, string>();
  readonly #reads = new Map<string, Promise<unknown>>();

  /** @param address the account, whose row in `nonces` is locked */
  constructor(queries: Transaction, address: string, rulesVersion?: string) {
    this.queries = queries;
    this.address = address;
    this.rulesVersion = rulesVersion;
    this.spending = new DaySpending(queries, address);
    this.funds = new Funds(queries, address);
  }

  /** @param references those of all requests of the batch */
  async findNewReferences(references: readonly string[]): Promise<void> {
    const areNew = await areNewReferences(this.queries, references);
    for (const [at, reference] of references.entries()) if (areNew[at]) this.newReferences.add(reference);
  }

  /** @param requests those of the whole batch */
  async findIdentical(requests: readonly UnnamedRequest[]): Promise<void> {
    const found = await identicalTransactions(this.queries, requests);
    for (const [at, request] of requests.entries()) this.identical.set(request, found[at]!);
  }

  /** Reads something once for all requests of the batch. */
  once<T>(name: string, read: () => Promise<T>): Promise<T> {
    if (!this.#reads.has(name)) this.#reads.set(name, read());
    return this.#reads.get(name) as Promise<T>;
  }

  /** Sets what is stored with transaction `id` if it is signed. */
  record(id: string, record: Omit<TransactionRecord, 'charges'>): void {
    this.records.set(id, { ...record, charges: this.spending.chargesOf(id) });
  }

  /** `signed` maps the ids of the signed transactions to their nonces. */
  async save(signed: ReadonlyMap<string, number>): Promise<void> {
    await this.spending.save(new Set(signed.keys()));
    await this.funds.save(signed);
  }
}

/** Like `auditedChange`, under the account's lock. Allocates no nonce. */
export async function lockedChange<T>(
  context: AuditedStore & { chain: ChainClient },
  { address }: Account,
  work: (locked: LockedAccount, record: RecordEntry) => Promise<T>,
): Promise<T> {
  // This may be the account's first use, so seed its nonce row from the chain.
  const seed = await chainNonce(context.chain, address);
  return auditedChange(context, async (queries, record) => {
    await lockNonce(queries, address, seed);
    return work(new LockedAccount(queries, address, await lockLineage(queries, address)), record);
  });
}

/** Returns the checks of a transfer without the account's lock, for reading only. */
export function unlockedAccount({ store }: { store: Store }, account: Account): LockedAccount {
  return new LockedAccount({ query: (...query) => store.query(...query), apart: store }, account.address);
}
