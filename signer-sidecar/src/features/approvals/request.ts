import { randomUUID } from 'node:crypto';
import { canonicalJson } from '@quorum-operator/common/base/canonical-json.ts';
import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import type { ApprovalAction, AuditEntry, Verdict } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Caller } from '../../base/caller.ts';
import { type ApprovalRule, idempotencyConflict, tooManyApprovals } from '../../base/errors.ts';
import type { Account } from '../accounts/accounts.ts';
import { auditEntry, NO_DIGEST } from '../audit/entry.ts';
import { lockedChange } from '../nonces/locked.ts';
import { type Transfer, transferIntent } from '../payments/transfer.ts';
import type { Warning } from '../payments/warnings.ts';
import { isKeyInUse } from '../transactions/idempotency.ts';
import { checkReference } from './admission.ts';
import type { ApprovalContext } from './context.ts';
import {
  type Approval,
  approvalById,
  approvalOfKey,
  countPending,
  insertApproval,
  type NewApproval,
  type Participant,
} from './rows.ts';
import { insertWarnings } from './warning-rows.ts';

export const MAX_PENDING_PER_USER = 1_000;
/** A call has up to 128 KiB of data. */
const MAX_PENDING_CALLS = 50;

export function participantOf({ identity: { issuer, subject, roles = [] } }: Caller): Participant {
  return { issuer, subject, roles };
}

/**
 * Stores a transfer or a call that needs approval, if it could be signed now. It takes no nonce, and reserves no funds and no part
 * of a daily limit.
 * @throws RpcError with nothing stored
 */
export function requestApproval(
  context: ApprovalContext,
  transfer: Transfer,
  caller: Caller,
  rule: ApprovalRule,
  warnings: readonly Warning[],
): Promise<Approval> {
  const { account, ...fields } = transfer;
  const { identity, idempotencyKey } = caller;
  return context.authorization.auditingRefusals(caller, account, transferIntent(transfer), async () => {
    const rules = await context.authorization.authenticate(caller, account, transferIntent(transfer));
    await context.freezes.check(account);
    const intent = await context.payments.simulate(transfer);
    return lockedChange(context, account, async (locked, record) => {
      const { queries } = locked;
      if (idempotencyKey !== undefined) {
        const concurrent = await approvalOfKey(queries, identity, idempotencyKey);
        if (concurrent !== undefined) return sameTransfer(context, concurrent, transfer);
        if (await isKeyInUse(queries, identity, idempotencyKey)) throw idempotencyConflict();
      }
      await checkReference(locked, intent);
      await locked.funds.check(context.chain, { native: intent.cost });
      const granted = await context.policies!.choose(locked, caller, account, intent);
      if ((await countPending(queries, identity)) >= MAX_PENDING_PER_USER) throw tooManyApprovals(MAX_PENDING_PER_USER);
      if (transfer.call && (await countPending(queries, identity, 'call')) >= MAX_PENDING_CALLS)
        throw tooManyApprovals(MAX_PENDING_CALLS, 'calls');
      const { expiresAfterMinutes, ...required } = granted.approval ?? rule;
      const parties = { address: account.address, requester: participantOf(caller) };
      const approval = { ...fields, ...parties, id: randomUUID(), required };
      await insertApproval(queries, context.organization, { ...approval, idempotencyKey, expiresAfterMinutes });
      await insertWarnings(queries, approval.id, warnings);
      const { policyVersion } = granted;
      const verdict: Verdict = { policyVersion, result: 'allowed', rules: [...rules, granted.rule] };
      await record(approvalEntry(context, 'request', approval, account, caller, verdict));
      return (await approvalById(queries, approval.id))!;
    });
  });
}

/** Returns the approval request of a repeated transfer. Throws RpcError if their key is all that they share. */
export function sameTransfer({ accounts }: ApprovalContext, approval: Approval, transfer: Transfer): Approval {
  const text = ({
    operation,
    token,
    recipient,
    amount,
    reference,
    sendReference,
    privacy,
    call,
  }: Omit<Transfer, 'account'>): string =>
    canonicalJson({
      operation,
      token,
      to: call ? [call.to, call.data] : recipient,
      amount: String(amount),
      reference,
      sendReference,
      privacy,
    });
  const isSameAccount = accounts.lineage(transfer.account).some(({ address }) => address === approval.address);
  if (!isSameAccount || text(approval) !== text(transfer)) throw idempotencyConflict();
  return approval;
}

export function approvalEntry(
  { units, authorization }: ApprovalContext,
  action: ApprovalAction,
  {
    id,
    operation,
    token,
    recipient,
    amount,
    reference,
    sendReference,
    privacy,
    file,
    call,
    requester: { issuer, subject },
  }: NewApproval,
  account: Account,
  { identity }: Caller,
  verdict: Verdict,
  reason?: string,
): AuditEntry {
  const method =
    action === 'request'
      ? `POST /v1/${call ? 'calls' : file ? 'payment-files' : 'transfers'}`
      : `POST /v1/approvals/{id}/${action}`;
  const origin = { who: identity, method, verdict };
  const requester = { issuer, subject };
  if (call !== undefined) {
    const intent = transferIntent({ account, call, amount, privacy, token, recipient, reference });
    const terms = {
      to: call.to,
      value: String(amount),
      call: { ...authorization.recordedCall(intent), approvalId: id },
    };
    return auditEntry(origin, account, NO_DIGEST, {
      kind: 'call-approval',
      action,
      ...terms,
      ...privacy,
      requester,
      reason,
    });
  }
  const amountText = formatAmount(amount, units.known(token));
  const payment = {
    amountText,
    token,
    recipient: file ? undefined : recipient,
    amount: String(amount),
    reference,
    sendReference,
    approvalId: id,
    operation,
    ...privacy,
  };
  const purpose = { kind: 'approval' as const, action, payment, requester, reason, file };
  return auditEntry(origin, account, NO_DIGEST, purpose);
}
