/** Decides whether a caller may have a request signed, and audits the refusals. */

import { formatAmount, type Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import type { Payment } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Caller } from '../../base/caller.ts';
import { RpcError } from '../../base/errors.ts';
import type { Intent } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import { type Origin, refusalEntry } from '../audit/entry.ts';
import { approved } from '../policies/authorizer.ts';
import { NO_DISCLOSURE, paymentOf } from '../policies/disclosure.ts';
import { DaySpending } from '../policies/spending.ts';
import type { SignerContext } from '../sending/context.ts';

/** Reasons for which an authenticated user fails to unlock the credential. */
const NO_ACCESS = new Set(['session_required', 'session_invalid', 'wrong_password', 'too_many_passwords']);
/** The other refusals that get an audit entry. */
const REFUSALS = new Set([
  'policy_refused',
  'approval_required',
  'account_frozen',
  'reference_conflict',
  'requester_disabled',
]);

/**
 * Checks policies, the session or password, and the freeze, in this order. The rule for a transaction is added later,
 * when its cost is known. Call it within `auditingRefusals`.
 * @throws RpcError with nothing signed
 */
export async function authorize(
  context: SignerContext,
  caller: Caller,
  account: Account,
  intent: Intent,
): Promise<Origin> {
  const spending = new DaySpending(context.store, account.address);
  const granted = context.policies && approved(await context.policies.screen(caller, account, intent, spending));
  const policyRules = granted === undefined || intent.kind === 'transaction' ? [] : [granted.rule];
  const rules = await authenticate(context, { ...caller, rules: [...caller.rules, ...policyRules] }, account, intent);
  await context.freezes.check(account);
  const verdict = { policyVersion: granted?.policyVersion, result: 'allowed' as const, rules };
  return { who: caller.identity, method: intent.method, verdict };
}

/** Verifies the caller's session or password, and audits a failure. Returns the rules that have allowed the call. */
export async function authenticate(
  context: SignerContext,
  caller: Caller,
  account: Account,
  intent: Intent,
): Promise<string[]> {
  const rules = [...caller.rules];
  try {
    for (const authorizer of context.authorizers) rules.push(...(await authorizer.authorize(caller, account, intent)));
    return rules;
  } catch (error) {
    if (error instanceof RpcError && NO_ACCESS.has(error.data.reason)) {
      await writeRefusal(context, { ...caller, rules }, account, intent, error);
    }
    throw error;
  }
}

/** Runs `work`, and writes an audit entry before rethrowing a refusal. */
export async function auditingRefusals<T>(
  context: SignerContext,
  caller: Caller,
  account: Account,
  intent: Intent,
  work: () => Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof RpcError) || !REFUSALS.has(error.data.reason)) throw error;
    const waits = error.data.reason === 'approval_required' && intent.kind === 'transaction' && intent.isTransfer;
    if (waits) throw error;
    if (typeof error.data.rule === 'string') context.onRefusal(error.data.rule);
    await writeRefusal(context, caller, account, intent, error);
    throw error;
  }
}

/** Returns what may be recorded about the request, if it is a transfer. */
export function recordedPayment(
  { policies, units }: SignerContext,
  caller: Caller,
  account: Account,
  intent: Intent,
): Payment | undefined {
  const isPrivate = intent.kind === 'transaction' && intent.private;
  const payment = paymentOf(
    intent,
    isPrivate && policies ? policies.engine.disclosure(caller, account, intent) : NO_DISCLOSURE,
  );
  if (payment?.amount === undefined) return payment;
  return { ...payment, amountText: formatAmount(BigInt(payment.amount), units.known(payment.token)) };
}

export function recordedUnit({ units }: SignerContext, payment: Payment | undefined): Unit | undefined {
  const unit = payment?.token === undefined ? undefined : units.known(payment.token);
  return unit?.decimals === undefined ? undefined : unit;
}

function writeRefusal(
  context: SignerContext,
  caller: Caller,
  account: Account,
  intent: Intent,
  { data }: RpcError,
): Promise<void> {
  const rules = [...caller.rules, ...((data.refusals as string[] | undefined) ?? [data.reason])];
  const policyVersion = (data.policyVersion as string | undefined) ?? context.policies?.engine.snapshot()?.hash;
  const payment = recordedPayment(context, caller, account, intent);
  return context.refusals.write(refusalEntry(caller.identity, account, intent, rules, { policyVersion, payment }));
}
