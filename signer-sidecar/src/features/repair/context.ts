import type { Logger } from 'pino';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import type { PrivateSender } from '../../adapters/geth/send-raw.ts';
import type { HsmClient } from '../../adapters/hsm/types.ts';
import type { Store } from '../../adapters/store/store.ts';
import type { Account, Accounts } from '../accounts/accounts.ts';
import type { AuditLog } from '../audit/log.ts';
import type { Freezes } from '../freezes/freezes.ts';
import type { ChainFactsCache } from '../gas/chain-facts.ts';
import type { NonceAllocator } from '../nonces/nonces.ts';
import type { Sender } from '../transactions/sender.ts';

/** The number of open transactions that are read at once. */
export const PASS_SIZE = 1_000;

export interface RepairOptions {
  intervalMs: number;
  /**
   * Age at which the loop sends a `signed` transaction. Until then, its request is still sending it. A private
   * transaction gets five times as long, because the Tesseras must first connect or time out.
   */
  graceSeconds: number;
  /** Time after which an unmined `sent` transaction is resent. */
  resendSeconds: number;
  /**
   * Age at which a dropped transaction that nodes now refuse, for example for lack of funds, is abandoned. It would
   * otherwise block all later ones.
   */
  giveUpSeconds: number;
}

export interface FillerTools {
  readonly store: Store;
  readonly hsm: HsmClient;
  readonly chainConfig: { readonly chainId: number };
  readonly audit: AuditLog;
  readonly facts: ChainFactsCache;
  readonly assertMaySign?: (() => void) | undefined;
}

export interface RepairContext extends FillerTools {
  readonly accounts: Accounts;
  readonly chain: ChainClient;
  readonly privates: PrivateSender | undefined;
  readonly sender: Sender;
  readonly freezes: Freezes;
  readonly allocator: NonceAllocator;
  readonly log: Logger;
}

/** One pass of the repair loop over one account. */
export interface Pass extends RepairContext {
  readonly options: RepairOptions;
  readonly account: Account;
  /** One node for the whole pass, because a lagging node would lack receipts for nonces that another reports as used. */
  readonly node: ChainClient;
  /** The account's transaction count at `node`. */
  readonly latest: number;
}
