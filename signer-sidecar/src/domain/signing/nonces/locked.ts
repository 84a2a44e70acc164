/**
 * What is decided, besides nonces, in the database transaction that holds an account's lock: sums of the day that policies bound,
 * and whether the account has what a transfer sends. Sidecars take the lock one after the other, so they decide as one.
 */

import type { Queries } from '../../../adapters/store/store.ts';
import { DaySpending } from '../../policies/spending.ts';
import { Funds } from './funds.ts';

/** One database transaction with an account's lock; costs no query unless somebody asks. */
export class LockedAccount {
  readonly spending: DaySpending;
  readonly funds: Funds;

  /** @param address of the account, whose row in `nonces` is locked */
  constructor(queries: Queries, address: string) {
    this.spending = new DaySpending(queries, address);
    this.funds = new Funds(queries, address);
  }

  /** Stores what was decided for those that are signed. @param signed ids of transactions, and their nonces */
  async save(signed: ReadonlyMap<string, number>): Promise<void> {
    await this.spending.save(new Set(signed.keys()));
    await this.funds.save(signed);
  }
}

/**
 * Decides for one request while its account is locked.
 * @param id of the transaction
 * @returns rules that allowed it, for the audit entry
 * @throws RpcError: then nothing is signed for this request, and no nonce used
 */
export type Admission = (account: LockedAccount, id: string, nonce: number) => Promise<readonly string[]>;
