import { randomUUID } from 'node:crypto';
import { canonicalJson } from '@quorum-operator/common/base/canonical-json.ts';
import { formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import type { ApprovalAction, AuditEntry, Purpose, Verdict } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Caller } from '../../base/caller.ts';
import { type ApprovalRule, idempotencyConflict, tooManyApprovals } from '../../base/errors.ts';
import type { Account } from '../accounts/accounts.ts';
import { auditEntry, NO_DIGEST } from '../audit/entry.ts';
import { lockedChange } from '../nonces/locked.ts';
import { currentVersion } from '../payees/past.ts';
import { acceptanceRules, reasonsOf } from '../payments/acceptance.ts';
import { rejectionKey } from '../payments/call-view.ts';
import { type Signable, transferIntent } from '../payments/transfer.ts';
import { holderOfKey } from '../transactions/idempotency.ts';
import { checkReference } from './admission.ts';
import {
  type Approval,
  type ApprovalOf,
  type CallTerms,
  type ErasedApproval,
  type NewApproval,
  type Participant,
  type TransferTerms,
  termsOfRequest,
} from './approval.ts';
import type { ApprovalContext } from './context.ts';
import { approvalById, approvalOfKey, countPending, insertApproval, insertCall } from './rows.ts';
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
export function requestApproval<Request extends Signable>(
  context: ApprovalContext,
  transfer: Request,
  caller: Caller,
  rule: ApprovalRule,
): Promise<ApprovalOf<Request>> {
  const { account } = transfer;
  const { identity, idempotencyKey } = caller;
  return context.authorization.auditingRefusals(caller, account, transferIntent(transfer), async () => {
    const rules = await context.authorization.authenticate(caller, account, transferIntent(transfer));
    await context.freezes.check(account);
    const intent = await context.payments.simulate(transfer);
    const examined = currentVersion(context);
    const examination = await context.payments.examine(transfer, caller);
    return lockedChange(context, account, async (locked, record) => {
      const { queries } = locked;
      if (idempotencyKey !== undefined) {
        const concurrent = await approvalOfKey(queries, identity, idempotencyKey);
        if (concurrent !== undefined) return sameTransfer(context, concurrent, transfer);
        const transactionId = await holderOfKey(queries, identity, idempotencyKey);
        if (transactionId !== undefined) throw idempotencyConflict({ transactionId });
      }
      await context.policies!.confirmed.check(locked, caller, intent);
      await checkReference(locked, intent);
      const doubts = await examination.settle(locked);
      await locked.funds.check(context.chain, { native: intent.cost });
      const granted = await context.policies!.choose(locked, caller, account, intent);
      if ((await countPending(queries, identity)) >= MAX_PENDING_PER_USER) throw tooManyApprovals(MAX_PENDING_PER_USER);
      if (transfer.call && (await countPending(queries, identity, 'call')) >= MAX_PENDING_CALLS)
        throw tooManyApprovals(MAX_PENDING_CALLS, 'calls');
      const { expiresAfterMinutes, ...required } = granted.approval ?? rule;
      const parties = { address: account.address, requester: participantOf(caller) };
      const approval = {
        ...termsOfRequest(transfer),
        ...parties,
        id: randomUUID(),
        required,
        accepted: reasonsOf(doubts),
      };
      await insertApproval(queries, context, {
        ...approval,
        idempotencyKey,
        expiresAfterMinutes,
        policyVersion: examined,
      });
      if (transfer.call) await insertCall(queries, approval.id, transfer.call, rejectionKey(context, transfer));
      // Approvers find the other doubts again.
      await insertWarnings(
        queries,
        approval.id,
        doubts.filter(({ reason }) => reason === 'repeated_request'),
      );
      const verdict: Verdict = {
        policyVersion: granted.policyVersion,
        result: 'allowed',
        rules: [...rules, granted.rule, ...acceptanceRules(approval.accepted)],
      };
      await record(approvalEntry(context, 'request', approval, account, caller, verdict));
      return (await approvalById(queries, approval.id)) as ApprovalOf<Request>;
    });
  });
}

