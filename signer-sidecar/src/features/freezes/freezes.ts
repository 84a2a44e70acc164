/**
 * Enforces freezes without a query per signature. A gateway relies on "not frozen" for LEASE_MS after it began to read
 * it, and a freeze returns only after every such reading has expired and the account's current batch has ended.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Queries, Store } from '../../adapters/store/store.ts';
import { accountFrozen, throwDatabaseError } from '../../base/errors.ts';
import type { Account } from '../accounts/accounts.ts';
import { type StopRecovery, UnrestoredServerError } from './recovery.ts';
import { awaitAccountLock, type Freeze, readFreezesOnServer } from './rows.ts';

const LEASE_MS = 250;

export class Freezes {
  readonly #store: Store;
  readonly #assertMaySign: ((account: Account) => void) | undefined;
  readonly #recovery: StopRecovery | undefined;
  #latest: { at: number; frozen: ReadonlyMap<string, Freeze> } = { at: Number.NEGATIVE_INFINITY, frozen: new Map() };
  #expiredAt = Number.NEGATIVE_INFINITY;
  /** The running read outside a transaction. Concurrent requests wait for it instead of each sending a query. */
  #sharedRead: Promise<unknown> | undefined;

  /**
   * @param assertMaySign stops an account for another reason, wherever a freeze would
   * @param recovery absent for the embedded database, which has no failover
   */
  constructor(store: Store, assertMaySign?: (account: Account) => void, recovery?: StopRecovery) {
    this.#recovery = recovery;
    this.#assertMaySign = assertMaySign;
    this.#store = store;
  }

  /**
   * @param queries the caller's open database transaction, whose errors are passed on unchanged
   * @throws RpcError account_frozen, or if the database is unavailable
   */
  async check(account: Account, queries?: Queries): Promise<void> {
    const { name, address } = account;
    this.#assertMaySign?.(account);
    const freeze = await this.#find(address, queries);
    if (freeze !== undefined) throw accountFrozen(name, freeze.since);
  }

  /**
   * Waits a few seconds until the database server has all stops that a failover lost. It takes the lease for `check`,
   * and so adds no query to a signature.
   * @throws RpcError database_unavailable
   */
  async awaitRestored(): Promise<void> {
    if (this.#recovery === undefined || performance.now() - this.#latest.at < LEASE_MS) return;
    try {
      await (this.#sharedRead ?? this.#readShared());
    } catch (error) {
      const { cause } = error as Error;
      if (!(cause instanceof UnrestoredServerError)) throw error;
      await this.#recovery.awaitRestored(cause.server);
    }
  }

  /**
   * Whether users' transactions must not be sent now: the account is frozen, or the database cannot confirm that it is not.
   * @param readAt when the caller began to read that the account is not frozen, in milliseconds of performance.now()
   */
  async stopsSending(address: string, readAt = Number.NEGATIVE_INFINITY): Promise<boolean> {
    if (performance.now() - readAt < LEASE_MS) return false;
    return this.#find(address).then(Boolean, () => true);
  }

  /** Whether the latest read found the account frozen. */
  wasFrozen(address: string): boolean {
    return this.#latest.frozen.has(address);
  }

  async #find(address: string, queries?: Queries): Promise<Freeze | undefined> {
    if (this.#hasLease(address)) return undefined;
    // A caller in a transaction must not wait for a read that needs another connection of the same pool.
    if (queries === undefined && this.#sharedRead !== undefined) {
      await this.#sharedRead;
      if (this.#hasLease(address)) return undefined;
    }
    const frozen = await (queries === undefined ? this.#readShared() : this.#read(queries));
    return frozen.get(address);
  }

  #hasLease(address: string): boolean {
    const { at, frozen } = this.#latest;
    return at >= this.#expiredAt && performance.now() - at < LEASE_MS && !frozen.has(address);
  }

  async #readShared(): Promise<ReadonlyMap<string, Freeze>> {
    const read = this.#read(this.#store).catch(throwDatabaseError);
    this.#sharedRead = read;
    try {
      return await read;
    } finally {
      if (this.#sharedRead === read) this.#sharedRead = undefined;
    }
  }

  async #read(queries: Queries): Promise<ReadonlyMap<string, Freeze>> {
    const at = performance.now();
    const { frozen, server } = await readFreezesOnServer(queries);
    this.#recovery?.assertRestored(server);
    if (at > this.#latest.at) this.#latest = { at, frozen };
    return frozen;
  }

  /** Makes the next check read the database. */
  expireLease(): void {
    this.#expiredAt = performance.now();
  }

  /** Waits until a committed freeze is in force at every gateway. The second lease is a margin for clock rates. */
  async settle(...accounts: readonly Account[]): Promise<void> {
    await sleep(2 * LEASE_MS);
    for (const { address } of accounts) await awaitAccountLock(this.#store, address);
  }
}
