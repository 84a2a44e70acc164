import { COIN, type Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import { readUnit } from '../../adapters/geth/token-units.ts';
import { noDecimals, parseQuantity } from '../../base/amount.ts';
import { invalidParams } from '../../base/errors.ts';
import type { OutcomeContext } from '../payments/context.ts';

type AmountFilters = Partial<Record<'amount' | 'minAmount' | 'maxAmount', string | undefined>>;

/** Converts the amount filters of a payment list to base units. `token` is an address or `native`. */
export async function amountFilters(
  context: OutcomeContext,
  filters: AmountFilters & { token?: string | undefined; amountUnits?: 'base' | 'token' | undefined },
): Promise<AmountFilters> {
  const unit = filters.amountUnits === 'token' ? await unitOf(context, filters.token) : undefined;
  const parse = (field: keyof AmountFilters) => filters[field] && String(parseQuantity(filters[field], unit, field));
  return { amount: parse('amount'), minAmount: parse('minAmount'), maxAmount: parse('maxAmount') };
}

async function unitOf({ chain, state }: OutcomeContext, token: string | undefined): Promise<Unit> {
  if (token === undefined) {
    throw invalidParams('token: is required for amounts in token units', {
      field: 'token',
      action: "Set token to the token's address, or to native.",
    });
  }
  const unit = token === 'native' ? COIN : await readUnit(state ?? chain, token.toLowerCase());
  if (unit.decimals === undefined) throw noDecimals(token);
  return unit;
}
