/** Decides whether a caller may have a request signed, and audits the refusals. */
import { waitAtMost } from '@quorum-operator/common/base/timeout.ts';
import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import type { RecordedCall } from '@quorum-operator/common/formats/audit/entry.ts';
import { isExactTokenCall } from '../../adapters/geth/erc20.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import type { TokenUnits } from '../../adapters/geth/token-units.ts';
import type { Queries, Store } from '../../adapters/store/store.ts';
import type { ApprovalHold, Caller } from '../../base/caller.ts';
import { RpcError } from '../../base/errors.ts';
import type { Intent } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import { callArguments } from '../audit/arguments.ts';
import { type Origin, refusalEntry } from '../audit/entry.ts';
import type { RefusalLog } from '../audit/refusals.ts';
import type { Freezes } from '../freezes/freezes.ts';
import { type NeedsApproval, type PolicyAuthorizer, unlessUnapproved } from '../policies/authorizer.ts';
import { paymentOf } from '../policies/disclosure.ts';
import { DaySpending } from '../policies/spending.ts';
import { tokenTransferOf } from '../policies/token-rules.ts';
import type { TransactionRecord } from '../transactions/rows.ts';

/** Reasons for which an authenticated user fails to unlock the credential. */
const NO_ACCESS = new Set(['session_required', 'session_invalid', 'wrong_password', 'too_many_passwords']);
/** The other refusals that get an audit entry. */
const REFUSALS = new Set([
  'policy_refused',
  'approval_required',
  'account_frozen',
  'account_not_confirmed',
  'database_not_accepted',
  'reference_conflict',
  'doubtful_payment',
  'requester_disabled',
]);

/** An audit entry waits this long for a node to say whether a contract is private. */
const KIND_MS = 2_000;

export type LoginHold = Omit<ApprovalHold, 'approvalId'>;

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
  /** Verifies the caller's session or password, and keeps the token logged in even after that session has ended. */
  holdLogin?(caller: Caller, milliseconds: number): Promise<LoginHold>;
}

interface AuthorizationParts {
  readonly store: Store;
  readonly state?: PrivateState | undefined;
  readonly units: TokenUnits;
  readonly policies: PolicyAuthorizer | undefined;
  /** Verify the user's session or password, in this order. */
  readonly authorizers: readonly Authorizer[];
  readonly freezes: Freezes;
  readonly refusals: RefusalLog;
  /** For metrics; `rule` comes from a closed list. */
  readonly onRefusal: ((rule: string) => void) | undefined;
}

export class Authorization {
  readonly #parts: AuthorizationParts;

  constructor(parts: AuthorizationParts) {
    this.#parts = parts;
  }

  /**
   * Checks policies, the session or password, and the freeze, in this order. The rule for a transaction is added later,
   * when its cost is known. Call it within `auditingRefusals`.
   * @throws RpcError with nothing signed
   */
  async authorize(caller: Caller, account: Account, intent: Intent): Promise<Origin | NeedsApproval> {
    const { store, policies, freezes } = this.#parts;
    const spending = new DaySpending(store, account.address);
    const granted = policies && unlessUnapproved(await policies.screen(caller, account, intent, spending));
    if (granted && 'needsApproval' in granted) return granted;
    const policyRules = granted === undefined || intent.kind === 'transaction' ? [] : [granted.rule];
    const rules = await this.authenticate({ ...caller, rules: [...caller.rules, ...policyRules] }, account, intent);
    await freezes.check(account);
    const verdict = { policyVersion: granted?.policyVersion, result: 'allowed' as const, rules };
    return { who: caller.identity, method: intent.method, verdict };
  }

  /** Verifies the caller's session or password, and audits a failure. Returns the rules that have allowed the call. */
  async authenticate(caller: Caller, account: Account, intent: Intent): Promise<string[]> {
    // A server that lacks stops may have a session that was ended, or a user who was disabled.
    await this.#parts.freezes.awaitRestored();
    const { hold } = caller;
    if (hold?.isOpen() && intent.kind === 'transaction' && intent.approval?.id === hold.approvalId)
      return [...caller.rules, ...hold.rules];
    const rules = [...caller.rules];
    try {
      for (const authorizer of this.#parts.authorizers)
        rules.push(...(await authorizer.authorize(caller.approver ?? caller, account, intent)));
      return rules;
    } catch (error) {
      if (error instanceof RpcError && NO_ACCESS.has(error.data.reason)) {
        await this.#writeRefusal({ ...caller, rules }, account, intent, error);
      }
      throw error;
    }
  }

  /** Verifies the caller's session or password. The hold then stands in for it, only for this request's rows. */
  async openHold(caller: Caller, approvalId: string, milliseconds: number): Promise<ApprovalHold> {
    let until = performance.now() + milliseconds;
    const logins: LoginHold[] = [];
    for (const authorizer of this.#parts.authorizers)
      if (authorizer.holdLogin) logins.push(await authorizer.holdLogin(caller, milliseconds));
    return {
      approvalId,
      rules: [...logins.flatMap(({ rules }) => rules), 'hold'],
      isOpen: () => performance.now() < until && logins.every((login) => login.isOpen()),
      release() {
        until = 0;
        for (const login of logins) login.release();
      },
    };
  }

  /** See `Authorizer.recheckOf`. */
  rechecksOf(caller: Caller): Promise<((queries: Queries) => Promise<void>)[]> {
    return Promise.all(this.#parts.authorizers.flatMap((authorizer) => authorizer.recheckOf?.(caller) ?? []));
  }

  /** Runs `work`, and writes an audit entry before rethrowing a refusal. */
  async auditingRefusals<T>(caller: Caller, account: Account, intent: Intent, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof RpcError) || !REFUSALS.has(error.data.reason)) throw error;
      if (typeof error.data.rule === 'string') this.#parts.onRefusal?.(error.data.rule);
      await this.#writeRefusal(caller, account, intent, error);
      throw error;
    }
  }

