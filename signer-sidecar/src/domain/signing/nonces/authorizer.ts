import { randomUUID } from 'node:crypto';
import type { ChainClient } from '../../../adapters/geth/upstream.ts';
import { CommitUnknownError, type Store } from '../../../adapters/store/store.ts';
import { lockNonce } from '../../../adapters/store/transactions.ts';
import type { Caller } from '../../../base/caller.ts';
import { databaseError, databaseUnavailable, policyRefused, RpcError } from '../../../base/errors.ts';
import type { Intent } from '../../../base/intent.ts';
import type { Account } from '../../accounts/accounts.ts';
import { refusalEntry } from '../../audit/entry.ts';
import type { RefusalLog } from '../../audit/refusals.ts';
import { chargedWei, type Permit } from '../../policies/check.ts';
import type { PolicyEngine } from '../../policies/engine.ts';
import { LockedAccount } from './locked.ts';
import { chainNonce } from './nonces.ts';

export interface PolicyAuthorizerParts {
  engine: PolicyEngine;
  refusals: RefusalLog;
  store: Store;
  chain: ChainClient;
  /** For metrics; `rule` comes from a closed list. */
  onRefusal?: ((rule: string) => void) | undefined;
}

export class PolicyAuthorizer implements Authorizer {
  readonly #parts: PolicyAuthorizerParts;

  constructor(parts: PolicyAuthorizerParts) {
    this.#parts = parts;
  }

  /**
   * @returns the rule that allows the request. Empty for a transaction, whose cost is not known yet (see `charge`).
   * @throws RpcError that names the policy and the rule, after writing an audit entry
   */
  authorize(caller: Caller, account: Account, intent: Intent): Promise<string[]> {
    return this.recorded(caller, account, intent, async () => {
      const permits = this.#permits(caller, account, intent);
      return intent.kind === 'transaction' ? [] : [permits[0]!.rule];
    });
  }

  /**
   * Charges a transaction's cost to the daily limits. Policies are evaluated again, because the cost is now known and
   * they may have changed.
   * @returns the rule that allows the transaction
   * @throws RpcError, to be audited by `recorded`
   */
  async charge(
    locked: LockedAccount,
    id: string,
    caller: Caller,
    account: Account,
    intent: Intent,
  ): Promise<readonly string[]> {
    const permits = this.#permits(caller, account, intent);
    const free = unlimitedPermit(permits);
    return [free?.rule ?? (await locked.spending.charge(id, permits, chargedWei(intent)))];
  }

  /**
   * Like `charge`, for a signature that does not allocate a nonce. Runs in its own database transaction, and is never
   * refunded.
   */
  async spend(caller: Caller, account: Account, intent: Intent): Promise<readonly string[]> {
    return this.recorded(caller, account, intent, async () => {
      const free = unlimitedPermit(this.#permits(caller, account, intent));
      if (free !== undefined) return [free.rule];
      try {
        // This may be the account's first signature, so seed its nonce row from the chain.
        const seed = await chainNonce(this.#parts.chain, account.address);
        return await this.#parts.store.transaction(async (queries) => {
          await lockNonce(queries, account.address, seed);
          const locked = new LockedAccount(queries, account.address);
          const id = randomUUID();
          const rules = await this.charge(locked, id, caller, account, intent);
          await locked.save(new Map([[id, 0]]));
          return rules;
        });
      } catch (error) {
        throw error instanceof CommitUnknownError ? databaseUnavailable(error) : databaseError(error);
      }
    });
  }

  /** Runs `work`, and writes an audit entry before rethrowing a policy refusal. */
  async recorded<T>(caller: Caller, account: Account, intent: Intent, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (error instanceof RpcError && error.data.reason === 'policy_refused') {
        await this.#record(caller, account, intent, error);
      }
      throw error;
    }
  }

  #permits(caller: Caller, account: Account, intent: Intent): readonly Permit[] {
    const verdict = this.#parts.engine.check(caller, account, intent);
    if (verdict.kind === 'refused') throw policyRefused(verdict.refusals);
    return verdict.permits;
  }

  async #record(caller: Caller, account: Account, intent: Intent, error: RpcError): Promise<void> {
    const { refusals, onRefusal } = this.#parts;
    onRefusal?.(String(error.data.rule));
    const rules = [...caller.rules, ...(error.data.refusals as string[])];
    await refusals.write(refusalEntry(caller.identity, account, intent, rules));
  }
}

function unlimitedPermit(permits: readonly Permit[]): Permit | undefined {
  return permits.find(({ budgets }) => budgets.length === 0);
}

export interface Authorizer {
  /**
   * @returns the rules that allowed the request, for the audit log
   * @throws RpcError that names the refusing rule
   */
  authorize(caller: Caller, account: Account, intent: Intent): string[] | Promise<string[]>;
}
