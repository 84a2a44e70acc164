/** Decides once per file whether the point or the comma separates decimal places. */
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { normalized } from '../payments/amount.ts';
import { quoted } from './problems.ts';

export const MAX_AMOUNT_LENGTH = 160;

/** Captures the whole part, the fraction and the unit's name. The third alternative is Indian grouping. */
const format = (decimal: string, group: string): RegExp =>
  new RegExp(
    String.raw`^\+?(?=\D?\d)(\d*|[1-9]\d{0,2}(?:[${group} _'’]\d{3})+|[1-9]\d?(?:[${group}]\d{2})+[${group}]\d{3})(?:[${decimal}](\d*))?( [\p{L}\p{Sc}].*)?$`,
    'u',
  );
const FORMATS = { point: format('.', ','), comma: format(',', '.') };
type Mark = keyof typeof FORMATS;

/** Returns the number with a decimal point and no grouping, if the format allows the text. */
function reading(text: string, mark: Mark): string | undefined {
  const match = text.length <= MAX_AMOUNT_LENGTH && FORMATS[mark].exec(normalized(text));
  if (!match) return undefined;
  const [, whole = '', fraction, unit = ''] = match;
  return `${whole.replace(/\D/g, '') || '0'}${fraction ? `.${fraction}` : ''}${unit}`;
}

export const readingsOf = (text: string): Record<Mark, string | undefined> => ({
  point: reading(text, 'point'),
  comma: reading(text, 'comma'),
});

/** Returns a function that converts any of the amounts for `parseAmount`, or explains why it cannot. */
export function numberFormat(amounts: readonly string[]): (text: string) => string | FileProblem {
  const { point = [], comma = [] } = Object.groupBy(amounts, (text) => {
    const readings = readingsOf(text);
    if ((readings.point === undefined) === (readings.comma === undefined)) return 'either';
    return readings.point === undefined ? 'comma' : 'point';
  });
  const [mark, [example]] = comma.length > point.length ? (['comma', comma] as const) : (['point', point] as const);
  return (text) => {
    const readings = readingsOf(text);
    if ((readings.point ?? readings.comma) === undefined) return notANumber(text);
    if (example === undefined && readings.point !== readings.comma) {
      const whole = text.replace(/[.,]/, '');
      const fraction = text.replace(/\d{3}(?= |$)/, (digits) =>
        digits.endsWith('0') ? digits.slice(0, 2) : `${digits}0`,
      );
      return {
        reason: 'ambiguous_amount',
        message: `${quoted(text)} is ambiguous: it can be ${whole} or ${fraction}, and no other amount shows the number format`,
        action: `Write ${whole} or ${fraction}.`,
      };
    }
    return (
      readings[mark] ?? {
        reason: 'mixed_formats',
        message: `${quoted(text)} does not fit the decimal ${mark} of ${quoted(example!)}`,
        action: 'Use one number format in the whole file.',
      }
    );
  };
}

function notANumber(text: string): FileProblem {
  const hasExponent = /\de[+-]?\d/i.test(text);
  return {
    reason: 'invalid_amount',
    message: `${quoted(text)} ${hasExponent ? 'has an exponent, so the spreadsheet may have rounded it' : 'is not a positive number'}`,
    action: 'Write all digits of the amount in token units, without a currency sign.',
  };
}