export function isSameRequest(
  { accounts }: Pick<ApprovalContext, 'accounts'>,
  approval: Approval,
  request: Signable,
): boolean {
  const isSameAccount = accounts.lineage(request.account).some(({ address }) => address === approval.address);
  return (
    isSameAccount &&
    approval.kind !== 'file' &&
    approval.kind !== 'erased' &&
    textOf(approval) === textOf(termsOfRequest(request))
  );
}

/** Returns the approval request of a repeated transfer or call. Throws RpcError if their key is all that they share. */
export function sameTransfer<Request extends Signable>(
  context: ApprovalContext,
  approval: Approval,
  request: Request,
): ApprovalOf<Request> {
  if (!isSameRequest(context, approval, request)) throw idempotencyConflict({ approvalId: approval.id });
  return approval as ApprovalOf<Request>;
}

function textOf(terms: TransferTerms | CallTerms): string {
  const common = { amount: String(terms.amount), privacy: terms.privacy };
  if (terms.kind === 'call') return canonicalJson({ ...common, to: terms.call.to, data: terms.call.data });
  const { operation, token, recipient, reference, sendReference } = terms;
  return canonicalJson({ ...common, operation, token, recipient, reference, sendReference });
}

const ROUTES = { transfer: 'transfers', file: 'payment-files', call: 'calls' };

/** Returns what the audit log says of a private request by default. */
function outlineOf(
  approval: NewApproval | ErasedApproval,
): Pick<ErasedApproval['remains'], 'kind'> & Partial<ErasedApproval['remains']> {
  if (approval.kind === 'erased') return approval.remains;
  return approval.kind === 'call' ? { kind: 'call', contract: approval.call.to } : approval;
}

export function approvalEntry(
  { units, authorization }: ApprovalContext,
  action: ApprovalAction,
  approval: NewApproval | ErasedApproval,
  account: Account,
  { identity }: Caller,
  verdict: Verdict,
  reason?: string,
): AuditEntry {
  const { id } = approval;
  const outline = outlineOf(approval);
  const method = action === 'request' ? `POST /v1/${ROUTES[outline.kind]}` : `POST /v1/approvals/{id}/${action}`;
  const origin = { who: identity, method, verdict };
  const { issuer, subject } = approval.requester;
  const decision = { action, requester: { issuer, subject }, reason };
  if (approval.kind === 'erased' || (approval.privacy && !authorization.recordsPrivate(approval.kind))) {
    const { kind, token, operation, contract } = outline;
    const purpose: Purpose =
      kind === 'call'
        ? { kind: 'call-approval', ...decision, to: contract, value: '0', call: { approvalId: id } }
        : { kind: 'approval', ...decision, payment: { token, operation, approvalId: id } };
    return auditEntry(origin, account, NO_DIGEST, purpose);
  }
  const { amount, privacy } = approval;
  if (approval.kind === 'call') {
    const recorded = authorization.recordedCall(transferIntent({ account, call: approval.call, amount, privacy }));
    const terms = { to: approval.call.to, value: String(amount), call: { ...recorded, approvalId: id }, ...privacy };
    return auditEntry(origin, account, NO_DIGEST, { kind: 'call-approval', ...decision, ...terms });
  }
  const { token, sendReference } = approval;
  const [file, transfer] = approval.kind === 'file' ? [approval.file] : [undefined, approval];
  const payment = {
    amountText: formatAmount(amount, units.known(token)),
    token,
    recipient: transfer?.recipient,
    amount: String(amount),
    reference: transfer?.reference,
    sendReference,
    approvalId: id,
    operation: transfer?.operation,
    ...privacy,
  };
  return auditEntry(origin, account, NO_DIGEST, { kind: 'approval', ...decision, payment, file });
}
