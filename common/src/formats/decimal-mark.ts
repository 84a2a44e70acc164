/** Reads a number that a person wrote, with a decimal point or a decimal comma. */

export const DECIMAL_MARKS = ['point', 'comma'] as const;
export type DecimalMark = (typeof DECIMAL_MARKS)[number];

export const MAX_AMOUNT_LENGTH = 160;

/** Captures the whole part, the fraction and the unit's name. The third alternative is Indian grouping. */
const format = (decimal: string, group: string): RegExp =>
  new RegExp(
    String.raw`^\+?(?=\D?\d)(\d*|[1-9]\d{0,2}(?:[${group} _'’]\d{3})+|[1-9]\d?(?:[${group}]\d{2})+[${group}]\d{3})(?:[${decimal}](\d*))?( [\p{L}\p{Sc}].*)?$`,
    'u',
  );
const FORMATS = { point: format('.', ','), comma: format(',', '.') };

/** Converts spaces and full-width characters. NFKC on the whole text would also turn 10² into 102. */
export function normalized(text: string): string {
  return text.trim().replace(/[\p{Zs}\uff01-\uff5e]/gu, (character) => character.normalize('NFKC'));
}

function reading(text: string, mark: DecimalMark): string | undefined {
  const match = text.length <= MAX_AMOUNT_LENGTH && FORMATS[mark].exec(normalized(text));
  if (!match) return undefined;
  const [, whole = '', fraction, unit = ''] = match;
  return `${whole.replace(/\D/g, '') || '0'}${fraction ? `.${fraction}` : ''}${unit}`;
}

/** Returns the number with a decimal point and no grouping, for each mark that allows the text. */
export const readingsOf = (text: string): Record<DecimalMark, string | undefined> => ({
  point: reading(text, 'point'),
  comma: reading(text, 'comma'),
});

/** Rewrites three decimal places as two or four, which cannot be taken for thousands. */
export const unambiguous = (number: string): string =>
  number.replace(/(?<=[.,])\d{3}(?= |$)/, (digits) => (digits.endsWith('0') ? digits.slice(0, 2) : `${digits}0`));

/** Returns both values of a number such as 1.250, each in a form that has only one. Undefined for any other text. */
export function twoReadings(text: string): Record<DecimalMark, string> | undefined {
  const { point, comma } = readingsOf(text);
  if (point === undefined || comma === undefined || point === comma) return undefined;
  return { point: unambiguous(point), comma: unambiguous(comma).replace('.', ',') };
}
