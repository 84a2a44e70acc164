import { acceptedField, DOUBT_REASONS, earlierFields } from '@quorum-operator/common/contracts/doubts.ts';
import { formatAmount, type Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import { formerText } from '@quorum-operator/common/formats/former-payee.ts';
import { z } from 'zod';
import type { PayeeFields } from '../payees/past.ts';

const warningSchema = z
  .strictObject({
    reason: z.enum([
      ...DOUBT_REASONS,
      'dust',
      'unit_unavailable',
      'unknown_payee',
      // Only a stored request can have it.
      'ambiguous_amount',
      'rejected_before',
      'approval_revoked',
      ...(['undecoded_call', 'contract_creation', 'unlimited_allowance', 'allowance'] as const),
      ...(['role_change', 'new_owner', 'upgrade', 'moves_funds', 'unknown_effect'] as const),
    ]),
    message: z.string(),
    accepted: acceptedField,
    ...earlierFields,
  })
  .meta({ id: 'Warning' });
export type Warning = z.output<typeof warningSchema>;

export const warningsField = z
  .array(warningSchema)
  .optional()
  .meta({ description: "Information that refuses nothing, and the request's doubts." });

/** Addresses are in lower case, and the amount is in base units. */
export interface ReviewedTransfer {
  readonly account: string;
  readonly token?: string | undefined;
  readonly recipient: string;
  readonly amount: string;
  readonly operation?: 'mint' | undefined;
  readonly reference?: string | undefined;
  /** As the request gave it. Absent for a stored request. */
  readonly amountUnits?: 'base' | 'token' | undefined;
}

/**
 * @param unit undefined if no node could supply it
 * @param payee absent if the signer uses no payees, or the recipient is one of its own keys
 */
export function warningsOf(transfer: ReviewedTransfer, unit: Unit | undefined, payee?: PayeeFields): Warning[] {
  return [amountWarning(transfer, unit), ownAccountWarning(transfer), payee && payeeWarning(payee)].filter(
    (each) => each !== undefined,
  );
}

/** Dust is less than a hundredth of a token. */
function amountWarning(transfer: ReviewedTransfer, unit: Unit | undefined): Warning | undefined {
  const amount = BigInt(transfer.amount);
  if (unit === undefined) {
    return {
      reason: 'unit_unavailable',
      message:
        "No node supplied the token's decimals. The amount is shown in base units, and was not checked for dust.",
    };
  }
  if (amount * 100n >= 10n ** BigInt(unit.decimals ?? 0)) return undefined;
  return {
    reason: 'dust',
    message: `The amount is only ${formatAmount(amount, unit)}.${transfer.amountUnits === 'base' ? ' Amounts are in base units unless amountUnits is "token" (kubectl quorum: --units token).' : ''}`,
  };
}

/** With a reference, such a transfer is a doubt. */
function ownAccountWarning({ account, recipient, operation, reference }: ReviewedTransfer): Warning | undefined {
  if (recipient !== account || operation === 'mint' || reference !== undefined) return undefined;
  return { reason: 'own_account', message: 'The recipient is the paying account. Nobody else is paid.' };
}

/** A replaced address is a doubt. */
function payeeWarning({ recipientName, formerPayee }: PayeeFields): Warning | undefined {
  if (formerPayee ? formerPayee.newAddress !== undefined : recipientName !== undefined) return undefined;
  const fact = formerPayee ? formerText(formerPayee) : 'The recipient is not a declared payee.';
  return { reason: 'unknown_payee', message: `${fact} Check the whole address.` };
}
