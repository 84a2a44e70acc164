/** Decides once per file whether the point or the comma separates decimal places. */
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { type DecimalMark, readingsOf, twoReadings } from '@quorum-operator/common/formats/decimal-mark.ts';
import { quoted } from '../../base/file-problems.ts';

/** Converts any of the amounts for `parseAmount`, or explains why it cannot. */
export type NumberFormat = (text: string) => string | FileProblem;

/** Only a stated mark settles an amount such as 1.250. The other amounts do not, because a person may have typed them. */
export function numberFormat(amounts: readonly string[], stated?: DecimalMark): NumberFormat {
  const examples = Object.groupBy(amounts, (text) => {
    const { point, comma } = readingsOf(text);
    if ((point === undefined) === (comma === undefined)) return 'either';
    return point === undefined ? 'comma' : 'point';
  });
  const mark = stated ?? ((examples.comma?.length ?? 0) > (examples.point?.length ?? 0) ? 'comma' : 'point');
  const source = stated ? `the stated decimal ${mark}` : `the decimal ${mark} of ${quoted(examples[mark]?.[0] ?? '')}`;
  return (text) => {
    const readings = readingsOf(text);
    if ((readings.point ?? readings.comma) === undefined) return notANumber(text);
    const both = stated ? undefined : twoReadings(text);
    if (both !== undefined) {
      return {
        reason: 'ambiguous_amount',
        message: `${quoted(text)} can be ${both.point} or ${both.comma}`,
        action:
          "Write one of these, or state the file's decimal mark (kubectl quorum: --decimal-mark point or --decimal-mark comma). Over REST, set decimalMark.",
      };
    }
    return (
      readings[mark] ?? {
        reason: 'mixed_formats',
        message: `${quoted(text)} does not fit ${source}`,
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
