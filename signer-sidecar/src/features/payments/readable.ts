/** The fields of REST responses that are written for people. None of them decides what is signed. */
import { recipientFields } from '@quorum-operator/common/contracts/payee-fields.ts';
import { formatAmount, type Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import { z } from 'zod';
import type { TokenUnits } from '../../adapters/geth/token-units.ts';
import { knownPayees } from '../payees/names.ts';
import { type PayeeFields, payeeFields } from '../payees/past.ts';
import type { Moment } from '../payees/timeline.ts';
import type { ViewContext } from './context.ts';
import { type ReviewedTransfer, type Warning, warningsField, warningsOf } from './warnings.ts';

export const textOf = (field: string): z.ZodString =>
  z.string().meta({ description: `\`${field}\` for people, exact and with its unit, such as "1,250,000.50 EURT".` });

export const unitFields = {
  decimals: z.int().optional().meta({ description: 'Absent if the token declares none, or no node can supply them.' }),
  symbol: z.string().optional().meta({
    description:
      "The token's symbol, if it is a short plain word. Any contract can claim any symbol, so show `token` too.",
  }),
};

export const amountFields = { amountText: textOf('amount').optional(), ...unitFields };
export const reviewFields = { ...amountFields, ...recipientFields, warnings: warningsField };
export const movedFields = {
  receivedText: textOf('received').optional(),
  debited: z.string().optional().meta({
    description: "Base units that the token's events took from the account. Set only if that is not `amount`.",
  }),
  debitedText: textOf('debited').optional(),
};

/** In base units. Without `token`, of the native coin. */
interface Amounts {
  readonly token?: string | undefined;
  readonly amount?: string | undefined;
  readonly received?: string | undefined;
  readonly debited?: string | undefined;
  /** The unit that was recorded with a payment. Default: the token's current unit. */
  readonly unit?: Unit | undefined;
}

interface Readable extends Unit {
  readonly amountText?: string;
  readonly receivedText?: string | undefined;
  readonly debitedText?: string | undefined;
}

/** Returns `unitFields`. The native coin has no symbol. */
export function unitView(token: string | undefined, unit: Unit | undefined): Unit {
  return { decimals: unit?.decimals, symbol: token && unit?.symbol };
}

/** Appends `amountFields` and `receivedText`, if the item has an amount. Never rejects. */
export async function withAmountText<Item extends Amounts>(
  units: TokenUnits,
  { unit, ...item }: Item,
): Promise<Omit<Item, 'unit'> & Readable> {
  return item.amount === undefined ? item : { ...item, ...readable(item, unit ?? (await units.read(item.token))) };
}

/**
 * Returns `reviewFields` and `receivedText`. Never rejects.
 * @param moment absent for a payment that is still to be decided
 */
export async function review(
  context: ViewContext,
  transfer: ReviewedTransfer & Amounts,
  moment?: Moment,
): Promise<Readable & PayeeFields & { warnings: Warning[] }> {
  const unit = transfer.unit ?? (await context.units.read(transfer.token));
  const payee = payeeFields(context, transfer.recipient, moment);
  const isOwn = context.accounts.known().some(({ address }) => address === transfer.recipient);
  const needsName = !isOwn && knownPayees(context) !== undefined;
  return { ...readable(transfer, unit), ...payee, warnings: warningsOf(transfer, unit, needsName ? payee : undefined) };
}

function readable({ token, amount, received, debited }: Amounts, unit: Unit | undefined): Readable {
  return {
    amountText: formatAmount(BigInt(amount!), unit),
    receivedText: received && formatAmount(BigInt(received), unit),
    debitedText: debited && formatAmount(BigInt(debited), unit),
    ...unitView(token, unit),
  };
}
