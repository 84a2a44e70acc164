/** Decides what the audit log and the history record about a transfer. */
import type { Payment } from '@quorum-operator/common/formats/audit/entry.ts';
import type { CompiledPolicy } from '@quorum-operator/common/policies/compile.ts';
import { referenceIn } from '../../adapters/geth/erc20.ts';
import type { Intent } from '../../base/intent.ts';
import { ruledTransfer, tokenTransferOf } from './token-rules.ts';

/** The fields of a private transfer that may be recorded. */
export interface Disclosure {
  recipient: boolean;
  amount: boolean;
  /** The parties are also recorded whenever the recipient is. */
  parties: boolean;
}

export const NO_DISCLOSURE: Disclosure = { recipient: false, amount: false, parties: false };
export const FULL_DISCLOSURE: Disclosure = { recipient: true, amount: true, parties: true };

/** A field is recorded if a rule of the caller's policies examines it. */
export function disclosureBy(policies: readonly CompiledPolicy[], intent: Intent): Disclosure {
  const rules = policies.flatMap((policy) => ruledTransfer(policy, intent)?.rules ?? []);
  return {
    recipient: rules.some(({ recipients, approval }) => (recipients ?? approval) !== undefined),
    amount: rules.some(
      ({ maxPerTransaction, maxPerDay, maxPerUserAndDay, approval }) =>
        (maxPerTransaction ?? maxPerDay ?? maxPerUserAndDay ?? approval) !== undefined,
    ),
    parties: rules.some(({ privateFor, privateFrom }) => (privateFor ?? privateFrom) !== undefined),
  };
}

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
  const { recipient, amount, parties } = intent.private && approval === undefined ? disclosure : FULL_DISCLOSURE;
  if (!recipient && !amount && !parties && !intent.isTransfer) return undefined;
  return {
    amount: amount ? String(transfer.amount) : undefined,
    ...approved,
    operation: transfer.operation,
    ...(recipient || parties ? intent.parties : undefined),
    recipient: recipient ? transfer.recipient : undefined,
    reference,
    ...(reference !== undefined && referenceIn(intent.data) === reference && { sendReference: true }),
    token: transfer.token,
  };
}
