import type { PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import { allowanceCall } from '../../adapters/geth/erc20.ts';
import type { TokenUnits } from '../../adapters/geth/token-units.ts';
import type { Transaction } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import { type ApprovalRule, approvalRequired, databaseError, policyRefused, RpcError } from '../../base/errors.ts';
import type { Intent } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import type { Permit, PolicyCaller } from './check.ts';
import type { CheckedAccount, CheckedCaller, ConfirmedRules } from './confirmed-rules.ts';
import type { PolicyEngine } from './engine.ts';
import type { PolicyHistory } from './history.ts';
import type { DaySpending } from './spending.ts';
import { tokenTransferOf } from './token-rules.ts';

/** A permit, and the hash of the policies that it comes from. */
export interface Granted extends Permit {
  readonly policyVersion: string;
}

/** The result for a request that the policies allow only with approvals that it lacks. */
export interface NeedsApproval {
  readonly needsApproval: ApprovalRule;
  readonly policyVersion?: string;
}

/** The daily totals of an account, within the database transaction that holds its lock. */
type Totals = CheckedAccount & { readonly queries: Transaction; readonly spending: DaySpending };

/** Applies the policies. Every refusal is an RpcError that names the policy, the rule and the policy version. */
export class PolicyAuthorizer {
  readonly engine: PolicyEngine;
  readonly history: PolicyHistory;
  readonly confirmed: ConfirmedRules;
  readonly #units: TokenUnits;

  constructor(engine: PolicyEngine, history: PolicyHistory, units: TokenUnits, confirmed: ConfirmedRules) {
    this.engine = engine;
    this.history = history;
    this.confirmed = confirmed;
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
    const allowanceOf = intent.kind === 'transaction' && allowanceCall(intent.data) ? intent.to : undefined;
    await this.#units.read(tokenTransferOf(intent)?.token ?? allowanceOf);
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
  async choose(locked: Totals, caller: CheckedCaller, account: Account, intent: Intent): Promise<Granted> {
    await this.confirmed.check(locked, caller, intent);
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
  async charge(
    locked: Totals,
    id: string,
    caller: Caller,
    account: Account,
    intent: Intent,
  ): Promise<Granted | NeedsApproval> {
    const granted = unlessUnapproved(await this.choose(locked, caller, account, intent));
    if (!('needsApproval' in granted)) locked.spending.charge(id, granted);
    return granted;
  }
}

export function unlessUnapproved(granted: Granted): Granted | NeedsApproval {
  const { approval, policyVersion } = granted;
  return approval === undefined ? granted : { needsApproval: approval, policyVersion };
}

/** Throws RpcError approval_required for a request that cannot wait. Only POST /v1/transfers and POST /v1/calls can. */
export function approved<T extends object>(result: T | NeedsApproval): T {
  if (!('needsApproval' in result)) return result;
  const error = approvalRequired(result.needsApproval);
  error.data.policyVersion = result.policyVersion;
  throw error;
}

function withVersion(error: RpcError, { hash }: Pick<PolicySnapshot, 'hash'>): RpcError {
  error.data.policyVersion = hash;
  return error;
}
