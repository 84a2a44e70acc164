/** What the signer's actions work with, and the order in which an action is allowed: policies, then access. */

import type { DoorConfig } from '@quorum-operator/common/contracts/door-config.ts';
import type { Logger } from 'pino';
import type { ChainClient } from '../../../adapters/geth/upstream.ts';
import type { HsmClient } from '../../../adapters/hsm/types.ts';
import type { Store } from '../../../adapters/store/store.ts';
import type { PayloadKeeper } from '../../../adapters/tessera/client.ts';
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
  readonly chainConfig: DoorConfig['chain'];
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
  /** Where payloads of private transactions go; absent where nobody in the organization has a transaction manager. */
  readonly privates: PayloadKeeper | undefined;
  /** The chain with the organization's private state; absent: there is none. */
  readonly state?: PrivateState | undefined;
  /** Asked in this order; policies, where there are any, first. */
  readonly authorizers: readonly Authorizer[];
  /** For sums of the day, which are looked at while the account is locked; see admission.ts. */
  readonly policies?: PolicyAuthorizer | undefined;
  /** Told of nonces of an account that somebody else has used. */
  onForeign(address: string, count: number): void;
  /** @throws RpcError when database or accounts cannot be used now */
  assertUsable(): void;
  /** Measures a signature. */
  timed<T>(purpose: SignaturePurpose, work: () => Promise<T>): Promise<T>;
}

/** Refusals of somebody who is known and may not open the organization's credential; policies write entries of their own. */
const noAccess = new Set(['session_required', 'session_invalid', 'wrong_password', 'too_many_passwords']);

/**
 * Asks everybody who may refuse.
 * @returns who asked and why it is allowed, for the audit log
 * @throws RpcError with nothing signed
 */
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
