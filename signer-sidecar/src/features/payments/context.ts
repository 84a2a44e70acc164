import type { Logger } from 'pino';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import type { TokenUnits } from '../../adapters/geth/token-units.ts';
import type { Store } from '../../adapters/store/store.ts';
import type { Accounts } from '../accounts/accounts.ts';
import type { SimulationContext } from '../gas/simulate.ts';
import type { PayeeContext } from '../payees/names.ts';
import type { PolicyAuthorizer } from '../policies/authorizer.ts';
import type { Sender } from '../transactions/sender.ts';

/** For finding out whether a payment paid. */
export interface OutcomeContext {
  readonly store: Store;
  readonly chain: ChainClient;
  readonly state: PrivateState | undefined;
  readonly log: Logger;
}

/** For deciding who sees a payment, and how it is shown. */
export interface ViewContext extends PayeeContext {
  readonly accounts: Accounts;
  readonly units: TokenUnits;
  readonly policies: PolicyAuthorizer | undefined;
}

/** For checking a new payment and awaiting its receipt. */
export interface PaymentContext extends OutcomeContext, ViewContext, SimulationContext {
  readonly sender: Sender;
}