  /** Whether `spec.audit` opts in to recording the terms of a private request of this kind. */
  recordsPrivate(kind: 'transfer' | 'file' | 'call'): boolean {
    const settings = this.#parts.policies?.engine.snapshot()?.settings;
    return settings?.[kind === 'call' ? 'recordPrivateCalls' : 'recordPrivateTransfers'] === true;
  }

  /** Whether a contract is private, or no node says in time that it is not. Never rejects. */
  async mayBePrivate(contract: string): Promise<boolean> {
    const { state } = this.#parts;
    if (state === undefined || state.tesseras().length === 0) return false;
    const kind = await waitAtMost(
      state.kindOf(contract).catch(() => undefined),
      KIND_MS,
    );
    return kind === undefined || kind === 'private';
  }

  /** Returns what may be recorded about the request, if it is a transfer. */
  recorded(caller: Caller, account: Account, intent: Intent): Pick<TransactionRecord, 'payment' | 'unit' | 'payee'> {
    const { policies, units } = this.#parts;
    const isPrivate = intent.kind === 'transaction' && intent.private;
    const disclosure = isPrivate && policies ? policies.engine.disclosure(caller, account, intent) : 'nothing';
    const payment = paymentOf(intent, disclosure);
    if (payment === undefined) return {};
    const { amount, token } = payment;
    const unit = units.known(token);
    const unrecorded = payment.recipient === undefined ? tokenTransferOf(intent)?.recipient : undefined;
    return {
      payee: unrecorded && policies?.engine.snapshot()?.payees.names.has(unrecorded) ? unrecorded : undefined,
      payment: amount === undefined ? payment : { ...payment, amountText: formatAmount(BigInt(amount), unit) },
      unit: token === undefined || unit?.decimals === undefined ? undefined : unit,
    };
  }

  /** Returns what the audit log may record about a call. The entry of a plain payment needs nothing beside `payment`. */
  recordedCall(intent: Intent): RecordedCall | undefined {
    if (intent.kind !== 'transaction' || intent.replaces) return undefined;
    const { to, data, value, approval, isCall } = intent;
    if (!isCall && to !== undefined && (data === '0x' || (value === 0n && isExactTokenCall(data)))) return undefined;
    const { signatures = new Map() } = this.#parts.policies?.engine.snapshot() ?? {};
    const approvers = approval?.approvers.map(({ issuer, subject }) => ({ issuer, subject }));
    const approved = approval && { approvalId: approval.id, approvers };
    return intent.private && !this.recordsPrivate('call')
      ? approved
      : { ...callArguments(intent, signatures), ...approved };
  }

  async #writeRefusal(caller: Caller, account: Account, intent: Intent, { data }: RpcError): Promise<void> {
    const { policies, refusals } = this.#parts;
    const policyVersion = (data.policyVersion as string | undefined) ?? policies?.engine.snapshot()?.hash;
    // A request that forgot privateFor has private terms too.
    const isMisdirected =
      intent.kind === 'transaction' && !intent.private && intent.data !== '0x' && intent.to !== undefined
        ? await this.mayBePrivate(intent.to)
        : false;
    const meant = isMisdirected ? { ...intent, private: true } : intent;
    const { payment } = this.recorded(caller, account, meant);
    const isWithheld =
      meant.kind === 'transaction' && meant.private && !this.recordsPrivate(payment ? 'transfer' : 'call');
    // After its policy and rule, an objection quotes the amount, the recipient or the function.
    const objections = (data.refusals as string[] | undefined)?.map((text) =>
      isWithheld ? text.split(': ')[0]! : text,
    );
    const rules = [...caller.rules, ...(objections ?? [data.reason])];
    return refusals.write(
      refusalEntry(caller.identity, account, intent, rules, {
        policyVersion,
        payment,
        call: this.recordedCall(meant),
      }),
    );
  }
}
