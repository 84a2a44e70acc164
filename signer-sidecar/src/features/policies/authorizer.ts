import type { PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import type { TokenUnits } from '../../adapters/geth/token-units.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import { approvalRequired, databaseError, policyRefused, RpcError } from '../../base/errors.ts';
import type { Intent } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import type { LockedAccount } from '../nonces/locked.ts';
import type { Permit, PolicyCaller } from './check.ts';
import type { PolicyEngine } from './engine.ts';
import type { PolicyHistory } from './history.ts';
import type { DaySpending } from './spending.ts';
import { tokenTransferOf } from './token-rules.ts';

/** A permit, and the hash of the policies that it comes from. */
export interface Granted extends Permit {
  readonly policyVersion: string;
}

/** Applies the policies. Every refusal is an RpcError that names the policy, the rule and the policy version. */
export class PolicyAuthorizer {
  readonly engine: PolicyEngine;
  readonly history: PolicyHistory;
  readonly #units: TokenUnits;

  constructor(engine: PolicyEngine, history: PolicyHistory, units: TokenUnits) {
    this.engine = engine;
    this.history = history;
    this.#units = units;
  }

  #check(caller: PolicyCaller, account: Account, intent: Intent): ReturnType<PolicyEngine['check']> {
    const unit = intent.kind === 'transaction' && intent.to !== undefined && this.#units.known(intent.to);
    return this.engine.check(caller, account, unit ? { ...intent, unit } : intent);
  }

  /**
   * Returns the most permissive permit, without enforcing its budgets or approvals.
   * @param spending selects among several permits that all need approval
   */
  async screen(caller: Caller, account: Account, intent: Intent, spending?: DaySpending): Promise<Granted> {
    // Messages and audit entries need the unit later, under the account's lock.
    await this.#units.read(tokenTransferOf(intent)?.token);
    const { snapshot, verdict } = this.#check(caller, account, intent);
    await this.history.store(snapshot).catch((error: unknown) => {
      if (verdict.kind === 'allowed') throw databaseError(error);
    });
    if (verdict.kind === 'refused') throw withVersion(policyRefused(verdict.refusals), snapshot);
    const loosest = verdict.permits[0]!;
    const hasTiers = spending !== undefined && loosest.approval !== undefined && verdict.permits.length > 1;
    const permit = hasTiers ? await spending.choose(verdict.permits).catch(() => loosest) : loosest;
    return { ...permit, policyVersion: snapshot.hash };
  }

  /**
   * Returns the first permit whose budgets cover a transaction, without charging them or checking its approvals.
   * Policies are evaluated again, because the cost is now known and they may have changed.
   */
  async choose(locked: LockedAccount, caller: PolicyCaller, account: Account, intent: Intent): Promise<Granted> {
    const { snapshot, verdict } = this.#check(caller, account, intent);
    await this.history.store(snapshot, locked.queries.apart);
    try {
      if (verdict.kind === 'refused') throw policyRefused(verdict.refusals);
      return { ...(await locked.spending.choose(verdict.permits)), policyVersion: snapshot.hash };
    } catch (error) {
      throw error instanceof RpcError ? withVersion(error, snapshot) : error;
    }
  }

  /** Like `choose`, but requires the approvals and charges transaction `id` to the daily limits. */
  async charge(locked: LockedAccount, id: string, caller: Caller, account: Account, intent: Intent): Promise<Granted> {
    const granted = approved(await this.choose(locked, caller, account, intent));
    locked.spending.charge(id, granted);
    return granted;
  }
}

/** @throws RpcError approval_required */
export function approved(granted: Granted): Granted {
  if (granted.approval === undefined) return granted;
  throw withVersion(approvalRequired(granted.approval), { hash: granted.policyVersion });
}

function withVersion(error: RpcError, { hash }: Pick<PolicySnapshot, 'hash'>): RpcError {
  error.data.policyVersion = hash;
  return error;
}

export interface Authorizer {
  /**
   * @returns the rules that allowed the request, for the audit log
   * @throws RpcError that names the refusing rule
   */
  authorize(caller: Caller, account: Account, intent: Intent): string[] | Promise<string[]>;
  /**
   * Returns a check of the caller's session or password for use in a database transaction. Unlike `authorize`, which
   * uses a cache, the check sees a revocation that another gateway has just committed.
   */
  recheckOf?(caller: Caller): Promise<(queries: Queries) => Promise<void>>;
}
