/** Checks of daily limits and funds. They run under the account's lock, so that all gateways decide consistently. */

import type { Queries } from '../../../adapters/store/store.ts';
import { DaySpending } from '../../policies/spending.ts';
import { Funds } from './funds.ts';

/** An account within the database transaction that holds its lock. Runs queries only on demand. */
export class LockedAccount {
  readonly spending: DaySpending;
  readonly funds: Funds;

  /** @param address the account, whose row in `nonces` is locked */
  constructor(queries: Queries, address: string) {
    this.spending = new DaySpending(queries, address);
    this.funds = new Funds(queries, address);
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
