import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { Logger } from 'pino';
import type { ChainClient } from '../../../adapters/geth/upstream.ts';
import type { HsmClient } from '../../../adapters/hsm/types.ts';
import type { Store } from '../../../adapters/store/store.ts';
import type { PayloadStore } from '../../../adapters/tessera/client.ts';
import type { Caller } from '../../../base/caller.ts';
import { RpcError } from '../../../base/errors.ts';
import type { Intent, SignaturePurpose } from '../../../base/intent.ts';
import type { Account, Accounts } from '../../accounts/accounts.ts';
import { type Origin, refusalEntry } from '../../audit/entry.ts';
import type { AuditLog } from '../../audit/log.ts';
import type { RefusalLog } from '../../audit/refusals.ts';
import type { PrivateState } from '../../forward/private-state.ts';
import type { Authorizer, PolicyAuthorizer } from '../nonces/authorizer.ts';
import type { NonceAllocator } from '../nonces/nonces.ts';
import type { ChainFactsCache } from './chain-facts.ts';
import type { Sender } from './sender.ts';
import type { MinedNonces } from './unmined.ts';

export interface SignerContext {
  /** Name of the node. */
  readonly node: string;
  readonly chainConfig: GatewayConfig['chain'];
  readonly hsm: HsmClient;
  readonly store: Store;
  readonly chain: ChainClient;
  readonly log: Logger;
  readonly accounts: Accounts;
  readonly facts: ChainFactsCache;
  readonly minedNonces: MinedNonces;
  readonly audit: AuditLog;
  readonly allocator: NonceAllocator;
  readonly sender: Sender;
  readonly refusals: RefusalLog;
  /** Stores private payloads. Absent if the organization has no Tessera. */
  readonly privates: PayloadStore | undefined;
  readonly state?: PrivateState | undefined;
  /** Checked in this order. Policies, if any, come first. */
  readonly authorizers: readonly Authorizer[];
  /** Enforces daily limits under the account's lock. See admission.ts. */
  readonly policies?: PolicyAuthorizer | undefined;
  onForeign(address: string, count: number): void;
  /** @throws RpcError if the database or the accounts are unavailable */
  assertUsable(): void;
  /** Records the duration of a signature. */
  timed<T>(purpose: SignaturePurpose, work: () => Promise<T>): Promise<T>;
}

/** Reasons for which an authenticated user fails to unlock the credential. Policies audit their own refusals. */
const noAccess = new Set(['session_required', 'session_invalid', 'wrong_password', 'too_many_passwords']);

/** Returns the caller and the allowing rules, for the audit log. Throws RpcError with nothing signed. */
export async function authorize(
  context: SignerContext,
  caller: Caller,
  account: Account,
  intent: Intent,
): Promise<Origin> {
  const rules = [...caller.rules];
  try {
    for (const authorizer of context.authorizers) rules.push(...(await authorizer.authorize(caller, account, intent)));
  } catch (error) {
    const reason = error instanceof RpcError ? String(error.data.reason) : '';
    if (noAccess.has(reason)) {
      await context.refusals.write(refusalEntry(caller.identity, account, intent, [...rules, reason]));
    }
    throw error;
  }
  return { who: caller.identity, method: intent.method, verdict: { result: 'allowed', rules } };
}
