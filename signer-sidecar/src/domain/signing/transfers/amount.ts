import { invalidParams } from '../../../base/errors.ts';

const LIMIT = 1n << 256n;

/** Returns base units. `text` is in base units, or in token units such as `12.5` if `decimals` is given. */
export function parseAmount(text: string, decimals?: number): bigint {
  const match = /^(0|[1-9][0-9]{0,77})(?:\.([0-9]{1,77}))?$/.exec(text);
  if (match === null) throw wrong('must be a decimal string without sign, exponent or leading zeros');
  const [, whole, fraction = ''] = match;
  if (decimals === undefined && match[2] !== undefined) {
    throw wrong('must be a whole number of base units. To send a fractional token amount, set amountUnits: "token"');
  }
  if (fraction.length > (decimals ?? 0))
    throw wrong(`has ${fraction.length} decimal places, but the token has ${decimals}`);
  const amount = BigInt(whole! + fraction.padEnd(decimals ?? 0, '0'));
  if (amount === 0n) throw wrong('must be greater than zero');
  if (amount >= LIMIT) throw wrong('must be below 2^256 base units');
  return amount;
}

function wrong(why: string) {
  return invalidParams(`amount: ${why}`, {
    field: 'amount',
    action: 'Send the amount as a decimal string, such as "1000".',
  });
}
