import { formatAmount, type Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import { twoReadings } from '@quorum-operator/common/formats/decimal-mark.ts';
import { mistakenRecipient, RECIPIENT_NAMES } from '@quorum-operator/common/policies/recipients.ts';
import { z } from 'zod';

const RECIPIENT_REASONS = {
  TokenContract: 'token_contract',
  ZeroAddress: 'zero_address',
  OwnAccount: 'own_account',
} as const;

const warningSchema = z
  .strictObject({
    reason: z.enum([
      'dust',
      'unit_unavailable',
      'retired_account',
      ...Object.values(RECIPIENT_REASONS),
      'unknown_payee',
      'ambiguous_amount',
      'similar_reference',
      'payee_changed',
      'rejected_before',
      'approval_revoked',
      ...(['undecoded_call', 'contract_creation', 'unlimited_allowance', 'allowance'] as const),
      ...(['role_change', 'new_owner', 'upgrade'] as const),
    ]),
    message: z.string(),
  })
  .meta({ id: 'Warning' });
export type Warning = z.output<typeof warningSchema>;

export const warningsField = z
  .array(warningSchema)
  .optional()
  .meta({ description: 'Likely mistakes in the transfer. A warning refuses nothing.' });

/** Addresses are in lower case, and the amount is in base units. */
export interface ReviewedTransfer {
  readonly account: string;
  readonly token?: string | undefined;
  readonly recipient: string;
  readonly amount: string;
  readonly operation?: 'mint' | undefined;
  /** As the request gave it. Absent for a stored request. */
  readonly amountUnits?: 'base' | 'token' | undefined;
}

/**
 * @param unit undefined if no node could supply it
 * @param retired the addresses of the signer's retired keys
 * @param payees the payees' names by address, if the signer uses payees
 */
export function warningsOf(
  transfer: ReviewedTransfer,
  unit: Unit | undefined,
  retired: readonly string[],
  payees?: ReadonlyMap<string, string>,
): Warning[] {
  return [amountWarning(transfer, unit), recipientWarning(transfer, retired), payeeWarning(transfer, payees)].filter(
    (each) => each !== undefined,
  );
}

/** Warns of an amount that was read with a decimal point, although the person who typed it may have meant thousands. */
export function typingWarnings({
  amount,
  amountTyped,
}: {
  amount: string;
  amountTyped?: boolean | undefined;
}): Warning[] {
  const both = amountTyped && twoReadings(amount);
  if (!both) return [];
  const message = `The amount "${amount}" can be ${both.point} or ${both.comma}. It was read as ${both.point}.`;
  return [{ reason: 'ambiguous_amount', message }];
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

function recipientWarning(
  { account, token, recipient, operation }: ReviewedTransfer,
  retired: readonly string[],
): Warning | undefined {
  if (retired.includes(recipient)) {
    return {
      reason: 'retired_account',
      message: 'The recipient is a retired key of this signer, and can no longer sign.',
    };
  }
  const kind = mistakenRecipient({ account, token, recipient, operation });
  if (kind === undefined) return undefined;
  const result = kind === 'OwnAccount' ? 'Nobody else is paid.' : 'Funds sent there are usually lost.';
  return { reason: RECIPIENT_REASONS[kind], message: `The recipient is ${RECIPIENT_NAMES[kind]}. ${result}` };
}

function payeeWarning({ recipient }: ReviewedTransfer, payees?: ReadonlyMap<string, string>): Warning | undefined {
  if (payees === undefined || payees.has(recipient)) return undefined;
  return { reason: 'unknown_payee', message: 'The recipient is not a declared payee. Check the whole address.' };
}
