import { COIN, decimalAmount, formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { printable } from '../base/printable.ts';
import type { Amount, Costs, Warning } from '../gateway/responses.ts';
import type { Columns } from './rows.ts';

/** Returns the gateway's text, or else formats the amount: the coin in its own unit, a token in base units. */
export function amountOf({ amount, token, amountText }: Amount): string | undefined {
  return amountText ?? (amount && formatAmount(BigInt(amount), token === undefined ? COIN : undefined));
}

/** Returns a plain number that a spreadsheet can sum, unless the decimals are unknown. */
export function inTokenUnits(amount: string | undefined, decimals: number | undefined): string | undefined {
  return amount === undefined || decimals === undefined ? undefined : decimalAmount(BigInt(amount), decimals);
}

export const amountColumns: Columns<Amount> = {
  amount_text: amountOf,
  amount_decimal: ({ amount, decimals }) => inTokenUnits(amount, decimals),
  symbol: ({ symbol }) => symbol,
  decimals: ({ decimals }) => decimals,
};

export const ACCEPTED = 'Accepted doubt';

export function renderWarnings(warnings: readonly Warning[] = []): string {
  return warnings
    .map(({ message, accepted }) => `${accepted ? ACCEPTED : 'Warning'}: ${printable(message)}\n`)
    .join('');
}

/** Returns nothing where gas is free. */
export const gasFeeOf = ({ gasFee, gasFeeText }: Costs): string | undefined =>
  gasFee === '0' ? undefined : gasFeeText;
