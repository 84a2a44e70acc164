/** Decides what the audit log and the history record about a transfer. */
import type { Payment } from '@quorum-operator/common/formats/audit/entry.ts';
import { referenceIn } from '../../adapters/geth/erc20.ts';
import type { Intent } from '../../base/intent.ts';
import { tokenTransferOf } from './token-rules.ts';

/** The recorded part of a private transfer: all of its terms, only that it pays with its token, or nothing. */
export type Disclosure = 'terms' | 'token' | 'nothing';

/** @returns undefined if the request is no transfer, or a private call that must not be revealed as one */
export function paymentOf(intent: Intent, disclosure: Disclosure): Payment | undefined {
  if (intent.kind !== 'transaction' || intent.to === undefined) return undefined;
  const { reference, approval } = intent;
  const approved = approval && {
    approvalId: approval.id,
    approvers: approval.approvers.map(({ issuer, subject }) => ({ issuer, subject })),
  };
  const transfer = tokenTransferOf(intent);
  if (transfer === undefined) {
    return intent.value > 0n
      ? { amount: String(intent.value), ...approved, recipient: intent.to, reference }
      : undefined;
  }
  const hasTerms = !intent.private || disclosure === 'terms';
  if (!hasTerms && disclosure === 'nothing' && !intent.isTransfer && approval === undefined) return undefined;
  return {
    amount: hasTerms ? String(transfer.amount) : undefined,
    ...approved,
    operation: transfer.operation,
    ...(hasTerms ? intent.parties : undefined),
    recipient: hasTerms ? transfer.recipient : undefined,
    reference,
    ...(reference !== undefined && referenceIn(intent.data) === reference && { sendReference: true }),
    token: transfer.token,
  };
}
