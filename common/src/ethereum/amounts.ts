/** Writes amounts for people. Every result is exact, and POST /v1/transfers accepts it unless it is negative. */

/** A token's `decimals()` and `symbol()`. ERC-20 makes both optional. */
export interface Unit {
  readonly decimals?: number | undefined;
  readonly symbol?: string | undefined;
}

/** The chain's native coin, which has no name on a private network. */
export const COIN: Unit = { decimals: 18, symbol: 'coins' };

/** Smaller amounts of the coin are easier to read in wei. */
const MICROCOIN = 10n ** 12n;

/** Accepts a short word that cannot pass for a part of the number, a formula, an address or one of our own units. */
export function isPlainSymbol(text: string): boolean {
  return (
    /^(?!\p{Sc}[\d.])[A-Za-z$¢-¥₠-₿][\w$¢-¥₠-₿.+-]{0,19}$/u.test(text) && !/^(g?wei|coins?|base.?units?)$/i.test(text)
  );
}

/** Converts base units to token units without grouping, such as `1250000.50`. */
export function decimalAmount(amount: bigint, decimals: number): string {
  if (amount < 0n) return `-${decimalAmount(-amount, decimals)}`;
  if (decimals === 0) return String(amount);
  const digits = String(amount).padStart(decimals + 1, '0');
  const fraction = digits.slice(-decimals).replace(/0+$/, '').padEnd(Math.min(2, decimals), '0');
  return `${digits.slice(0, -decimals)}.${fraction}`;
}

/**
 * Returns text such as `1,250,000.50 EURT`, or base units if the decimals are unknown. Any contract can claim any symbol,
 * so show the token's address beside the result.
 * @param amount in base units
 */
export function formatAmount(amount: bigint, unit: Unit = {}): string {
  if (amount < 0n) return `-${formatAmount(-amount, unit)}`;
  if (unit === COIN && amount < MICROCOIN) return `${grouped(String(amount))} wei`;
  if (unit.decimals === undefined) return `${grouped(String(amount))} base units`;
  return `${grouped(decimalAmount(amount, unit.decimals))} ${unit.symbol ?? 'tokens'}`;
}

/** Appends the token's address to a formatted amount, for use in a sentence. The native coin has no address. */
export function withToken(amountText: string, token: string | undefined): string {
  return token === undefined ? amountText : `${amountText} (token ${token})`;
}

function grouped(number: string): string {
  // The only separator in 1,250 could be a decimal comma.
  if (/^\d{1,6}$/.test(number)) return number;
  return number.replace(/^\d+/, (whole) => whole.replace(/\B(?=(\d{3})+$)/g, ','));
}
