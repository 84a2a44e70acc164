import type { Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import { normalized, unambiguous } from '@quorum-operator/common/formats/decimal-mark.ts';
import { invalidParams, notAToken, type RpcError } from './errors.ts';

const LIMIT = 1n << 256n;

/** Each pattern captures the whole part and the fraction. The first match decides, so a lone point is a decimal point. */
const SPELLINGS = [
  /^(\d*)(?:[.,](\d*))?$/,
  /^([1-9]\d{0,2}(?:(?: \d{3})+|(?:_\d{3})+|(?:['’]\d{3})+))(?:[.,](\d*))?$/,
  /^([1-9]\d{0,2}(?:,\d{3})+)(?:\.(\d*))?$/,
  /^([1-9]\d{0,2}(?:\.\d{3})+)(?:,(\d*))?$/,
  // Indian grouping: 12,50,000.
  /^([1-9]\d?(?:,\d{2})+,\d{3})(?:\.(\d*))?$/,
];

const USE_TOKEN_UNITS = 'For an amount in tokens, set amountUnits to "token" (kubectl quorum: --units token).';

/**
 * Returns base units, and never rounds. Zero is valid.
 * @param text in base units, or in token units such as `1,250.50` if `unit` has decimals. The unit's name may follow.
 * @throws RpcError if the text has no reading, or more than one
 */
export function parseQuantity(text: string, { decimals, symbol }: Unit = {}, field = 'amount'): bigint {
  const [, number = '', name] = /^\+?(.*?)(?: ([\p{L}\p{Sc}].*))?$/su.exec(normalized(text))!;
  const { whole, fraction } = digitsOf(number, field);
  const names = decimals === undefined ? ['base units', 'wei'] : [symbol ?? 'tokens', 'tokens'];
  if (name !== undefined && !names.includes(name)) {
    const action = decimals === undefined ? USE_TOKEN_UNITS : 'Check the token, and send the number alone.';
    throw wrong(field, `is in ${names[0]}, but names another unit`, action);
  }
  // Also for 500.00: its sender means tokens, and would pay dust.
  if (decimals === undefined && fraction !== '') {
    throw wrong(field, 'must have no decimal places, because amountUnits is "base"', USE_TOKEN_UNITS);
  }
  const places = fraction.replace(/0+$/, '');
  if (places.length > (decimals ?? 0)) {
    const problem = `has ${places.length} decimal places, but the token has ${decimals}`;
    throw wrong(field, problem, `Round the amount to ${decimals} decimal places.`);
  }
  return BigInt(whole + places.padEnd(decimals ?? 0, '0'));
}

/** Like `parseQuantity`, for the amount of a transfer. */
export function parseAmount(text: string, unit?: Unit): bigint {
  const amount = parseQuantity(text, unit);
  if (amount === 0n) throw wrong('amount', 'must be greater than zero');
  if (amount >= LIMIT) throw wrong('amount', 'must be below 2^256 base units');
  return amount;
}

export function noDecimals(token: string): RpcError {
  return notAToken(
    token,
    'decimals',
    'Check the token\'s address. If the token has no decimals(), give the amount in base units, with amountUnits "base".',
  );
}

function digitsOf(number: string, field: string): { whole: string; fraction: string } {
  if (/^0*[1-9]\d*,\d{3}$/.test(number)) {
    const action = `Write ${number.replace(',', '')} or ${unambiguous(number)}.`;
    throw wrong(field, 'is ambiguous, because its comma can separate thousands or decimal places', action);
  }
  const match = SPELLINGS.map((spelling) => spelling.exec(number)).find((found) => found !== null);
  if (match === undefined || !/\d/.test(number)) {
    throw wrong(field, 'must be a decimal number without minus sign, exponent or irregular grouping');
  }
  return { whole: match[1]!.replace(/\D/g, ''), fraction: match[2] ?? '' };
}

function wrong(field: string, why: string, action = 'Send the amount as a decimal string, such as "1000".'): RpcError {
  return invalidParams(`${field}: ${why}`, { field, action });
}
