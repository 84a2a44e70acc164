import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { Logger } from 'pino';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import type { PrivateSender } from '../../adapters/geth/send-raw.ts';
import type { TokenUnits } from '../../adapters/geth/token-units.ts';
import type { HsmClient } from '../../adapters/hsm/types.ts';
import type { Store } from '../../adapters/store/store.ts';
import type { PayloadStore } from '../../adapters/tessera/client.ts';
import type { SignaturePurpose } from '../../base/intent.ts';
import type { Accounts } from '../accounts/accounts.ts';
import type { AuditLog } from '../audit/log.ts';
import type { RefusalLog } from '../audit/refusals.ts';
import type { Freezes } from '../freezes/freezes.ts';
import type { ChainFactsCache } from '../gas/chain-facts.ts';
import type { MinedNonces } from '../gas/unmined.ts';
import type { NonceAllocator } from '../nonces/nonces.ts';
import type { Authorizer, PolicyAuthorizer } from '../policies/authorizer.ts';
import type { Sender } from '../transactions/sender.ts';

export interface SignerContext {
  /** Name of the node. */
  readonly node: string;
  readonly organization: string;
  readonly chainConfig: GatewayConfig['chain'];
  readonly hsm: HsmClient;
  readonly store: Store;
  readonly chain: ChainClient;
  readonly log: Logger;
  readonly accounts: Accounts;
  readonly facts: ChainFactsCache;
  readonly units: TokenUnits;
  readonly minedNonces: MinedNonces;
  readonly audit: AuditLog;
  readonly allocator: NonceAllocator;
  readonly sender: Sender;
  readonly refusals: RefusalLog;
  /** Stores private payloads. Absent if the organization has no Tessera. */
  readonly privates: (PayloadStore & PrivateSender) | undefined;
  readonly state?: PrivateState | undefined;
  /** Verify the user's session or password, in this order. */
  readonly authorizers: readonly Authorizer[];
  readonly policies?: PolicyAuthorizer | undefined;
  readonly freezes: Freezes;
  /** For metrics; `rule` comes from a closed list. */
  onRefusal(rule: string): void;
  onForeign(address: string, count: number): void;
  /** @throws RpcError if the database or the accounts are unavailable */
  assertUsable(): void;
  /** Records the duration of a signature. */
  timed<T>(purpose: SignaturePurpose, work: () => Promise<T>): Promise<T>;
}
