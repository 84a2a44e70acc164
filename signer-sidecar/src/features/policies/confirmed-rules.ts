/**
 * Keeps a gateway from signing by rules older than the last confirmed ones. The gateway polls for them only once a
 * second, so each signature compares their version first. See docs/adr/0089-no-signature-uses-outdated-rules.md.
 */
import type { PayeeBook } from '@quorum-operator/common/policies/payees.ts';
import { readRulesVersion } from '../../adapters/store/rules-version.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import { RpcError, rulesChanged, throwDatabaseError } from '../../base/errors.ts';
import type { Intent } from '../../base/intent.ts';
import type { PolicyCaller } from './check.ts';
import type { PolicyEngine } from './engine.ts';

/** Refusals, with nothing signed, that newer rules may lift. An unknown payee is `invalid_params`. */
const BY_RULES = new Set([
  'account_not_confirmed',
  'approval_required',
  'database_not_accepted',
  'doubtful_payment',
  'invalid_params',
  'not_approver',
  'payee_conflict',
  'policy_refused',
]);
const MAX_ATTEMPTS = 3;

export interface RulesSource {
  /** The `RULES_VERSION` of the rules in force at this gateway. */
  readonly rulesVersion: string | undefined;
  /** Puts the database's rules in force. */
  read(queries: Queries): Promise<unknown>;
}

/** The part of `LockedAccount` that the check needs. */
export interface CheckedAccount {
  readonly queries: Queries;
  readonly rulesVersion: string | undefined;
  once<T>(name: string, read: () => Promise<T>): Promise<T>;
}

export type CheckedCaller = PolicyCaller &
  Pick<Caller, 'approver' | 'rulesAtStart'> & { readonly identity: Pick<Caller['identity'], 'withdrawn'> };

export class ConfirmedRules {
  readonly #store: Store;
  readonly #engine: PolicyEngine;
  readonly #source: RulesSource | undefined;

  /** @param source absent if no rules are confirmed in the database */
  constructor(store: Store, engine: PolicyEngine, source?: RulesSource) {
    this.#store = store;
    this.#engine = engine;
    this.#source = source;
  }

  /**
   * Puts the last confirmed rules in force, with one query. A database that is not ready is skipped, because nothing
   * is signed without it, and its rules are read before it is used again.
   * @throws RpcError if the rules cannot be read
   */
  async load(): Promise<void> {
    if (this.#store.ready()) await this.#load(this.#store).catch(throwDatabaseError);
  }

  /**
   * Puts the last confirmed rules in force for the checks that follow. The account's lock has brought their version.
   * @throws RpcError rules_changed if the change affects what was decided before: the caller's JWT, or a payee of the request
   */
  async check(account: CheckedAccount, caller: CheckedCaller, intent: Intent): Promise<void> {
    await account.once('rules', () => this.#load(account.queries, account.rulesVersion));
    const { identity, rulesAtStart: before } = caller.approver ?? caller;
    if (identity.withdrawn?.aborted) throw rulesChanged();
    const now = this.#engine.snapshot();
    if (before === undefined || now === undefined || before.hash === now.hash || intent.kind !== 'transaction') return;
    const changed = await account.once(before.hash + now.hash, async () => changedAddresses(before.payees, now.payees));
    if (changed.some((address) => address === intent.to || intent.data.includes(address.slice(2))))
      throw rulesChanged();
  }

  /** Records the rules by which the caller's request is about to be read. */
  begin<Requester extends Caller>(caller: Requester): Requester {
    return { ...caller, rulesAtStart: this.#engine.snapshot() };
  }

  /** Serves a request, and starts it again if outdated rules have read or refused it. */
  async serve<T>(caller: Caller, work: (caller: Caller) => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt += 1) {
      const version = this.#source?.rulesVersion;
      try {
        return await work(this.begin(caller));
      } catch (error) {
        const isOutdated = attempt < MAX_ATTEMPTS && (await this.#isOutdated(error, version));
        if (!isOutdated || caller.identity.withdrawn?.aborted) throw error;
      }
    }
  }

  async #isOutdated(error: unknown, versionAtStart: string | undefined): Promise<boolean> {
    if (!(error instanceof RpcError)) return false;
    const { reason, policyVersion } = error.data;
    if (!BY_RULES.has(reason)) return reason === 'rules_changed';
    // The refusal stands if the rules cannot be read.
    await this.load().catch(() => undefined);
    return this.#source?.rulesVersion !== versionAtStart && policyVersion !== this.#engine.snapshot()?.hash;
  }

  async #load(queries: Queries, stored?: string): Promise<void> {
    const source = this.#source;
    if (source && (stored ?? (await readRulesVersion(queries))) !== source.rulesVersion) await source.read(queries);
  }
}

/** Returns the addresses that have got, lost or changed a payee's name. */
const changedAddresses = ({ names: before }: PayeeBook, { names: now }: PayeeBook): string[] =>
  [...before.keys(), ...now.keys()].filter((address) => before.get(address) !== now.get(address));
